"""A thread of `asyncio.to_thread` that outlives its cancelled caller keeps the lock. `locks` and `rival` share a store."""

import asyncio
import threading
from contextlib import suppress

from distributed_locks import LockLostError, LockReleasedError
from distributed_locks.testing import simulate_loss

from .support import WAIT, LocksTest, recorded_warnings, wait_until
from .test_asyncio import in_loop


class ToThreadTests(LocksTest):
    def setUp(self):
        super().setUp()
        self.stop_ticks()
        self.has_begun = threading.Event()
        self.may_end = threading.Event()
        self.addCleanup(self.may_end.set)

    def work(self):
        self.has_begun.set()
        self.may_end.wait(WAIT)

    async def start(self, coroutine):
        task = asyncio.create_task(coroutine)
        await asyncio.to_thread(self.has_begun.wait, WAIT)
        return task

    async def cancel(self, coroutine):
        task = await self.start(coroutine)
        task.cancel()
        await asyncio.wait([task])
        self.assertTrue(task.cancelled())

    def assert_held_until_the_thread_ends(self):
        try:
            self.assertIsNone(self.locks.try_acquire("a"))  # A try waits for the earlier releases of its own client.
        finally:
            self.may_end.set()
        self.assert_becomes_free("a")

    @in_loop
    async def test_a_cancelled_block_is_left_at_once_and_keeps_its_lock(self):
        async def handle():
            async with self.locks.lock("a"):
                await asyncio.to_thread(self.work)

        await self.cancel(handle())
        self.assert_held_until_the_thread_ends()

    @in_loop
    async def test_so_does_a_synchronous_block_that_has_given_up_the_wait(self):
        with self.locks.lock("a"):
            await self.cancel(asyncio.to_thread(self.work))
        self.assert_held_until_the_thread_ends()

    @in_loop
    async def test_a_job_is_recorded_when_its_thread_has_ended(self):
        async def job():
            await asyncio.to_thread(self.work)

        await self.cancel(self.locks.once("a", slot="1").run_async(job))
        self.assertEqual(self.rival.status("a").last_run.state, "running")
        self.assert_held_until_the_thread_ends()
        self.assertEqual(self.rival.status("a").last_run.exit_code, 1)

    @in_loop
    async def test_a_stopped_leader_keeps_its_term(self):
        campaign = self.locks.lead("a")
        task = await self.start(campaign.run_async(lambda term: asyncio.to_thread(self.work)))
        campaign.stop()
        await task
        self.assert_held_until_the_thread_ends()

    @in_loop
    async def test_a_cancelled_campaign_keeps_its_term(self):
        await self.cancel(self.locks.lead("a").run_async(lambda term: asyncio.to_thread(self.work)))
        self.assert_held_until_the_thread_ends()

    @in_loop
    async def test_the_next_term_waits_for_the_thread_of_a_lost_one(self):
        async def lead(term):
            ends.append(self.may_end.is_set())
            if len(ends) == 2:
                campaign.stop()
            await asyncio.to_thread(self.work)

        campaign = self.locks.lead("a")
        ends = []
        with recorded_warnings():
            task = await self.start(campaign.run_async(lead))
            [request] = self.locks._child._connection.requests.values()
            self.revoke("a")
            await asyncio.to_thread(wait_until, lambda: request.over)
            await self.locks.status_async("a")
            self.assertEqual(list(self.locks._child._connection.requests.values()), [request])
            self.may_end.set()
            await task
        self.assertEqual(ends, [False, True])

    @in_loop
    async def test_a_loss_is_still_raised(self):
        with recorded_warnings(), self.assertRaises(LockLostError):
            async with self.locks.lock("a"):
                self.threads.submit(lambda: self.has_begun.wait(WAIT) and simulate_loss(self.locks, "a"))
                await asyncio.to_thread(self.work)
        self.assert_held_until_the_thread_ends()

    @in_loop
    async def test_a_thread_that_watches_its_lease_is_told_to_end(self):
        def work(lease):
            self.has_begun.set()
            lease.wait_lost()
            with suppress(LockReleasedError):
                lease.check()
                return
            self.may_end.set()

        async def handle():
            async with self.locks.lock("a") as lease:
                await asyncio.to_thread(work, lease)

        await self.cancel(handle())
        self.assert_becomes_free("a")
        self.assertTrue(self.may_end.is_set())

    @in_loop
    async def test_a_background_task_and_the_thread_of_another_block_keep_nothing(self):
        async with self.locks.lock("a"):
            background = await self.start(asyncio.to_thread(self.work))
        self.rival.try_acquire("a").release()
        background.cancel()
        await asyncio.wait([background])
        async with self.locks.lock("a"):
            pass
        self.rival.try_acquire("a").release()
        self.may_end.set()
