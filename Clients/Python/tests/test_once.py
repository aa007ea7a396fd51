"""Jobs that run once in a period, with `once`.

`once` gives a run if the job is due, and None otherwise. The store keeps a record of the last run (the mark), which must
never claim a success that did not happen. A slot is a named period. Exit code 0 means that the block returned, and 1 that
it raised.

`locks` and `rival` are two clients of one store. `at_step(n, action)` runs `action` at the nth point in the client where a
signal handler could run.
"""

import asyncio
import itertools
import math
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from unittest import mock
from zoneinfo import ZoneInfo

from distributed_locks import InvalidRequestError, JobFailedError, LockBusyError, LockLostError, LockTimeoutError
from distributed_locks._request import Request
from distributed_locks.testing import simulate_loss

from .support import WAIT, LocksTest, wait_until
from .test_asyncio import for_ever, in_loop
from .test_threads import at_step, interrupt

YEAR = 365 * 86400


class OnceTests(LocksTest):
    def is_due(self, name="a", **options):
        """Whether the rival gets a run of slot "1". If so, this uses the slot up."""
        with self.rival.once(name, slot="1", timeout=WAIT, **options) as run:
            return bool(run)

    def last_run(self):
        self.assert_becomes_free("a")
        run = self.rival.status("a").last_run
        return run.state, run.exit_code

    def test_a_period_runs_once_and_is_told_its_start_and_end(self):
        start = datetime.now(timezone.utc).replace(microsecond=0) - timedelta(days=1)
        with self.locks.once("a", per=YEAR, start=start) as run:
            self.assertTrue(run)
            self.assertEqual((run.period_start, run.period_end), (start, start + timedelta(seconds=YEAR)))
            self.assert_held("a")
            other = self.rival.once("a", per=YEAR, start=start)(self.fail)
            self.assertEqual(self.threads.submit(other).result().reason, "already_done")
        with self.locks.once("a", per=YEAR, start=start) as run:
            self.assertIsNone(run)
        self.assertEqual(self.last_run(), ("ended", 0))

    def test_a_call_shortly_before_its_period_waits_for_it_whatever_its_timeout(self):
        def run_job(name, timeout):
            with self.locks.once(name, per=YEAR, start=start, timeout=timeout) as run:
                return run.period_start, datetime.now(timezone.utc)

        self.locks.connect()
        # On a slow machine the period has begun before the calls, with the same result.
        start = datetime.now(timezone.utc).replace(microsecond=0) + timedelta(seconds=2)
        for period_start, began in self.threads.map(run_job, ["a", "b"], [0, 0.001]):
            self.assertEqual(period_start, start)
            self.assertGreaterEqual(began, start)

    @in_loop
    async def test_a_cancelled_wait_for_a_period_leaves_no_mark_and_no_lock(self):
        async def job():
            async with self.locks.once("a", per=YEAR, start=start):
                self.fail("The body has started.")

        await self.locks.connect_async()
        start = datetime.now(timezone.utc) + timedelta(seconds=29)
        with mock.patch.object(Request, "apply", autospec=True, side_effect=Request.apply) as apply:
            task = asyncio.create_task(job())
            while not apply.called:
                await asyncio.sleep(0.01)
        _, event = apply.call_args.args
        self.assertEqual(event["event"], "waiting")
        self.assertFalse(self.rival.status("a").held)

        task.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await task
        wait_until(lambda: not self.locks._child._connection.requests)
        self.assertLess(datetime.now(timezone.utc), start)
        status = self.rival.status("a")
        self.assertEqual((status.held, status.last_run), (False, None))

    def test_a_calendar_period_shows_the_local_date(self):
        with self.locks.once("a", each="month", zone="Asia/Kolkata") as run:
            self.assertRegex(run.period_start.isoformat(), r"-01T00:00:00\+05:30$")
        with self.locks.once("b", slot="1") as run:
            self.assertEqual((run.period_start, run.period_end), (None, None))

    def test_a_busy_lock_is_an_error_only_for_a_named_slot_and_uses_up_nothing(self):
        with self.held_by_rival("a"):
            for timeout, error in [(0, LockBusyError), (0.01, LockTimeoutError)]:
                with self.locks.once("a", per=YEAR, timeout=timeout) as run:
                    self.assertIsNone(run)
                self.assertRaises(error, self.locks.once("a", slot="1", timeout=timeout)(self.fail))
        self.assertTrue(self.is_due())

    def test_only_an_at_least_once_job_is_retried_after_an_exception(self):
        for guarantee in ("at_most_once", "at_least_once"):
            with self.assertRaises(KeyError), self.locks.once(guarantee, slot="1", guarantee=guarantee):
                raise KeyError
        self.assertRaises(JobFailedError, self.is_due, "at_most_once")
        self.assertEqual(self.rival.status("at_most_once").last_run.exit_code, 1)
        self.assertEqual([self.is_due("at_least_once", guarantee="at_least_once") for _ in range(2)], [True, False])

    def test_a_program_that_exits_in_the_block_has_an_interrupted_run(self):
        self.run_program("""
            with locks.once("a", slot="1"):
                os._exit(0)
        """)
        self.assertEqual(self.last_run(), ("interrupted", None))
        self.assertRaises(JobFailedError, self.is_due)

    def test_only_the_end_of_the_block_releases_a_run(self):
        with self.locks.once("a", slot="1", guarantee="at_least_once") as run:
            self.assertRaisesRegex(InvalidRequestError, "Leave the block", run.release)
            self.assertRaises(InvalidRequestError, asyncio.run, run.release_async())
            self.assertRaises(InvalidRequestError, run.__enter__)
            self.assertRaises(InvalidRequestError, asyncio.run, run.__aenter__())
            self.assert_held("a")
        run.release()
        self.assertEqual(self.last_run(), ("ended", 0))

    def test_a_bad_schedule_is_refused_before_anything_is_marked(self):
        mistakes = [
            ({}, '"each", "per" and "slot"'),
            ({"each": "year"}, '"each"'),
            ({"each": "day", "zone": "Mars/Olympus"}, "Mars/Olympus"),
            ({"per": 0}, "a period lasts from 1 ms"),
            ({"per": 60, "start": datetime.fromisoformat("2026-01-01")}, "start must be a datetime with a time zone"),
            ({"slot": "1", "guarantee": "twice"}, '"guarantee"'),
            ({"slot": "1", "shared": True}, "no option 'shared'"),
        ]
        for options, message in mistakes:
            with self.assertRaisesRegex(InvalidRequestError, message), self.locks.once("a", **options):
                pass
        self.assertRaisesRegex(InvalidRequestError, "one name", self.locks.once, ["a", "b"], slot="1")
        self.assertIsNone(self.locks.status("a").last_run)

    def test_a_use_as_a_condition_is_refused(self):
        self.assertRaisesRegex(InvalidRequestError, "@locks.once", bool, self.locks.once("a", slot="1"))

    def test_the_scope_says_why_its_job_was_skipped(self):
        def reason():
            job = self.locks.once("a", per=YEAR, timeout=0)
            with job:
                return job.reason

        with self.held_by_rival("a"):
            self.assertEqual(reason(), "busy")
        self.assertEqual([reason(), reason()], [None, "already_done"])

    def test_an_infinite_timeout_waits_for_the_holder(self):
        def job():
            with self.locks.once("a", slot="1", timeout=math.inf) as run:
                return bool(run)

        with self.rival.lock("a"):
            waiter = self.threads.submit(job)
            self.wait_for_waiters("a", 1)
        self.assertTrue(waiter.result())

    def test_times_can_be_timedeltas_and_a_zone_can_be_an_object(self):
        minute = timedelta(minutes=1)
        start = datetime.now(timezone.utc).replace(microsecond=0) - minute
        with self.locks.once("a", per=timedelta(days=2), start=start, timeout=minute, ttl=minute, hold_at_most=minute) as run:
            self.assertEqual(run.period_end - run.period_start, timedelta(days=2))
            self.assertFalse(run.wait_lost(timedelta(milliseconds=1)))
        for zone, offset in [(ZoneInfo("Asia/Kolkata"), timedelta(hours=5.5)), (timezone.utc, timedelta(0))]:
            with self.locks.once(str(zone), each="month", zone=zone) as run:
                self.assertEqual(run.period_start.utcoffset(), offset)
        self.assertRaisesRegex(InvalidRequestError, "or its ZoneInfo", self.locks.once, "b", each="day", zone=timezone(minute))

    def test_a_job_that_is_due_runs_right_after_a_lost_run(self):
        for slot in range(10):
            with self.assertRaises(LockLostError), self.locks.once("a", slot=str(slot)) as run:
                self.assertTrue(run)
                simulate_loss(self.locks, "a")

    def test_an_interrupt_at_any_step_leaks_no_lock_and_records_no_false_success(self):
        self.patch("_monitor.TICK_SECONDS", 0.01)
        self.locks.connect()
        for step in itertools.count():
            name = f"job-{step}"
            has_run = False
            with at_step(step, interrupt) as reached, suppress(KeyboardInterrupt), self.locks.once(name, slot="1"):
                has_run = True
            self.locks.acquire(name, timeout=WAIT).release()
            wait_until(lambda name=name: not self.locks._child._connection.requests and not self.rival.status(name).held)
            last_run = self.locks.status(name).last_run
            if has_run:
                self.assertIsNotNone(last_run, step)
            elif last_run is not None:
                self.assertEqual(last_run.state, "interrupted", step)
            if not reached:
                break
        self.assertGreater(step, 50)  # The interrupts have really reached the client's code.

    @in_loop
    async def test_a_task_runs_a_job_once(self):
        for is_due in (True, False):
            async with self.locks.once("a", slot="1") as run:
                self.assertEqual(bool(run), is_due)
        self.assertEqual(self.last_run(), ("ended", 0))

    @in_loop
    async def test_a_loss_cancels_the_block_and_fails_the_run(self):
        with self.assertRaises(LockLostError):
            async with self.locks.once("a", slot="1"):
                simulate_loss(self.locks, "a")
                await for_ever()
        self.assertEqual(self.last_run(), ("ended", 1))

    @in_loop
    async def test_a_wait_that_is_cancelled_after_its_grant_gives_the_period_back(self):
        async def job():
            async with self.locks.once("a", slot="1"):
                self.fail("The body has started.")

        await self.locks.connect_async()
        task = asyncio.create_task(job())
        await asyncio.sleep(0)
        wait_until(lambda: self.rival.status("a").last_run)  # Blocks the loop, so the task cannot see its grant.
        task.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await task
        self.assert_becomes_free("a")
        self.assertTrue(self.is_due())
