"""Errors and warnings explain themselves: they name the lock, the option or the line at fault, and blame nothing else.

`locks` is a client of a temporary store; its child is the `dlock serve` process that holds the locks.
"""

import asyncio
import errno
import os
import pickle
import subprocess
from unittest import mock, skipIf

from distributed_locks import DlockError, InvalidRequestError, LockError, Locks
from distributed_locks._channel import Channel

from .support import DLOCK, LocksTest


class ErrorTests(LocksTest):
    def error_of(self, call, *arguments, **options):
        with self.assertRaises(LockError) as caught:
            call(*arguments, **options)
        return caught.exception

    def test_each_error_has_the_names(self):
        lease = self.locks.acquire(["a", b"b"])
        errors = [
            self.error_of(self.locks.acquire, ["a", b"b"], timeout=0),
            self.error_of(self.locks.acquire, ["a", b"b"], ttl="1"),
            self.error_of(self.locks.try_acquire, ["a", b"b"], timeout=1),
            self.error_of(self.open(self.folder / "missing").acquire, ["a", b"b"]),
        ]
        lease.release()
        errors.append(self.error_of(lease.check))
        self.locks.close()
        errors.append(self.error_of(self.locks.acquire, ["a", b"b"]))
        for error in pickle.loads(pickle.dumps(errors)):
            self.assertEqual((error.name, error.names), ("a", ("a", b"b")), error)

    def test_a_release_that_cannot_wait_has_the_names_and_frees_the_lock(self):
        # Only a first wait of its kind, in a thread or in a loop, needs a new descriptor.
        for_thread = asyncio.run(self.locks.acquire_async("a"))
        for_task = asyncio.run(self.locks.acquire_async("b"))
        no_descriptors = mock.patch.object(Channel, "copy_output", side_effect=OSError(errno.EMFILE, "Too many open files"))
        with self.stopped_child(), no_descriptors:
            self.assertEqual(self.error_of(for_thread.release).names, ("a",))
            self.assertEqual(self.error_of(asyncio.run, for_task.release_async()).names, ("b",))
        self.assert_becomes_free(["a", "b"])

    def test_an_error_names_the_option_and_the_value_that_the_caller_wrote(self):
        self.assertIn('"hold_at_most" must', str(self.error_of(self.locks.acquire, "a", hold_at_most=0)))
        self.assertRegex(str(self.error_of(self.locks.acquire, "a", ttl="5m")), "ttl must .*'5m'")

    def test_a_lock_is_no_condition(self):
        self.assertRaisesRegex(InvalidRequestError, "try_acquire", bool, self.locks.lock("a", timeout=0))

    def test_a_wrong_url_is_blamed_on_its_source(self):
        message = str(self.error_of(self.open(DLOCK, "nonsense://x").acquire, "a"))
        self.assertIn("passed to Locks()", message)
        self.assertNotIn("DLOCK_STORE", message)
        with mock.patch.dict(os.environ, DLOCK_STORE="nonsense://x"), Locks(dlock=DLOCK) as locks:
            self.assertIn("DLOCK_STORE", str(self.error_of(locks.acquire, "a")))

    def test_a_limit_of_the_system_is_not_blamed_on_the_installation(self):
        with mock.patch.object(subprocess, "Popen", side_effect=OSError(errno.EMFILE, "Too many open files")):
            self.assertRaisesRegex(DlockError, "Too many open files. Check the limits", self.locks.acquire, "a")

    def test_another_async_library_is_refused_and_leaves_no_lock(self):
        coroutines = [
            self.locks.lock("a").__aenter__(),
            self.locks.acquire("b").__aenter__(),
            self.locks.acquire("c").release_async(),
        ]
        for coroutine in coroutines:
            with self.assertRaisesRegex(InvalidRequestError, "trio") as caught:
                coroutine.send(None)
            self.assertEqual(caught.exception.kind, "unsupported")
        self.assert_becomes_free(["a", "b", "c"])


class StoreTests(LocksTest):
    """A store is never chosen by accident."""

    @skipIf(os.path.exists("/etc/dlock/store"), "This machine names a store.")
    def test_each_request_is_refused_if_no_store_is_named(self):
        # A query takes no lock, so a mistake leaves this user's default folder alone.
        for arguments, variables in [((), {}), ((None,), {}), ((None,), {"DLOCK_STORE": ""})]:
            environment = mock.patch.dict(os.environ, {"PATH": os.environ["PATH"], **variables}, clear=True)
            with environment, Locks(*arguments, dlock=DLOCK) as locks:
                self.assertRaisesRegex(InvalidRequestError, "no store is named.*local", locks.status, "a")

    def test_none_leaves_the_store_to_the_environment(self):
        with mock.patch.dict(os.environ, DLOCK_STORE=self.store), Locks(None, dlock=DLOCK) as locks, locks.lock("a"):
            self.assert_held("a")

    def test_only_a_relative_folder_is_made_absolute(self):
        def passed(url):
            return Locks(url)._program.current_store()

        for folder in ("./locks", "../my locks", "data/locks", "locks/"):
            self.assertEqual(os.path.normpath(passed(folder)), os.path.abspath(folder))
        for other in ("local", "db1", "db1:6379/0", "user:secret@db1/0", "host=db1 password=a/b", "~/locks", "redis//db1"):
            self.assertEqual(passed(other), other)
