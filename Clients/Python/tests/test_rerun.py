"""Operating a job: its history, its last failure, and a repeated run. `locks` and `rival` are two clients of one store."""

import asyncio
import os
from datetime import datetime, timedelta, timezone
from zoneinfo import ZoneInfo

from distributed_locks import InvalidRequestError, JobFailedError, LockBusyError, LockLostError
from distributed_locks.testing import simulate_loss

from .support import LocksTest, recorded_warnings, wait_until
from .test_asyncio import for_ever, in_loop

ZONE = ZoneInfo("America/New_York")
PAST = datetime(2024, 1, 7, tzinfo=ZONE)
LENGTH = timedelta(days=365)


def yearly():
    """The options of a job whose present period outlasts the test."""
    return {"per": LENGTH, "start": datetime.now(timezone.utc).replace(microsecond=0) - timedelta(days=1)}


class RerunTests(LocksTest):
    def test_a_past_period_is_named_in_the_zone_of_the_job_and_leaves_the_present_one_due(self):
        @self.locks.once("a", each="day", zone=ZONE)
        def bill(run, to, copies=1):
            self.assert_held("a")
            return run.period_start, to, copies

        late = PAST + timedelta(hours=23, microseconds=1)
        for period in (PAST.date(), late, late.replace(tzinfo=None), late.astimezone(timezone.utc), "2024-01-07"):
            self.assertEqual(bill.rerun(period=period, to="sales"), (PAST, "sales", 1), period)
        self.assertEqual(bill.rerun(PAST.date(), "sales", 2), (PAST, "sales", 2))
        self.assertGreater(bill("sales")[0], PAST)

    def test_without_a_period_it_repeats_only_a_run_of_the_present_one(self):
        job = self.locks.once("a", **yearly())(lambda: "ran")
        self.assertRaisesRegex(InvalidRequestError, "period", job.rerun)
        self.assertEqual([job(), job.rerun(), job()], ["ran", "ran", "skipped: already_done"])

    def test_a_wrong_period_or_call_records_nothing(self):
        job = self.locks.once("a", each="day")(lambda to: self.fail(to))
        for period in ("9000-01-01", "yesterday", 20240107):
            self.assertRaises(InvalidRequestError, job.rerun, period, "sales")
        self.assertRaises(TypeError, job.rerun, PAST)
        self.assertRaises(InvalidRequestError, self.locks.once("a", slot="1").rerun, self.fail, PAST)
        self.assertRaisesRegex(InvalidRequestError, "no option 'period'", self.locks.once, "a", each="day", period=PAST)
        self.assertEqual((self.locks.history("a"), self.locks.status("a").last_run), ((), None))

    def test_it_repairs_a_named_slot(self):
        job = self.locks.once("a", slot="1")(lambda divisor: 1 // divisor)
        self.assertRaises(ZeroDivisionError, job, 0)
        self.assertRaises(JobFailedError, job, 1)
        self.assertEqual([job.rerun(divisor=1), job(1)], [1, "skipped: already_done"])

    def test_it_waits_for_the_lock_and_is_never_skipped(self):
        with self.held_by_rival("a"):
            self.assertRaises(LockBusyError, self.locks.once("a", each="day", timeout=0).rerun, self.fail, PAST)
            waiter = self.threads.submit(self.locks.once("a", each="day").rerun, lambda run: run.period_end, "2024-01-07")
            self.wait_for_waiters("a", 1)
        self.assertEqual(waiter.result(), datetime(2024, 1, 8, tzinfo=timezone.utc))

    def test_a_lock_above_a_job_hides_the_rerun_that_would_miss_it(self):
        self.assertFalse(hasattr(self.locks.lock("b")(self.locks.once("a", slot="1")(print)), "rerun"))

    @in_loop
    async def test_an_async_function_is_awaited_and_a_loss_cancels_it(self):
        async def bill(run, is_lost):
            if is_lost:
                simulate_loss(self.locks, "a")
                await for_ever()
            return run.period_start

        job = self.locks.once("a", each="day", zone=ZONE)
        self.assertEqual(await job(bill).rerun(PAST, False), PAST)
        self.assertEqual(await job.rerun_async(bill, period=PAST, is_lost=False), PAST)
        with self.assertRaises(LockLostError):
            await job.rerun_async(bill, PAST, True)

    def test_a_function_of_the_wrong_kind_is_refused(self):
        def generator():
            yield

        job = self.locks.once("a", slot="1")
        self.assertRaisesRegex(InvalidRequestError, "rerun_async", job.rerun, for_ever)
        self.assertRaisesRegex(InvalidRequestError, "needs an 'async def'", asyncio.run, job.rerun_async(print))
        self.assertRaisesRegex(InvalidRequestError, "without calling it", job.rerun, None)
        self.assertRaisesRegex(InvalidRequestError, "generator", job.rerun, generator)


class HistoryTests(LocksTest):
    def history(self, exit_codes):
        """Waits for these ends, since a job does not wait for its history."""
        wait_until(lambda: [record.exit_code for record in self.rival.history("a")] == exit_codes)
        return asyncio.run(self.rival.history_async("a"))

    def test_a_failed_attempt_can_be_found_and_repeated(self):
        options = yearly()
        tokens = []

        @self.locks.once("a", **options, guarantee="at_least_once", label="billing")
        def bill(run, divisor):
            tokens.append(run.token)
            return run.period_start, 1 // divisor

        self.assertIsNone(self.rival.status("a").last_failure)
        with recorded_warnings():
            self.assertRaises(ZeroDivisionError, bill, 0)
        [failure] = self.history([1])
        self.assertEqual((failure.state, failure.pid, failure.label, failure.token), ("ended", os.getpid(), "billing", tokens[0]))
        self.assertGreater(failure.began, options["start"])
        self.assertGreaterEqual(failure.duration_seconds, 0)

        self.assertEqual(bill.rerun(failure.slot, 1), (options["start"], 1))
        self.assertEqual([record.token for record in self.history([1, 0])], tokens)
        self.assertEqual(self.rival.status("a").last_failure, failure)
