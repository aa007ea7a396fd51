"""The synchronous API of `Locks`: its kinds of locks, its options and its errors.

A lock excludes others until its block ends, and a refused request ends no other hold. `locks` and `rival` are two clients
of one temporary store, each with its own `dlock serve` child process; `assert_held` checks that `rival` cannot get a lock.
"""

import math
import os
import pickle
from unittest import mock

from distributed_locks import InvalidRequestError, LockBusyError, LockLostError, LockReleasedError, Locks, LockTimeoutError

from .support import DLOCK, LocksTest


class APITests(LocksTest):
    def test_a_block_holds_the_lock_until_it_ends(self):
        with self.assertRaises(KeyError), self.locks.lock("a", label="billing") as lease:
            lease.check()
            self.assert_held("a")
            holder = self.status("a")["holders"][0]
            self.assertEqual((holder["pid"], holder["label"]), (os.getpid(), "billing"))
            raise KeyError
        self.assertRaises(LockReleasedError, lease.check)
        lease.release()
        with self.rival.acquire("a") as later:
            self.assertGreater(later.token, lease.token)

    def test_a_held_lock_is_refused_to_its_own_holder(self):
        with self.locks.try_acquire("a"):
            self.assertIsNone(self.locks.try_acquire("a"))
            self.assertRaises(LockBusyError, self.locks.acquire, "a", timeout=0)
            self.assertRaises(LockTimeoutError, self.locks.acquire, "a", timeout=0.05)
            self.assertRaisesRegex(InvalidRequestError, "not re-entrant", self.locks.acquire, "a")

    def test_readers_and_permits_can_be_acquired(self):
        with self.locks.lock("a", shared=True), self.locks.lock("a", shared=True):
            self.assert_held("a")
        with self.locks.lock("b", permits=2), self.locks.lock("b", permits=2):
            self.assertIsNone(self.locks.try_acquire("b", permits=2))

    def test_several_names_of_any_bytes_can_be_acquired(self):
        with self.locks.lock(['é"\n', b"\xff\x00"]) as lease:
            self.assertEqual(len(lease.tokens), 2)
            self.assertIsNone(lease.resource)
            self.assert_held('é"\n'.encode())
            self.assert_held(b"\xff\x00")

    def test_a_resource_of_a_pool_can_be_acquired(self):
        with self.locks.lock("gpu", one_of=["0", "1", "2"], count=2) as two:
            self.assertEqual(two.resources, ("0", "1"))
            with self.locks.lock("gpu", one_of=["0", "1", "2"], pick="random") as one:
                self.assertEqual(one.resource, "2")

    def test_the_environment_gives_the_store_and_the_offset(self):
        """`token` is the fencing token with the offset added, and `guard_token` the store's own."""
        environment = mock.patch.dict(os.environ, DLOCK_STORE=self.store, DLOCK_TOKEN_OFFSET="1000")
        with environment, Locks(dlock=DLOCK) as locks, locks.lock("a") as lease:
            self.assertEqual(lease.token, lease.guard_token + 1000)
            self.assert_held("a")

    def test_a_relative_folder_stays_the_same_after_a_chdir(self):
        words = self.run_program(f"""
            os.chdir({str(self.folder)!r})
            relative = Locks("./store", dlock={DLOCK!r})
            with locks.lock("a"):
                os.mkdir("other")
                os.chdir("other")
                print(relative.try_acquire("a"))
        """)
        self.assertEqual(words, ["None"])

    def test_a_bad_request_fails_and_ends_no_hold(self):
        bad_names = [None, 1, [], [["a"]], {"a"}, "", "\ud800", "x" * 2**20]
        bad_options = [
            {"wait": 1},
            {"timeout": math.nan},
            {"timeout": -1},
            {"ttl": math.inf},
            {"ttl": "1"},
            {"permits": 10**400},
            {"shared": 1},
            {"one_of": "ab"},
            {"shared": True, "permits": 2},
        ]
        with self.locks.lock("held"):
            for names in bad_names:
                self.assertRaises(InvalidRequestError, self.locks.acquire, names)
            for options in bad_options:
                self.assertRaises(InvalidRequestError, self.locks.acquire, "a", **options)
            self.assertRaises(InvalidRequestError, self.locks.try_acquire, "a", timeout=1)

    def test_a_request_that_is_larger_than_the_channel_is_answered(self):
        """400 kB do not fit into the socket to dlock. With its polls off, the client must be woken to send the rest."""
        self.stop_ticks()
        self.locks.acquire("a").release()
        self.assertRaises(InvalidRequestError, self.locks.acquire, ["x" * 200] * 2000)

    def test_a_scope_serves_one_block(self):
        scope = self.locks.lock("a")
        with scope as lease:
            self.assertRaises(InvalidRequestError, scope.__enter__)
            lease.check()

    def test_a_bad_store_is_refused_and_its_password_is_not_shown(self):
        self.assertRaises(InvalidRequestError, Locks, "")
        locks = self.open(self.dlock, "nonsense://user:hunter2@127.0.0.1")
        with self.assertRaises(InvalidRequestError) as caught:
            locks.acquire("a")
        arguments = (self.folder / "dlock.arguments").read_text()
        self.assertNotIn("hunter2", f"{caught.exception} {locks!r} {arguments}")

    def test_used_locks_can_cross_to_another_process(self):
        with self.locks.lock("a"), pickle.loads(pickle.dumps(self.locks)) as copy:
            self.assertIsNone(copy.try_acquire("a"))

    def test_an_error_can_cross_to_another_process(self):
        error = pickle.loads(pickle.dumps(LockLostError("text", "revoked")))
        self.assertEqual((str(error), error.kind, error.reason), ("text", "lost", "revoked"))
