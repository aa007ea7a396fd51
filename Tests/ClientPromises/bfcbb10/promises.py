"""What a program may use of the Python client of bfcbb10 (0.5.0). Do not change it: see ../README.md."""

import asyncio
import inspect
import json
import os
import pickle
import signal
import subprocess
import tempfile
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import distributed_locks
from distributed_locks import (
    AccessDeniedError,
    DlockError,
    InvalidRequestError,
    Lease,
    LockBusyError,
    LockError,
    LockLostError,
    LockReleasedError,
    Locks,
    LocksClosedError,
    LockScope,
    LockTimeoutError,
    StoreError,
)

DLOCK = os.environ["DLOCK"]
STORE = os.environ["DLOCK_STORE"]
LEASE_TO_OUTLAST = float(os.environ.get("DLOCK_LEASE_TO_OUTLAST", "0"))
WAIT_SECONDS = 120
LONG_LEASE = 900

KINDS = {
    AccessDeniedError: "denied",
    DlockError: "dlock",
    InvalidRequestError: "invalid",
    LockBusyError: "busy",
    LockLostError: "lost",
    LockReleasedError: "released",
    LocksClosedError: "closed",
    LockTimeoutError: "timed_out",
    StoreError: "store_failed",
}


def dlock(*words):
    return subprocess.run([DLOCK, *words], check=True, stdout=subprocess.PIPE, timeout=WAIT_SECONDS).stdout


def status(name):
    return json.loads(dlock("status", "--json", name))


def wait_until(condition):
    end = time.monotonic() + WAIT_SECONDS
    while not condition():
        if time.monotonic() > end:
            raise AssertionError("the condition has not become true")
        time.sleep(0.05)


def wait_for_waiters(name, count):
    wait_until(lambda: len(status(name)["waiters"]) == count)


def is_lost(lease):
    try:
        lease.check()
    except LockLostError:
        return True
    return False


class NameTests(unittest.TestCase):
    def test_a_star_imports_all_names(self):
        classes = [Lease, LockError, Locks, LockScope, *KINDS]
        self.assertLessEqual({each.__name__ for each in classes}, set(distributed_locks.__all__))

    def test_the_package_declares_its_types(self):
        self.assertTrue(Path(distributed_locks.__file__).with_name("py.typed").exists())

    def test_each_error_has_its_kind_and_catches_no_other(self):
        self.assertTrue(issubclass(LockError, Exception))
        self.assertEqual(LockError("text").kind, "unknown")
        for error, kind in KINDS.items():
            with self.subTest(error):
                self.assertTrue(issubclass(error, LockError))
                self.assertEqual([other for other in KINDS if issubclass(other, error)], [error])
                self.assertEqual((error.kind, error("text").kind), (kind, kind))
                self.assertEqual(str(error("text")), "text")

    def test_errors_can_be_created(self):
        self.assertEqual(LockLostError("text").reason, "unknown")
        self.assertEqual(LockLostError("text", "revoked").reason, "revoked")
        self.assertEqual(LockLostError(message="text", reason="revoked").reason, "revoked")
        self.assertEqual(LocksClosedError().kind, "closed")
        self.assertEqual(str(LocksClosedError(message="text")), "text")

    def test_parameters_keep_their_names_and_defaults(self):
        inspect.signature(Locks).bind()
        inspect.signature(Locks).bind(url=None, dlock=None)
        for method in [Locks.lock, Locks.acquire, Locks.acquire_async, Locks.try_acquire, Locks.try_acquire_async]:
            inspect.signature(method).bind(None, names="job")


