"""Unusual endings: the client's thread fails, an event loop is closed, a lease is dropped, or the interpreter exits.

Nothing stays open for ever, which would block others. No lock is released while code may still work under it.

The child is the `dlock serve` process that holds the locks, and its owner is the Python process. The monitor is the
client's background thread: it starts the child, and checks all open requests in each pass (a tick). A block is the body of
a `with` or `async with` on a lock. `locks` and `rival` are two clients of one store; `child()` is the pid of the former's
child.
"""

import asyncio
import gc
import subprocess
from contextlib import AsyncExitStack
from unittest import mock

from distributed_locks import DlockError, LockLostError, LockReleasedError

from .support import WAIT, LocksTest, exists, wait_until


class FailedMonitorThreadTests(LocksTest):
    def break_monitor(self):
        self.locks._child._monitor._tick = mock.Mock(side_effect=SystemExit("from outside"))
        self.locks._child._connection.wake_monitor()

    def test_a_failure_at_the_start_fails_the_request_with_its_cause(self):
        """The monitor thread calls Popen. Its unexpected error must reach the caller, without the advice to install dlock."""
        failure = AssertionError("no processes")
        with mock.patch.object(subprocess, "Popen", side_effect=failure), self.assertRaises(DlockError) as caught:
            self.locks.acquire("a")
        self.assertIs(caught.exception.__cause__, failure)
        self.assertNotIn("Install", str(caught.exception))
        self.locks.acquire("a").release()

    def test_a_failure_ends_waits_and_leases_but_frees_nothing_early(self):
        first, second = self.locks.acquire("a"), self.locks.acquire("b")
        child = self.child()
        waiter = self.threads.submit(self.locks.acquire, "a")
        self.wait_for_waiters("a", 1)
        self.break_monitor()
        self.assertRaisesRegex(DlockError, "from outside", waiter.result)
        self.assertRaisesRegex(LockLostError, "from outside", first.check)
        self.wait_for_waiters("a", 0)
        self.locks.acquire("c").release()  # Starts a second child, while the first keeps "a" and "b".
        self.assert_held("a")
        self.assertRaises(LockLostError, first.release)
        self.assert_becomes_free("a")
        self.assert_held("b")
        self.assertRaises(LockLostError, second.release)
        wait_until(lambda: not exists(child))

    def test_a_failure_cancels_an_async_block(self):
        async def work():
            async with self.locks.lock("a"):
                self.break_monitor()
                await asyncio.Event().wait()

        self.assertRaises(LockLostError, asyncio.run, work())


class ClosedLoopTests(LocksTest):
    def setUp(self):
        super().setUp()
        self.patch("_monitor.TICK_SECONDS", 0.01)
        self.loop = asyncio.new_event_loop()
        self.loop.set_exception_handler(lambda *_: None)  # Silences asyncio's report that a pending task is destroyed.
        self.addCleanup(self.loop.close)

    def close_loop_and_wait_for_the_monitor_thread(self):
        """Closes the loop, and returns once the monitor thread has dealt with that.

        One tick ends all requests of the loop's pending tasks. So an extra waiter shows that tick by leaving its queue.
        """
        self.addCleanup(self.rival.acquire("busy").release)
        self.waiter = self.loop.create_task(self.locks.acquire_async("busy"))
        self.loop.run_until_complete(asyncio.to_thread(self.wait_for_waiters, "busy", 1))
        self.loop.close()
        self.wait_for_waiters("busy", 0)

    def test_a_closed_loop_ends_its_waits_and_blocks_but_a_stopped_one_does_not(self):
        entered = self.loop.create_future()

        async def work():
            async with self.locks.lock("a"), await self.locks.acquire_async("b") as lease:
                entered.set_result(lease)
                await asyncio.Event().wait()

        self.task = self.loop.create_task(work())
        lease = self.loop.run_until_complete(entered)  # The loop is stopped from here on, but not closed.
        self.assert_held("a")
        self.close_loop_and_wait_for_the_monitor_thread()
        self.assert_becomes_free(["a", "b"])
        self.assertRaises(LockReleasedError, lease.check)

    def test_a_returned_lease_outlives_the_loop_of_its_pending_task(self):
        acquired = self.loop.create_future()

        async def work():
            acquired.set_result(await self.locks.acquire_async("a"))
            await asyncio.Event().wait()

        self.task = self.loop.create_task(work())
        lease = self.loop.run_until_complete(acquired)
        self.close_loop_and_wait_for_the_monitor_thread()
        self.assert_held("a")
        lease.release()

    def test_a_block_that_a_finished_task_has_passed_on_outlives_the_loop(self):
        """The task that has entered the block is done. The exit stack has the block, and leaves it in another loop."""
        stack = AsyncExitStack()
        lease = self.loop.run_until_complete(stack.enter_async_context(self.locks.lock("a")))
        self.close_loop_and_wait_for_the_monitor_thread()
        lease.check()
        asyncio.run(stack.aclose())
        self.assert_becomes_free("a")


