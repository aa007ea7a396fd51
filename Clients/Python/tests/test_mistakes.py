"""Errors and warnings explain themselves: they name the lock, the option or the line at fault, and blame nothing else.

`locks` is a client of a temporary store; its child is the `dlock serve` process that holds the locks.
"""

import asyncio
import errno
import os
import pickle
import subprocess
import sys
from contextlib import ExitStack, suppress
from unittest import mock

from distributed_locks import DlockError, InvalidRequestError, LockError, Locks, LockTimeoutError
from distributed_locks._channel import Channel

from .support import DLOCK, LocksTest, recorded_warnings, say_hello, wait_for_warnings

BRIEF = 0.01


def files_of(warnings):
    """A warning begins with the file and line of the call that has caused it."""
    return [warning.partition(":")[0] for warning in warnings]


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


class NestingTests(LocksTest):
    """Locks are not re-entrant. A request that has to wait for a `with` block of its own thread or task gets a warning."""

    def warns(self, outer_options, names="a", **options):
        """Whether a request for `names` warns, inside one block on "a" for each entry of `outer_options`."""
        self.locks._has_warned_of_nesting = False
        with recorded_warnings() as caught, ExitStack() as stack:
            for outer in outer_options:
                stack.enter_context(self.locks.lock("a", **outer))
            with suppress(LockTimeoutError):
                self.locks.acquire(names, timeout=BRIEF, **options).release()
        return bool(caught)

    def test_only_a_request_that_has_to_wait_for_its_own_block_warns(self):
        reader, permit, pool = {"shared": True}, {"permits": 2}, {"one_of": ["x", "y"]}
        self.assertTrue(self.warns([{}], ["b", b"a"]))
        self.assertTrue(self.warns([{}], **reader))
        self.assertTrue(self.warns([reader]))
        self.assertTrue(self.warns([permit, permit], **permit))
        self.assertTrue(self.warns([pool], **pool, count=2))
        self.assertFalse(self.warns([]))
        self.assertFalse(self.warns([{}], "b"))
        self.assertFalse(self.warns([reader], **reader))
        self.assertFalse(self.warns([permit], **permit))
        self.assertFalse(self.warns([pool], **pool))

    def test_the_warning_comes_once_and_points_at_the_caller(self):
        with recorded_warnings() as caught, self.locks.acquire("a"):
            for _ in range(2):
                with suppress(LockTimeoutError):
                    self.locks.acquire("a", timeout=BRIEF)
        self.assertEqual(files_of(caught), [__file__])
        self.assertIn("'a'", caught[0])

    def test_a_try_another_thread_another_store_and_a_plain_lease_do_not_warn(self):
        with recorded_warnings() as caught:
            with self.locks.lock("a"):
                self.locks.try_acquire("a")
                self.threads.submit(self.locks.acquire, "a", timeout=BRIEF).exception()
                self.open(DLOCK, self.store + "2").acquire("a").release()
            lease = self.locks.acquire("a")
            self.assertRaises(LockTimeoutError, self.locks.acquire, "a", timeout=BRIEF)
            lease.release()
        self.assertEqual(caught, [])

    def test_a_task_warns_of_its_own_block_but_not_of_its_parents(self):
        async def wait():
            with suppress(LockTimeoutError):
                await self.locks.acquire_async("a", timeout=BRIEF)

        async def work():
            async with self.locks.lock("a"):
                await asyncio.create_task(wait())
                wait_for_warnings()
                self.assertEqual(caught, [])
                await wait()

        with recorded_warnings() as caught:
            asyncio.run(work())
        self.assertEqual(files_of(caught), [__file__])


class JobMistakeTests(LocksTest):
    def run_job(self, name, **options):
        with self.locks.once(name, slot="1", **options) as run:
            return bool(run)

    def test_a_job_inside_a_block_of_its_name_warns_once(self):
        with recorded_warnings() as caught, self.locks.lock("a"):
            self.assertTrue(self.run_job("b"))
            self.assertFalse(self.threads.submit(self.run_job, "a").result())
            wait_for_warnings()
            self.assertEqual(caught, [])
            self.assertEqual([self.run_job("a"), self.run_job("a")], [False, False])
        self.assertEqual(files_of(caught), [__file__])
        self.assertIn("an enclosing block", caught[0])

    def test_a_job_with_the_name_of_the_election_warns_in_any_thread(self):
        with recorded_warnings() as caught:
            for _ in self.locks.lead("a"):
                self.assertTrue(self.run_job("b"))
                self.assertFalse(self.threads.submit(self.run_job, "a").result())
                break
        [warning] = caught
        self.assertIn("'a' cannot run, since this process leads", warning)

    def test_a_timeout_of_none_warns_once_and_does_not_wait(self):
        with recorded_warnings() as caught, self.held_by_rival("a"):
            for _ in range(2):
                self.assertFalse(self.run_job("a", timeout=None))
        self.assertEqual(files_of(caught), [__file__])
        self.assertIn("math.inf", caught[0])

    def test_an_exit_in_a_job_is_a_failure_and_warns_if_its_code_means_success(self):
        for code, warnings in [(0, 1), (None, 1), (3, 0), ("failed", 0)]:
            self.forget_warnings()
            with recorded_warnings() as caught, self.assertRaises(SystemExit), self.locks.once(str(code), slot="1"):
                sys.exit(code)
            self.assertEqual(len(caught), warnings, code)
            self.assertEqual(self.locks.status(str(code)).last_run.exit_code, 1)


def take_lock(locks):
    locks.acquire("a").release()


def run_job(locks):
    with locks.once("a", slot="1"):
        pass


def lead(locks):
    for _ in locks.lead("a"):
        break


def take_from_pool(locks):
    locks.acquire("pool", one_of=["x", "y"]).release()


class DefaultStoreTests(LocksTest):
    """The default store, local files, excludes no other hosts. `Locks(None)` is usually a setting that is missing."""

    def warnings_of(self, arguments, *uses, is_default=True):
        """Each use gets a client. Its child's `hello` reports a default store if `is_default`, but it uses the test's folder."""
        hello = say_hello(default_store=True) if is_default else say_hello()
        dlock = self.script("fake-hello", f'{hello}; DLOCK_STORE={self.store} exec {DLOCK} "$@"')
        self.forget_warnings()
        with recorded_warnings() as caught:
            for use in uses:
                with Locks(*arguments, dlock=dlock) as locks:
                    use(locks)
        return caught

    def test_of_plain_locks_only_an_explicit_none_that_falls_back_to_local_files_warns_once(self):
        self.assertEqual(files_of(self.warnings_of([None], take_lock, take_lock)), [__file__])
        self.assertEqual(self.warnings_of([], take_lock), [])
        self.assertEqual(self.warnings_of([None], take_lock, is_default=False), [])

    def test_a_job_a_leader_and_a_pool_warn_once(self):
        for use in (run_job, lead, take_from_pool):
            with self.subTest(use.__name__):
                caught = self.warnings_of([], use, use)
                self.assertEqual(files_of(caught), [__file__])
                self.assertIn("No store is named", caught[0])

    def test_they_add_no_warning_on_a_named_store_or_after_an_explicit_none(self):
        uses = (run_job, lead, take_from_pool)
        self.assertEqual(self.warnings_of([], *uses, is_default=False), [])
        [warning] = self.warnings_of([None], *uses)
        self.assertIn("is None", warning)