class StoreCase(unittest.TestCase):
    def setUp(self):
        self.name = f"job-{uuid.uuid4().hex[:8]}"
        self.locks = self.client(STORE, dlock=DLOCK)
        self.rival = self.client(dlock=Path(DLOCK))

    def client(self, *arguments, **options):
        locks = Locks(*arguments, **options)
        self.addCleanup(locks.close)
        return locks

    def folder(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        return Path(folder.name)

    def assert_becomes_free(self):
        self.rival.acquire(self.name, timeout=WAIT_SECONDS).release()


class ThreadTests(StoreCase):
    def test_a_block_holds_its_lock(self):
        scope = self.locks.lock(self.name, ttl=LONG_LEASE, hold_at_most=LONG_LEASE, label="report")
        self.assertIsInstance(scope, LockScope)
        with scope as lease:
            self.assertIsInstance(lease, Lease)
            self.assertIsNone(lease.check())
            self.assertIsInstance(lease.token, int)
            self.assertEqual((lease.tokens, lease.guard_token), ((lease.token,), lease.token))
            self.assertEqual((lease.resources, lease.resource), ((), None))
            [holder] = status(self.name)["holders"]
            self.assertEqual((holder["token"], holder["label"], holder["pid"]), (lease.token, "report", os.getpid()))
        self.assertRaises(LockReleasedError, lease.check)
        lease.release()
        self.assert_becomes_free()

    def test_a_failing_block_releases_its_lock(self):
        with self.assertRaises(KeyError), self.locks.lock(self.name, ttl=LONG_LEASE):
            raise KeyError
        self.assert_becomes_free()

    def test_a_rival_waits_for_the_release_and_gets_a_higher_token(self):
        with ThreadPoolExecutor() as pool:
            with self.locks.acquire(self.name, ttl=LONG_LEASE) as first:
                waiter = pool.submit(self.rival.acquire, self.name, timeout=WAIT_SECONDS)
                wait_for_waiters(self.name, 1)
                self.assertFalse(waiter.done())
            with waiter.result() as second:
                self.assertGreater(second.token, first.token)

    def test_a_try_and_a_timeout_end_without_the_lock(self):
        with self.locks.try_acquire(self.name, ttl=LONG_LEASE):
            self.assertIsNone(self.rival.try_acquire(self.name))
            self.assertRaises(LockBusyError, self.rival.acquire, self.name, timeout=0)
            wait_until(self.times_out)
            wait_for_waiters(self.name, 0)

    def times_out(self):
        with self.assertRaises((LockTimeoutError, StoreError)) as caught:
            self.rival.acquire(self.name, timeout=0.5)
        # A store that stalls at the end of the wait is rightly blamed.
        return caught.exception.kind == "timed_out"

    def test_readers_share_a_name(self):
        with self.locks.lock(self.name, shared=True), self.rival.try_acquire(self.name, shared=True):
            self.assertIsNone(self.rival.try_acquire(self.name))

    def test_permits_are_counted(self):
        with self.locks.lock(self.name, permits=2), self.rival.try_acquire(self.name, permits=2):
            self.assertIsNone(self.rival.try_acquire(self.name, permits=2))

    def test_a_pool_grants_resources(self):
        with self.locks.lock(self.name, one_of=["a", "b", "c"], count=2, pick="first") as pair:
            self.assertEqual((pair.resources, pair.resource, len(pair.tokens)), (("a", "b"), "a", 2))
            with self.rival.lock(self.name, one_of=("a", "b", "c"), pick="random") as single:
                self.assertEqual(single.resource, "c")

    def test_several_names_are_held_together(self):
        other = f"{self.name}-other"
        with self.locks.lock([self.name, other.encode()]) as lease:
            self.assertEqual(len(lease.tokens), 2)
            self.assertIsNone(self.rival.try_acquire(self.name.encode()))
            self.assertIsNone(self.rival.try_acquire(other))

    def test_none_is_the_default_of_each_option(self):
        options = ["timeout", "ttl", "hold_at_most", "shared", "permits", "one_of", "count", "pick", "label"]
        with self.locks.lock(self.name, **dict.fromkeys(options)):
            self.assertIsNone(self.rival.try_acquire(self.name, shared=True))

    @unittest.skipUnless(LEASE_TO_OUTLAST, "takes as long as a lease")
    def test_a_lock_outlasts_its_lease(self):
        with self.locks.lock(self.name, ttl=LEASE_TO_OUTLAST) as lease:
            time.sleep(LEASE_TO_OUTLAST)
            self.assertIsNone(self.rival.try_acquire(self.name))
            lease.check()

    def test_hold_at_most_frees_the_lock_and_reports_a_loss(self):
        with self.assertRaises(LockLostError) as caught, self.locks.lock(self.name, ttl=LONG_LEASE, hold_at_most=1):
            self.assert_becomes_free()
        self.assertEqual(caught.exception.reason, "held_too_long")

    def test_the_death_of_dlock_is_a_loss_and_the_next_request_starts_another(self):
        program = self.folder() / "dlock"
        program.write_text('#!/bin/sh\necho $$ >"$0.pid"\nexec "$DLOCK" "$@"\n')
        program.chmod(0o700)
        locks = self.client(STORE, dlock=program)
        lease = locks.acquire(self.name, ttl=LONG_LEASE)
        os.kill(int(program.with_suffix(".pid").read_text()), signal.SIGKILL)
        wait_until(lambda: is_lost(lease))
        with self.assertRaises(LockLostError) as caught:
            lease.release()
        self.assertEqual(caught.exception.reason, "dlock_ended")
        locks.acquire(f"{self.name}-other").release()

    def test_closing_refuses_requests_and_keeps_leases(self):
        with self.locks as locks:
            lease = locks.acquire(self.name, ttl=LONG_LEASE)
        self.assertRaises(LocksClosedError, locks.acquire, self.name)
        self.assertIsNone(self.rival.try_acquire(self.name))
        lease.release()
        self.assert_becomes_free()

    def test_a_pickled_copy_uses_the_same_store(self):
        locks = self.client(self.folder(), dlock=DLOCK)
        with locks.lock(self.name), pickle.loads(pickle.dumps(locks)) as copy:
            self.assertIsNone(copy.try_acquire(self.name))

    def test_mistakes_have_their_errors(self):
        self.assertRaises(InvalidRequestError, self.locks.acquire, self.name, timeout=-1)
        self.assertRaises(InvalidRequestError, self.locks.acquire, self.name, ttl=0)
        self.assertRaises(InvalidRequestError, self.client("nosuchstore://", dlock=DLOCK).acquire, self.name)
        self.assertRaises(DlockError, self.client(STORE, dlock=self.folder() / "missing").acquire, self.name)


class AsyncioTests(StoreCase, unittest.IsolatedAsyncioTestCase):
    async def test_a_rival_waits_for_the_end_of_a_block(self):
        async with self.locks as locks, locks.lock(self.name, ttl=LONG_LEASE) as first:
            self.assertIsNone(await self.rival.try_acquire_async(self.name))
            waiter = asyncio.create_task(self.rival.acquire_async(self.name, timeout=WAIT_SECONDS))
            await asyncio.to_thread(wait_for_waiters, self.name, 1)
            self.assertFalse(waiter.done())
        async with await waiter as second:
            self.assertGreater(second.token, first.token)

    async def test_a_cancellation_leaves_the_queue(self):
        lease = await self.locks.try_acquire_async(self.name, ttl=LONG_LEASE)
        waiter = asyncio.create_task(self.locks.acquire_async(self.name, ttl=LONG_LEASE))
        await asyncio.to_thread(wait_for_waiters, self.name, 1)
        waiter.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await waiter
        await asyncio.to_thread(wait_for_waiters, self.name, 0)
        await lease.release_async()
        await asyncio.to_thread(self.assert_becomes_free)

    async def test_a_forced_release_cancels_the_block(self):
        with self.assertRaises(LockLostError) as caught:
            async with self.locks.lock(self.name):
                await asyncio.to_thread(dlock, "release", "--force", self.name)
                await asyncio.sleep(LONG_LEASE)
        # Not every store tells a forced release from a deletion.
        self.assertIn(caught.exception.reason, ["revoked", "removed"])


if __name__ == "__main__":
    unittest.main()