class DroppedLeaseTests(LocksTest):
    def test_a_lease_that_has_run_out_leaves_no_request_and_another_stays(self):
        """Both leases are dropped unreleased. The request for "a" must go when its time is up, and "kept" must stay held."""
        self.locks.acquire("kept")
        wait_until(self.acquire_briefly)
        gc.collect()
        requests = self.locks._child._connection.requests
        wait_until(lambda: len(requests) == 1)
        self.assert_held("kept")
        next(iter(requests.values())).abandon()  # Cleanup: has the monitor thread release "kept".

    def acquire_briefly(self):
        try:
            return self.locks.acquire("a", hold_at_most=0.3, timeout=WAIT)
        except LockLostError:  # The time was up before `acquire` returned, so `wait_until` retries.
            return None


class ExitTests(LocksTest):
    """Each test runs a program in a new interpreter, and gets the words that it prints.

    There, `outcome(call)` is "ok", or the reason or kind of the LockError, and `is_free` tries the lock from another
    process.
    """

    def ends_before_its_owner(self, text):
        """Runs the source `text`, and returns whether the child was ended and reaped before the program's last finalizer.

        The client releases in the finalizer of an underscored attribute of `sys`. Python clears those first, so `Last` runs
        later.
        """
        last_finalizer = """
            class Last:
                def __del__(self, waitpid=os.waitpid, no_hang=os.WNOHANG, write=os.write, no_child=ChildProcessError):
                    try:
                        waitpid(-1, no_hang)
                        write(1, b"False")
                    except no_child:
                        write(1, b"True")
            # This is cleared after the underscored names of sys.
            sys.last = Last()
        """
        return self.run_program(last_finalizer + text) == ["True"]

    def test_a_normal_exit_releases_before_the_process_ends(self):
        self.assertTrue(self.ends_before_its_owner("""
            locks.acquire("a")
            Locks(STORE, dlock=DLOCK).acquire("b")
        """))
        self.rival.acquire(["a", "b"], timeout=0).release()

    def test_another_thread_keeps_the_locks_until_the_process_has_ended(self):
        self.assertFalse(self.ends_before_its_owner("""
            locks.acquire("a")
            threading.Thread(target=threading.Event().wait, daemon=True).start()
        """))
        self.assert_becomes_free("a")

    def test_all_exit_handlers_and_finalizers_run_under_the_lock(self):
        before_import = """
            import atexit
            atexit.register(lambda: print(outcome(lease.check), is_free("a")))
        """
        program = """
            class Writer:
                def __del__(self, system=os.system, command=f"{DLOCK} run --store {STORE} --no-wait a -- true 2>/dev/null"):
                    system(f"{command} || echo held")
            lease = locks.acquire("a")
            writer = Writer()
        """
        self.assertEqual(self.run_program(program, before_import), ["ok", "False", "held"])

    def test_clearing_the_exit_handlers_releases_nothing(self):
        """`_run_exitfuncs` runs the handlers and drops them, as an exit does. The client must notice that the program goes
        on.
        """
        words = self.run_program("""
            import atexit
            lease = locks.acquire("a")
            atexit._run_exitfuncs()
            print(outcome(lease.check), is_free("a"))
        """)
        self.assertEqual(words, ["ok", "False"])

    def test_a_finalizer_at_the_end_is_refused_and_does_not_hang(self):
        words = self.run_program("""
            class Late:
                def __del__(self):
                    os.write(1, outcome(locks.acquire, "a").encode())
            late = Late()
        """)
        self.assertEqual(words, ["invalid"])
