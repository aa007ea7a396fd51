"""The client when its `dlock` process cannot start, stops, dies, or is closed.

That child process holds the locks. No call may hang on it, and no lock may become free while work can still run under it.
`assert_held` and `assert_becomes_free` ask a second client; `stop_ticks` turns off polls that would hide a missed wake-up.
"""

import asyncio
import os

from distributed_locks import DlockError, LockLostError, Locks, LocksClosedError

from .support import WAIT, LocksTest, exists, say_hello, wait_until


class ChildTests(LocksTest):
    def test_an_unusable_program_says_what_to_install(self):
        programs = {
            "cannot be started": self.folder / "missing",
            "too old": self.script("old", "exit 64"),
            "status 3": self.script("broken", "exit 3"),
            "version 1": self.script("new", say_hello(protocol=2)),
            "does not speak": self.script("other", "echo Usage"),
        }
        for problem, program in programs.items():
            locks = self.open(program)
            with self.assertRaisesRegex(DlockError, f"{problem}.*Install"):
                locks.acquire("a")
            with self.assertRaisesRegex(DlockError, f"{problem}.*Install"):
                asyncio.run(locks.acquire_async("a"))

    def test_the_program_in_the_package_is_preferred_to_the_path(self):
        self.patch("_program._BUNDLED", str(self.dlock))
        with Locks(self.store) as locks, locks.lock("a"):
            self.assertTrue(exists(self.child()))

    def test_a_silent_start_is_given_up(self):
        self.patch("_monitor.START_TIMEOUT", 0.01)
        with self.assertRaisesRegex(DlockError, "does not answer"):
            self.open(self.script("silent", "read line")).acquire("a")

    def test_a_stopped_child_hangs_no_call_and_leaks_no_lock(self):
        """Each call times out. The last acquire shows that the child, once it continues, keeps none of the three locks."""
        lease = self.locks.acquire("a")
        self.patch("_request.ANSWER_TIMEOUT", 0.01)
        self.patch("_request.START_TIMEOUT", 0.01)
        with self.stopped_child():
            self.assertRaises(DlockError, lease.release)
            self.assertRaises(DlockError, self.locks.acquire, "b", timeout=0.01)
            self.assertRaises(DlockError, self.locks.try_acquire, "c")
        self.patch("_request.ANSWER_TIMEOUT", WAIT)
        self.locks.acquire(["a", "b", "c"]).release()

    def test_a_death_ends_leases_and_waits_but_frees_nothing_early(self):
        """The lease is lost at once, but a helper process of the dead child keeps "a" until the program releases it."""
        self.stop_ticks()
        lease = self.locks.acquire("a")
        first = self.child()
        waiter = self.threads.submit(self.locks.acquire, "a")
        self.wait_for_waiters("a", 1)
        self.kill_child()
        self.assertRaises(DlockError, waiter.result)
        with self.assertRaises(LockLostError) as caught:
            lease.check()
        self.assertEqual(caught.exception.reason, "dlock_ended")
        self.locks.acquire("b").release()
        self.assert_held("a")
        self.assertRaises(LockLostError, lease.release)
        lease.release()
        self.assert_becomes_free("a")
        wait_until(lambda: not exists(first))

    def test_a_loss_replaces_an_error_of_the_block_but_no_exit(self):
        for raised, expected in [(KeyError, LockLostError), (SystemExit, SystemExit)]:
            with self.assertRaises(expected), self.locks.lock("a"):
                self.kill_child()
                raise raised

    def test_close_fails_waits_and_keeps_holds(self):
        self.stop_ticks()
        with self.locks.lock("a"):
            waiter = self.threads.submit(self.locks.acquire, "a")
            self.wait_for_waiters("a", 1)
            self.locks.close()
            self.assertRaises(LocksClosedError, waiter.result)
            self.assertRaises(LocksClosedError, self.locks.acquire, "b")
            self.assert_held("a")
        wait_until(lambda: not exists(self.child()))

    def test_dropped_locks_leave_nothing_after_the_last_release(self):
        """The `Locks` object is collected while its lease is held. Its thread, child and descriptors go with the release."""
        descriptors = len(os.listdir("/dev/fd"))
        lease = Locks(self.store, dlock=self.dlock).acquire("a")
        self.assertTrue(self.status("a")["held"])
        asyncio.run(lease.release_async())
        self.wait_for_monitors_to_end()
        self.assertFalse(exists(self.child()))
        self.assertLessEqual(len(os.listdir("/dev/fd")), descriptors)

    def test_a_program_exits_without_close_and_holds_until_then(self):
        """The exit handler still finds both locks held, also that of a daemon thread."""
        words = self.run_program("""
            import atexit
            atexit.register(lambda: print(locks.try_acquire("a"), locks.try_acquire("b")))
            locks.acquire("a")
            entered = threading.Event()
            def work():
                with locks.lock("b"):
                    entered.set()
                    threading.Event().wait()
            threading.Thread(target=work, daemon=True).start()
            entered.wait()
        """)
        self.assertEqual(words, ["None", "None"])
        self.assert_becomes_free(["a", "b"])
