"""Waiting for the loss of a lease, and simulating a loss in a test.

`wait_lost` returns True at a loss, and False at its timeout; every waiter must be woken, also by a release. A request's
`observers` are these waiters. The child is the `dlock serve` process that holds the locks, and the monitor is the client's
background thread. `stop_ticks` turns off polls that would hide a missed wake-up.
"""

import asyncio
import subprocess

from distributed_locks import InvalidRequestError, LockLostError
from distributed_locks.testing import simulate_loss

from .support import DLOCK, WAIT, LocksTest, wait_until
from .test_asyncio import in_loop


class WaitLostTests(LocksTest):
    def start_waiters(self, lease):
        """Starts three waits for the loss: two in threads, and one in an asyncio task on a third thread."""
        waiters = [self.threads.submit(lease.wait_lost) for _ in range(2)]
        waiters.append(self.threads.submit(asyncio.run, lease.wait_lost_async()))
        wait_until(lambda: len(lease._request.observers) == len(waiters))
        return waiters

    def assert_results(self, waiters, expected):
        self.assertEqual([waiter.result() for waiter in waiters], [expected] * len(waiters))

    def test_all_waiters_see_a_forced_release(self):
        self.stop_ticks()
        lease = self.locks.acquire("a")
        waiters = self.start_waiters(lease)
        subprocess.run([DLOCK, "release", "--force", "--store", self.store, "a"], check=True, capture_output=True)
        self.assert_results(waiters, True)
        self.assertRaises(LockLostError, lease.release)
        self.assertTrue(lease.wait_lost())

    def test_a_release_from_another_thread_ends_all_waits(self):
        """The waits end when the release begins: the stopped child cannot have confirmed it."""
        self.stop_ticks()
        lease = self.locks.acquire("a")
        waiters = self.start_waiters(lease)
        with self.stopped_child():
            release = self.threads.submit(lease.release)
            self.assert_results(waiters, False)
        release.result()
        self.assertFalse(lease.wait_lost())

    def test_a_release_ends_a_loop_that_waits_with_a_timeout(self):
        self.stop_ticks()
        lease = self.locks.acquire("a")
        waiters = [self.threads.submit(lease.wait_lost, WAIT), self.threads.submit(asyncio.run, lease.wait_lost_async(WAIT))]
        wait_until(lambda: len(lease._request.observers) == len(waiters))
        lease.release()
        self.assert_results(waiters, True)
        self.assertEqual([lease.wait_lost(timeout) for timeout in (WAIT, 0, None)], [True, False, False])

    def test_a_close_does_not_end_the_work_under_a_plain_lock(self):
        with self.locks.lock("a") as lease:
            self.locks.close()
            self.assertFalse(lease.wait_lost(0.01))

    def test_the_deadline_ends_the_wait_although_dlock_is_stopped(self):
        self.stop_ticks()
        lease = self.locks.acquire("a")
        waiters = self.start_waiters(lease)
        connection = self.locks._child._connection
        with self.stopped_child():
            lease._request.deadline = 0
            connection.wake_monitor()
            self.assert_results(waiters, True)
        with self.assertRaises(LockLostError) as caught:
            lease.release()
        self.assertEqual(caught.exception.reason, "expired")

    @in_loop
    async def test_a_timeout_leaves_the_lock_held_and_no_waiter_behind(self):
        lease = self.locks.acquire("a")
        for timeout in (0, 0.01):
            self.assertFalse(lease.wait_lost(timeout))
            self.assertFalse(await lease.wait_lost_async(timeout))
        self.assertRaisesRegex(InvalidRequestError, "timeout must", lease.wait_lost, -1)
        self.assert_held("a")
        self.assertFalse(lease._request.observers)
        with self.rival.lock("b"):
            # All waiting threads of a client form one line, whose first reads the child's replies for all. If a timed-out
            # `wait_lost` were still first in that line, this acquire would hang.
            waiter = self.threads.submit(self.locks.acquire, "b")
            self.wait_for_waiters("b", 1)
        waiter.result().release()
        lease.release()

    def test_signals_end_the_wait_and_a_fork_counts_as_a_loss(self):
        """Prints: the fork's wait is a loss; an interrupt frees nothing; a handler's release is no loss; it frees the lock."""
        words = self.run_program("""
            def signal_the_waiter():
                while not lease._request.observers:
                    time.sleep(0.01)
                os.kill(os.getpid(), signal.SIGINT)
            lease = locks.acquire("a")
            if os.fork() == 0:
                print(lease.wait_lost(), flush=True)
                os._exit(0)
            os.wait()
            signal.signal(signal.SIGINT, signal.default_int_handler)
            try:
                threading.Thread(target=signal_the_waiter).start()
                lease.wait_lost()
            except KeyboardInterrupt:
                print(is_free("a"))
            signal.signal(signal.SIGINT, lambda *_: lease.release())
            threading.Thread(target=signal_the_waiter).start()
            print(lease.wait_lost(), is_free("a", wait=WAIT))
        """)
        self.assertEqual(words, ["True", "False", "False", "True"])


class SimulateLossTests(LocksTest):
    def test_only_the_leases_of_that_object_and_name_are_lost(self):
        lost = [self.locks.acquire("a", shared=True), self.locks.acquire([b"a", "b"], shared=True)]
        kept = [self.locks.acquire("c"), self.rival.acquire("a", shared=True)]
        simulate_loss(self.locks, "a")
        self.assert_held("b")
        for lease in lost:
            with self.assertRaises(LockLostError) as caught:
                lease.release()
            self.assertEqual(caught.exception.reason, "revoked")
        for lease in kept:
            lease.release()
        self.assert_becomes_free(["a", "b"])

    def test_a_name_that_is_not_held_is_an_error(self):
        self.assertRaisesRegex(InvalidRequestError, "holds no lease of 'a'", simulate_loss, self.locks, "a")
        with self.locks.lock("b"):
            self.assertRaisesRegex(InvalidRequestError, "holds no lease of 'a'", simulate_loss, self.locks, "a")
