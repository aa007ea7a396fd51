"""Locks in asyncio tasks: their order, cancellation, and loss.

A cancelled task leaks no lock. A loss cancels the `async with` block, which raises LockLostError instead of the
cancellation. "The child" is the `dlock serve` process that holds the locks, so killing it loses them.
"""

import asyncio
import functools
import subprocess
import sys
import threading
import unittest
from contextlib import suppress

from distributed_locks import LockLostError
from distributed_locks._connection import clock

from .support import DLOCK, WAIT, LocksTest


def in_loop(test):
    """Runs an async test in a new loop. The client's periodic polls are off, so that a missed wake-up hangs the test."""
    @functools.wraps(test)
    def run(self):
        self.stop_ticks()
        asyncio.run(test(self))

    return run


async def for_ever():
    await asyncio.Event().wait()


class AsyncioTests(LocksTest):
    @in_loop
    async def test_a_task_can_acquire_and_release_without_a_block(self):
        async with self.locks as locks:
            lease = await locks.try_acquire_async("a")
            self.assertIsNone(await locks.try_acquire_async("a"))
            await lease.release_async()
            await lease.release_async()
            async with await locks.acquire_async("a") as later:
                self.assertGreater(later.token, lease.token)

    @in_loop
    async def test_the_loop_runs_while_the_program_starts(self):
        """Only the loop opens the gate, so a start of dlock that blocked the loop would hang."""
        gate = threading.Event()
        popen = subprocess.Popen

        def slow_popen(*arguments, **options):
            gate.wait()
            return popen(*arguments, **options)

        self.patch("_green.subprocess.Popen", slow_popen)
        asyncio.get_running_loop().call_soon(gate.set)
        async with self.locks.lock("a"):
            pass

    @in_loop
    async def test_a_cancellation_at_any_step_leaks_no_lock(self):
        async def work():
            async with self.locks.lock("a"):
                await asyncio.sleep(0)

        for answered in (False, True):
            for steps in range(1, 8):
                task = asyncio.create_task(work())
                for _ in range(steps):
                    await asyncio.sleep(0)
                    if answered:  # Blocks the loop, so that an answer can arrive before the task runs.
                        self.locks.acquire("b").release()
                task.cancel()
                with suppress(asyncio.CancelledError):
                    await task
                self.locks.acquire("a", timeout=WAIT).release()

    @in_loop
    async def test_a_cancelled_waiter_leaves_the_queue(self):
        async with self.locks.lock("a"):
            task = asyncio.create_task(self.locks.acquire_async("a"))
            await asyncio.to_thread(self.wait_for_waiters, "a", 1)
            task.cancel()
            await asyncio.to_thread(self.wait_for_waiters, "a", 0)

    @in_loop
    async def test_requests_for_a_name_are_granted_in_the_order_of_the_calls(self):
        order = []

        async def work(number):
            async with self.locks.lock("a"):
                order.append(number)

        for _ in range(2):  # Before and after the child's `hello`.
            await asyncio.gather(*map(work, range(30)))
        self.assertEqual(order, list(range(30)) * 2)

    @in_loop
    async def test_a_try_follows_a_release_that_nobody_awaited(self):
        for _ in range(30):
            lease = await self.locks.try_acquire_async("a")
            self.assertIsNotNone(lease)
            with suppress(asyncio.CancelledError):
                async with lease:
                    asyncio.current_task().cancel()  # Strikes during the release, as a cancel scope of anyio does.

    @in_loop
    async def test_a_forced_release_cancels_the_block(self):
        force = [DLOCK, "release", "--force", "--store", self.store, "a"]
        with self.assertRaises(LockLostError) as caught:
            async with self.locks.lock("a"):
                await asyncio.to_thread(subprocess.check_output, force, stderr=subprocess.STDOUT)
                await for_ever()
        self.assertEqual(caught.exception.reason, "revoked")

    @in_loop
    async def test_no_cancellation_outlives_the_blocks(self):
        """Two losses cancel one task. No cancellation may be left after the blocks, whether or not the body awaits."""
        for waits in (True, False):
            with self.assertRaises(LockLostError):
                async with self.locks.lock("a"), self.locks.lock("b"):
                    self.kill_child()
                    if waits:
                        await for_ever()
            await asyncio.sleep(0)
            if sys.version_info >= (3, 11):
                self.assertEqual(asyncio.current_task().cancelling(), 0)

    @unittest.skipIf(sys.version_info < (3, 11), "Tasks do not count their cancellations.")
    @in_loop
    async def test_a_loss_does_not_swallow_another_cancellation(self):
        async def work():
            async with self.locks.lock("a"):
                self.kill_child()
                with suppress(asyncio.CancelledError):
                    await for_ever()
                asyncio.current_task().cancel()
                await for_ever()

        with self.assertRaises(asyncio.CancelledError):
            await asyncio.create_task(work())

    @in_loop
    async def test_a_deadline_cancels_the_block_without_the_child(self):
        """The child is stopped and reports nothing. The client's background thread finds the deadline passed on its clock."""
        self.patch("_monitor.TICK_SECONDS", 0.01)
        with self.assertRaises(LockLostError) as caught:
            async with self.locks.lock("a", hold_at_most=3600):
                with self.stopped_child():
                    self.patch("_monitor.clock", lambda: clock() + 7200)
                    await for_ever()
        self.assertEqual(caught.exception.reason, "held_too_long")
