"""Locks are not re-entrant. A request that only its own caller could let through fails; all others wait."""

import asyncio
import os
from contextlib import AsyncExitStack, ExitStack, contextmanager
from contextvars import copy_context
from unittest import mock

from distributed_locks import InvalidRequestError, Locks

from .support import DLOCK, LocksTest, recorded_warnings
from .test_asyncio import in_loop


class OwnLockTests(LocksTest):
    def is_refused(self, outer_options, names="a", **options):
        """Whether a request for `names` fails, inside one block on "a" for each entry of `outer_options`."""
        if outer_options:
            with self.locks.lock("a", **outer_options[0]):
                return self.is_refused(outer_options[1:], names, **options)
        try:
            self.locks.acquire(names, **options).release()
        except InvalidRequestError as error:
            self.assertIn("not re-entrant", str(error))
            self.assertIn("a" if names == "a" else b"a", error.names)
            return True
        return False

    async def until_one_waits(self):
        await asyncio.to_thread(self.wait_for_waiters, "a", 1)

    async def take_turn(self):
        async with self.locks.lock("a"):
            return "granted"

    def test_only_a_request_that_has_to_wait_for_its_own_block_fails(self):
        reader, permit, pool = {"shared": True}, {"permits": 2}, {"one_of": ["x", "y"]}
        self.assertTrue(self.is_refused([{}], ["b", b"a"]))
        self.assertTrue(self.is_refused([{}], **reader))
        self.assertTrue(self.is_refused([reader]))
        self.assertTrue(self.is_refused([permit, permit], **permit))
        self.assertTrue(self.is_refused([pool], **pool, count=2))
        self.assertTrue(self.is_refused([pool]))
        self.assertTrue(self.is_refused([{}], **pool))
        self.assertFalse(self.is_refused([]))
        self.assertFalse(self.is_refused([pool], **reader))
        self.assertFalse(self.is_refused([{}], "b"))
        self.assertFalse(self.is_refused([reader], **reader))
        self.assertFalse(self.is_refused([permit], **permit))
        self.assertFalse(self.is_refused([pool], **pool))

    def test_another_client_is_refused_only_on_the_same_store(self):
        with self.locks.lock("a"):
            self.assertRaises(InvalidRequestError, self.rival.acquire, "a")
        with mock.patch.dict(os.environ, DLOCK_STORE=self.store), Locks(dlock=DLOCK) as first, first.lock("a"):
            os.environ["DLOCK_STORE"] += "2"
            with Locks(dlock=DLOCK) as second:
                second.acquire("a").release()

    def test_a_thread_that_the_block_has_started_gets_its_turn(self):
        with self.locks.lock("a"):
            waiter = self.threads.submit(copy_context().run, self.locks.acquire, "a")
            self.wait_for_waiters("a", 1)
        waiter.result().release()

    def test_a_lease_or_a_block_that_was_passed_to_another_thread_is_waited_for(self):
        @contextmanager
        def dependency():
            """FastAPI enters this in a thread of its pool, which then serves other requests."""
            with self.locks.lock("a"):
                yield

        def wait_while_another_thread_calls(release):
            releaser = self.threads.submit(lambda: (self.wait_for_waiters("a", 1), release()))
            self.locks.acquire("a").release()
            releaser.result()

        wait_while_another_thread_calls(self.locks.acquire("a").release)
        stack = ExitStack()
        copy_context().run(stack.enter_context, dependency())
        wait_while_another_thread_calls(stack.close)

    @in_loop
    async def test_a_task_fails_in_its_own_block_but_waits_for_its_parents(self):
        with recorded_warnings() as caught:
            async with self.locks.lock("a"):
                with self.assertRaisesRegex(InvalidRequestError, "not re-entrant"):
                    await self.take_turn()
                child = asyncio.create_task(self.take_turn())
                await self.until_one_waits()
            self.assertEqual(await child, "granted")
        self.assertEqual(caught, [])

    @in_loop
    async def test_a_synchronous_wait_fails_if_it_would_freeze_the_holder(self):
        may_end = asyncio.Event()

        async def pay():
            with self.locks.lock("a"):
                await may_end.wait()

        first, second = asyncio.create_task(pay()), asyncio.create_task(pay())
        with self.assertRaisesRegex(InvalidRequestError, "block the event loop.*'async with'"):
            await second
        self.locks.acquire("b").release()
        may_end.set()
        await first

    def test_a_task_waits_for_a_block_around_its_loop_with_a_warning(self):
        loop = asyncio.new_event_loop()
        self.addCleanup(loop.close)
        with recorded_warnings() as caught, self.locks.lock("a"):
            task = loop.create_task(self.take_turn())
            loop.run_until_complete(self.until_one_waits())
        self.assertEqual(loop.run_until_complete(task), "granted")
        [warning] = caught
        self.assertRegex(warning, f"^{__file__}:.*a block around its event loop")


class MovableBlockTests(LocksTest):
    """Another thread or task can close an ExitStack, so a wait for its block can end."""

    def close_when_one_waits(self, close):
        self.wait_for_waiters("a", 1)
        close()

    def wrapped(self):
        @contextmanager
        def hold():
            with self.locks.lock("a"):
                yield

        return hold()

    def test_a_thread_waits_for_a_stack_that_it_has_passed_on(self):
        for block in (self.locks.lock("a"), self.wrapped()):
            stack = ExitStack()
            stack.enter_context(block)
            self.threads.submit(self.close_when_one_waits, stack.close)
            self.locks.acquire("a").release()

    @in_loop
    async def test_so_does_a_task(self):
        stack = AsyncExitStack()
        await stack.enter_async_context(self.locks.lock("a"))
        self.threads.submit(self.close_when_one_waits, lambda: asyncio.run(stack.aclose()))
        await (await self.locks.acquire_async("a")).release_async()

    def test_a_with_statement_is_seen_through_a_context_manager(self):
        with self.wrapped():
            self.assertRaisesRegex(InvalidRequestError, "enclosing block", self.locks.acquire, "a")


class JobInOwnLockTests(LocksTest):
    def job(self, name, **options):
        return self.locks.once(name, each="month", **options)(lambda: "ran")

    def test_a_job_inside_a_block_of_its_name_fails_whatever_its_timeout(self):
        with self.locks.lock("a"):
            for call in (self.job("a"), self.job("a", timeout=0), self.job("a").rerun):
                self.assertRaisesRegex(InvalidRequestError, "'a' cannot run, since an enclosing block", call)
            self.assertEqual(self.job("b")(), "ran")
            self.assertEqual(self.threads.submit(self.job("a", timeout=0)).result().reason, "busy")
        self.assertEqual(self.job("a")(), "ran")

    @in_loop
    async def test_so_does_one_in_a_task_of_the_block(self):
        @self.locks.once("a", slot="1")
        async def job():
            await asyncio.gather(job())

        with self.assertRaisesRegex(InvalidRequestError, "an enclosing block"):
            await job()

    def test_a_job_with_the_name_of_the_election_fails_in_any_thread(self):
        def lead(term):
            self.assertEqual(self.job("b")(), "ran")
            self.threads.submit(self.job("a")).result()

        self.assertRaisesRegex(InvalidRequestError, "'a' cannot run, since this process leads", self.locks.lead("a").run, lead)

    def test_a_job_inside_a_dlock_of_its_name_fails(self):
        program = 'print(outcome(locks.once("a", slot="1")(print)), outcome(locks.once("b", slot="1")(print)))'
        self.assertEqual(self.run_program(program, under_lock="a"), ["invalid", "ok"])
