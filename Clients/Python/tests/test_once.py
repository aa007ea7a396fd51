"""Jobs that run once in a period, with `once`.

`run` calls a function if the job is due, and returns a Skipped otherwise. The store keeps a record of the last run (the mark), which must
never claim a success that did not happen. A slot is a named period. Exit code 0 means that the function returned, and 1 that
it raised.

`locks` and `rival` are two clients of one store. `at_step(n, action)` runs `action` at the nth point in the client where a
signal handler could run.
"""

import asyncio
import itertools
import math
import signal
import sys
from contextlib import suppress
from datetime import datetime, timedelta, timezone
from unittest import mock
from zoneinfo import ZoneInfo

from distributed_locks import InvalidRequestError, JobFailedError, LockBusyError, LockLostError, LockTimeoutError
from distributed_locks._request import Request
from distributed_locks.testing import simulate_loss

from .support import WAIT, LocksTest, recorded_warnings, wait_until
from .test_asyncio import for_ever, in_loop
from .test_threads import at_step, interrupt

YEAR = 365 * 86400


def period(run):
    return run.period_start, run.period_end


class OnceTests(LocksTest):
    def is_due(self, name="a", **options):
        """Whether the rival gets a run of slot "1". If so, this uses the slot up."""
        return bool(self.rival.once(name, slot="1", timeout=WAIT, **options).run(lambda: True))

    def last_run(self):
        self.assert_becomes_free("a")
        run = self.rival.status("a").last_run
        return run.state, run.exit_code

    def test_a_period_runs_once_and_is_told_its_start_and_end(self):
        start = datetime.now(timezone.utc).replace(microsecond=0) - timedelta(days=1)

        def job(run, to, *, copies):
            self.assert_held("a")
            other = self.rival.once("a", per=YEAR, start=start)(self.fail)
            self.assertEqual(self.threads.submit(other).result().reason, "already_done")
            return (*period(run), to, copies)

        once = self.locks.once("a", per=YEAR, start=start)
        self.assertEqual(once.run(job, "sales", copies=2), (start, start + timedelta(seconds=YEAR), "sales", 2))
        self.assertEqual(once.run(job, "sales", copies=2).reason, "already_done")
        self.assertEqual(self.last_run(), ("ended", 0))

    def test_a_call_shortly_before_its_period_waits_for_it_whatever_its_timeout(self):
        def run_job(name, timeout):
            once = self.locks.once(name, per=YEAR, start=start, timeout=timeout)
            return once.run(lambda run: (run.period_start, datetime.now(timezone.utc)))

        self.locks.connect()
        # On a slow machine the period has begun before the calls, with the same result.
        start = datetime.now(timezone.utc).replace(microsecond=0) + timedelta(seconds=2)
        for period_start, began in self.threads.map(run_job, ["a", "b"], [0, 0.001]):
            self.assertEqual(period_start, start)
            self.assertGreaterEqual(began, start)

    @in_loop
    async def test_a_cancelled_wait_for_a_period_leaves_no_mark_and_no_lock(self):
        async def job():
            self.fail("The body has started.")

        await self.locks.connect_async()
        start = datetime.now(timezone.utc) + timedelta(seconds=29)
        with mock.patch.object(Request, "apply", autospec=True, side_effect=Request.apply) as apply:
            task = asyncio.create_task(self.locks.once("a", per=YEAR, start=start).run_async(job))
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
        start, _ = self.locks.once("a", each="month", zone="Asia/Kolkata").run(period)
        self.assertRegex(start.isoformat(), r"-01T00:00:00\+05:30$")
        self.assertEqual(self.locks.once("b", slot="1").run(period), (None, None))

    def test_a_busy_lock_is_an_error_only_for_a_named_slot_and_uses_up_nothing(self):
        with self.held_by_rival("a"):
            for timeout, error in [(0, LockBusyError), (0.01, LockTimeoutError)]:
                self.assertEqual(self.locks.once("a", per=YEAR, timeout=timeout).run(self.fail).reason, "busy")
                self.assertRaises(error, self.locks.once("a", slot="1", timeout=timeout)(self.fail))
        self.assertTrue(self.is_due())

    def test_only_an_at_least_once_job_is_retried_after_an_exception(self):
        for guarantee in ("at_most_once", "at_least_once"):
            self.assertRaises(ZeroDivisionError, self.locks.once(guarantee, slot="1", guarantee=guarantee).run, lambda: 1 / 0)
        self.assertRaises(JobFailedError, self.is_due, "at_most_once")
        self.assertEqual(self.rival.status("at_most_once").last_run.exit_code, 1)
        self.assertEqual([self.is_due("at_least_once", guarantee="at_least_once") for _ in range(2)], [True, False])

    def test_a_program_that_exits_in_the_job_has_an_interrupted_run(self):
        self.run_program("""
            locks.once("a", slot="1").run(os._exit, 0)
        """)
        self.assertEqual(self.last_run(), ("interrupted", None))
        self.assertRaises(JobFailedError, self.is_due)

    def test_only_the_end_of_the_function_releases_a_run(self):
        def job(run):
            self.assertRaisesRegex(InvalidRequestError, "Leave its function", run.release)
            self.assertRaises(InvalidRequestError, asyncio.run, run.release_async())
            self.assertRaises(InvalidRequestError, run.__enter__)
            self.assertRaises(InvalidRequestError, asyncio.run, run.__aenter__())
            self.assert_held("a")
            return run

        self.locks.once("a", slot="1", guarantee="at_least_once").run(job).release()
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
            with self.assertRaisesRegex(InvalidRequestError, message):
                self.locks.once("a", **options).run(self.fail)
        self.assertRaisesRegex(InvalidRequestError, "one name", self.locks.once, ["a", "b"], slot="1")
        self.assertIsNone(self.locks.status("a").last_run)

    @in_loop
    async def test_a_use_as_a_condition_or_a_block_is_refused(self):
        once = self.locks.once("a", slot="1")
        new_form = r"once\(\.\.\.\)\.run\(function\)"
        self.assertRaisesRegex(InvalidRequestError, new_form, bool, once)
        with self.assertRaisesRegex(InvalidRequestError, new_form), once:
            pass
        with self.assertRaisesRegex(InvalidRequestError, new_form):
            async with once:
                pass
        self.assertTrue(self.is_due())

    def test_a_function_of_the_wrong_kind_uses_up_nothing(self):
        once = self.locks.once("a", slot="1")
        self.assertRaisesRegex(InvalidRequestError, r"\.run_async", once.run, for_ever)
        self.assertRaisesRegex(InvalidRequestError, "needs an 'async def'", asyncio.run, once.run_async(print))
        self.assertRaisesRegex(InvalidRequestError, "without calling it", once.run, None)
        self.assertRaises(TypeError, once.run, lambda to: None)
        self.assertTrue(self.is_due())

    def test_an_infinite_timeout_waits_for_the_holder(self):
        with self.rival.lock("a"):
            waiter = self.threads.submit(self.locks.once("a", slot="1", timeout=math.inf).run, lambda: True)
            self.wait_for_waiters("a", 1)
        self.assertTrue(waiter.result())

    def test_times_can_be_timedeltas_and_a_zone_can_be_an_object(self):
        minute = timedelta(minutes=1)
        start = datetime.now(timezone.utc).replace(microsecond=0) - minute
        once = self.locks.once("a", per=timedelta(days=2), start=start, timeout=minute, ttl=minute, hold_at_most=minute)
        result = once.run(lambda run: (run.period_end - run.period_start, run.wait_lost(timedelta(milliseconds=1))))
        self.assertEqual(result, (timedelta(days=2), False))
        for zone, offset in [(ZoneInfo("Asia/Kolkata"), timedelta(hours=5.5)), (timezone.utc, timedelta(0))]:
            start, _ = self.locks.once(str(zone), each="month", zone=zone).run(period)
            self.assertEqual(start.utcoffset(), offset)
        self.assertRaisesRegex(InvalidRequestError, "or its ZoneInfo", self.locks.once, "b", each="day", zone=timezone(minute))

    def test_a_job_that_is_due_runs_right_after_a_lost_run(self):
        for slot in range(10):
            with recorded_warnings(), self.assertRaises(LockLostError):
                self.locks.once("a", slot=str(slot)).run(lambda: simulate_loss(self.locks, "a"))

    def test_an_interrupt_at_any_step_leaks_no_lock_and_records_no_false_success(self):
        self.patch("_monitor.TICK_SECONDS", 0.01)
        self.locks.connect()
        for step in itertools.count():
            name = f"job-{step}"
            has_run = []
            job = self.locks.once(name, slot="1")(has_run.append)
            with at_step(step, interrupt) as reached, suppress(KeyboardInterrupt):
                job(True)
            self.locks.acquire(name, timeout=WAIT).release()
            wait_until(lambda name=name: not self.locks._child._connection.requests and not self.rival.status(name).held)
            last_run = self.locks.status(name).last_run
            if has_run:
                self.assertIsNotNone(last_run, step)
            elif last_run is not None:
                self.assertTrue(last_run.failed, step)
            if not reached:
                break
        self.assertGreater(step, 50)  # The interrupts have really reached the client's code.

    @in_loop
    async def test_a_task_runs_a_job_once(self):
        async def job(run, to):
            run.check()
            return to

        results = [await self.locks.once("a", slot="1").run_async(job, to="sales") for _ in range(2)]
        self.assertEqual(results, ["sales", "skipped: already_done"])
        self.assertEqual(self.last_run(), ("ended", 0))

    @in_loop
    async def test_a_loss_cancels_the_function_and_fails_the_run(self):
        async def job():
            simulate_loss(self.locks, "a")
            await for_ever()

        with recorded_warnings(), self.assertRaises(LockLostError):
            await self.locks.once("a", slot="1").run_async(job)
        self.assertEqual(self.last_run(), ("ended", 1))

    @in_loop
    async def test_a_wait_that_is_cancelled_after_its_grant_gives_the_period_back(self):
        async def job():
            self.fail("The body has started.")

        await self.locks.connect_async()
        task = asyncio.create_task(self.locks.once("a", slot="1").run_async(job))
        await asyncio.sleep(0)
        wait_until(lambda: self.rival.status("a").last_run)  # Blocks the loop, so the task cannot see its grant.
        task.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await task
        self.assert_becomes_free("a")
        self.assertTrue(self.is_due())


