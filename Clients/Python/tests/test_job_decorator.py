"""`once` as a decorator: the function runs only if its job is due.

`locks` and `rival` are two clients of one store.
"""

import asyncio
import inspect
import json
import math
import pickle

from distributed_locks import InvalidRequestError, JobFailedError, LockLostError, PeriodRun, Skipped
from distributed_locks._operations import JobRequest
from distributed_locks.testing import simulate_loss

from .support import LocksTest, recorded_warnings
from .test_asyncio import for_ever, in_loop

LONG_PERIOD = {"per": 1000 * 86400}
AT_LEAST_ONCE = {"slot": "1", "guarantee": "at_least_once"}


class JobDecoratorTests(LocksTest):
    def test_only_the_first_call_runs_and_the_others_say_why(self):
        calls = []

        @self.locks.once("a", **LONG_PERIOD, timeout=0)
        def send(number):
            self.assert_held("a")
            calls.append(number)
            return number

        with self.held_by_rival("a"):
            busy = send(1)
        self.assertEqual(send(2), 2)
        done = send(2)
        self.assertEqual(calls, [2])
        self.assertEqual((busy.reason, busy.failed, busy.last_run), ("busy", False, None))
        self.assertEqual((done.reason, done.failed, done.last_run.exit_code), ("already_done", False, 0))
        self.assertIsInstance(done, Skipped)
        self.assertFalse(done)

    def test_a_task_queue_can_store_the_result_of_a_skipped_call(self):
        job = self.locks.once("a", slot="1")(lambda: None)
        job()
        skipped = job()
        self.assertEqual(json.dumps(skipped), '"skipped: already_done"')
        self.assertEqual(pickle.loads(pickle.dumps(skipped)).last_run, skipped.last_run)

    def test_the_parameter_run_gets_the_run_and_is_hidden_from_callers(self):
        class Reports:
            @self.locks.once("method", each="month")
            def send(self, run, to, copies=1):
                return run, to, copies

        @self.locks.once("function", each="month")
        def send(run, to, copies=1):
            return run, to, copies

        @self.locks.once("keyword", each="month")
        def send_by_keyword(to, copies=1, *, run):
            return run, to, copies

        for function in (Reports().send, send, send_by_keyword):
            run, *arguments = function(to="sales")
            self.assertIsInstance(run, PeriodRun)
            self.assertEqual(arguments, ["sales", 1])
            self.assertEqual(list(inspect.signature(function).parameters), ["to", "copies"])

    def test_a_wrong_call_does_not_use_up_the_slot(self):
        @self.locks.once("a", slot="1")
        def send(run, to):
            return to

        self.assertRaises(TypeError, send)
        self.assertRaises(TypeError, send, "sales", run=None)
        self.assertEqual(send("sales"), "sales")

    def test_a_wrong_schedule_and_missing_parentheses_are_refused_at_the_definition(self):
        for options in ({}, {"each": "daily"}, {"each": "day", "slot": "1"}):
            self.assertRaisesRegex(InvalidRequestError, "each", self.locks.once("a", **options), print)
        for decorator in (self.locks.once, self.locks.lock):
            with self.assertRaisesRegex(InvalidRequestError, "needs a name"):

                @decorator
                def work(): ...

    def test_a_failure_is_retried_at_least_once(self):
        job = self.locks.once("a", **AT_LEAST_ONCE)(lambda divisor: 1 // divisor)
        self.assertRaises(ZeroDivisionError, job, 0)
        self.assertEqual([job(1), job(1)], [1, "skipped: already_done"])

    def test_a_coroutine_that_would_run_after_the_release_is_no_success(self):
        decorate = self.locks.once("a", **AT_LEAST_ONCE)
        self.assertRaisesRegex(InvalidRequestError, "returned a coroutine", decorate(lambda: for_ever()))
        self.assertEqual(decorate(lambda: "ran")(), "ran")

    def test_after_a_failure_a_named_slot_raises_and_a_period_says_so(self):
        migrate = self.locks.once("a", slot="1")(lambda: 1 / 0)
        self.assertRaises(ZeroDivisionError, migrate)
        with self.assertRaises(JobFailedError) as caught:
            migrate()
        self.assertEqual((caught.exception.kind, caught.exception.name), ("job_failed", "a"))

        report = self.locks.once("b", **LONG_PERIOD)(lambda: 1 / 0)
        self.assertRaises(ZeroDivisionError, report)
        with recorded_warnings():
            skipped = report()
        self.assertEqual(skipped, "skipped: already_done (its run has failed)")
        self.assertEqual((skipped.reason, skipped.failed, skipped.last_run.failed), ("already_done", True, True))

    def test_a_due_job_waits_for_the_holder_by_default(self):
        for name, options in [("slot", {"slot": "1"}), ("period", {**LONG_PERIOD, "ttl": 600})]:
            with self.held_by_rival(name):
                waiter = self.threads.submit(self.locks.once(name, **options)(lambda: "ran"))
                self.wait_for_waiters(name, 1)
            self.assertEqual(waiter.result(), "ran")

    def test_a_named_slot_waits_for_its_run(self):
        def migrate():
            waiter = self.threads.submit(self.locks.once("a", slot="1")(self.fail))
            self.wait_for_waiters("a", 1)
            return [waiter]

        [waiter] = self.rival.once("a", slot="1").run(migrate)
        self.assertEqual(waiter.result().last_run.exit_code, 0)

    def test_only_a_timeout_that_is_given_is_sent_and_limits_the_time_for_an_answer(self):
        cases = [
            ({}, {}, True),
            ({"timeout": None}, {"no_timeout": True}, True),
            ({"timeout": math.inf}, {"no_timeout": True}, True),
            ({"timeout": 0}, {"timeout_seconds": 0}, False),
        ]
        for options, fields, keeps_waiting in cases:
            request = JobRequest("a", options)
            self.assertEqual({key: value for key, value in json.loads(request.first_line(0)).items() if "timeout" in key}, fields)
            request.pass_time(10**6)
            self.assertEqual(request.waiting, keeps_waiting)

    @in_loop
    async def test_an_async_function_runs_once_and_a_loss_cancels_it(self):
        @self.locks.once("a", **AT_LEAST_ONCE)
        async def job(run, is_lost):
            if is_lost:
                simulate_loss(self.locks, "a")
                await for_ever()
            await asyncio.sleep(0)
            run.check()
            return "ran"

        self.assertTrue(inspect.iscoroutinefunction(job))
        with self.assertRaises(LockLostError):
            await job(True)
        self.assertEqual([await job(False), await job(False)], ["ran", "skipped: already_done"])
