"""`once` as a decorator: the function runs only if its job is due.

`locks` and `rival` are two clients of one store.
"""

import asyncio
import inspect
import json
import pickle
import shlex
from datetime import timedelta
from unittest import mock

from distributed_locks import InvalidRequestError, LockLostError, PeriodRun, Skipped
from distributed_locks._request import Request
from distributed_locks.testing import simulate_loss

from .support import DLOCK, LocksTest, say_hello
from .test_asyncio import for_ever, in_loop

AT_LEAST_ONCE = {"slot": "1", "guarantee": "at_least_once"}


class JobDecoratorTests(LocksTest):
    def test_only_the_first_call_runs_and_the_others_say_why(self):
        calls = []

        @self.locks.once("a", slot="1")
        def send(number):
            self.assert_held("a")
            calls.append(number)
            return number

        with self.held_by_rival("a"):
            busy = send(1)
        self.assertEqual(send(2), 2)
        done = send(3)
        self.assertEqual(calls, [2])
        self.assertEqual((busy.reason, busy.last_run), ("busy", None))
        self.assertEqual((done.reason, done.last_run.exit_code), ("already_done", 0))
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
            self.assertRaisesRegex(InvalidRequestError, "takes a name, not a function", decorator, print)

    def test_a_failure_is_retried_at_least_once(self):
        job = self.locks.once("a", **AT_LEAST_ONCE)(lambda divisor: 1 // divisor)
        self.assertRaises(ZeroDivisionError, job, 0)
        self.assertEqual([job(1), job(1)], [1, "skipped: already_done"])

    def test_a_coroutine_that_would_run_after_the_release_is_no_success(self):
        decorate = self.locks.once("a", **AT_LEAST_ONCE)
        self.assertRaisesRegex(InvalidRequestError, "returned a coroutine", decorate(lambda: for_ever()))
        self.assertEqual(decorate(lambda: "ran")(), "ran")

    def test_at_least_once_waits_for_a_holder_that_ends_without_success(self):
        job = self.locks.once("a", **AT_LEAST_ONCE, ttl=600)(lambda: "ran")
        with self.held_by_rival("a"):
            retry = self.threads.submit(job)
            self.wait_for_waiters("a", 1)
        self.assertEqual(retry.result(), "ran")

    def test_at_least_once_skips_the_job_if_its_holder_lives(self):
        self.patch("_operations._LEASE_MARGIN_SECONDS", 0)
        job = self.locks.once("a", **AT_LEAST_ONCE, ttl=1)(self.fail)
        with self.held_by_rival("a"):
            self.assertEqual(job().reason, "busy")

    def sent_timeout(self, locks, **options):
        with mock.patch.object(Request, "first_line", autospec=True, side_effect=Request.first_line) as first_line:
            locks.once("a", **options)(lambda: None)()
        request, clock = first_line.call_args.args
        return json.loads(request.first_line(clock))["timeout_seconds"]

    def test_only_at_least_once_waits_by_default_and_for_a_lease_and_a_margin(self):
        self.assertEqual(self.sent_timeout(self.locks, slot="1"), 0)
        self.assertEqual(self.sent_timeout(self.locks, **AT_LEAST_ONCE), 35)
        self.assertEqual(self.sent_timeout(self.locks, **AT_LEAST_ONCE, ttl=timedelta(minutes=1)), 65)
        self.assertEqual(self.sent_timeout(self.locks, **AT_LEAST_ONCE, timeout=0), 0)

    def test_a_session_timeout_replaces_the_lease(self):
        hello = say_hello(session_seconds=40)
        locks = self.open(self.script("fake-hello", f'{hello}; exec {shlex.quote(DLOCK)} "$@"'))
        # The first request is made before dlock has started.
        for _ in range(2):
            self.assertEqual(self.sent_timeout(locks, **AT_LEAST_ONCE, ttl=6), 45)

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