class ExitTests(LocksTest):
    def test_an_exit_passes_and_is_a_success_only_with_the_code_zero(self):
        for code, recorded in [(0, 0), (None, 0), (3, 1), ("failed", 1)]:
            self.assertRaises(SystemExit, self.locks.once(str(code), slot="1").run, sys.exit, code)
            self.assertEqual(self.locks.status(str(code)).last_run.exit_code, recorded, code)

    def test_an_exit_hides_no_loss(self):
        def job():
            simulate_loss(self.locks, "a")
            sys.exit(0)

        with recorded_warnings():
            self.assertRaises(LockLostError, self.locks.once("a", slot="1").run, job)

    def test_an_exit_in_an_event_loop_of_the_job_is_a_success_only_from_its_main_task(self):
        tasks = []

        async def leave():
            sys.exit(0)

        async def work(handler):
            asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, handler)
            signal.raise_signal(signal.SIGUSR1)
            await asyncio.sleep(WAIT)

        self.addCleanup(signal.signal, signal.SIGUSR1, signal.getsignal(signal.SIGUSR1))
        cases = [
            ("main", leave(), 0),
            ("handler", work(sys.exit), 1),
            ("task", work(lambda: tasks.append(asyncio.create_task(leave()))), 1),
        ]
        for name, main, recorded in cases:
            self.assertRaises(SystemExit, self.locks.once(name, slot="1").run, asyncio.run, main)
            self.assertEqual(self.locks.status(name).last_run.exit_code, recorded, name)
        self.assertIsInstance(tasks[0].exception(), SystemExit)

    def test_an_exit_that_a_signal_has_caused_is_a_failure(self):
        def replace_itself(number, frame):
            signal.signal(number, signal.SIG_IGN)
            sys.exit(0)

        def delete_arguments(number, frame):
            del number, frame
            sys.exit(0)

        def fail(*arguments):
            signal.signal(signal.SIGUSR1, signal.SIG_IGN)
            raise InterruptedError

        def job():
            try:
                signal.raise_signal(signal.SIGUSR1)
            except (KeyboardInterrupt, InterruptedError):
                sys.exit(0)

        self.addCleanup(signal.signal, signal.SIGUSR1, signal.getsignal(signal.SIGUSR1))
        for handler in (replace_itself, delete_arguments, fail, signal.default_int_handler):
            signal.signal(signal.SIGUSR1, handler)
            self.assertRaises(SystemExit, self.locks.once(handler.__name__, slot="1").run, job)
            self.assertEqual(self.locks.status(handler.__name__).last_run.exit_code, 1, handler)
