"""A leader's function, with `Campaign.run` and `run_async`; and what tells any leader to end its work.

`locks` and `rival` are two clients of one store. `stop_ticks` turns off polls that would hide a missed wake-up.
"""

import asyncio
import sys
import unittest
from contextlib import suppress
from unittest import mock

from distributed_locks import InvalidRequestError, LockLostError, LocksClosedError
from distributed_locks._operations import EXIT_SECONDS, TermRequest
from distributed_locks._pauses import RestartPauses, TermPauses
from distributed_locks._threads import _Line
from distributed_locks.testing import simulate_loss

from .support import WAIT, LocksTest, lead_once, log_handler, recorded_warnings, wait_until
from .test_asyncio import for_ever, in_loop
from .test_lead import pause_garbage_collection


class RunTests(LocksTest):
    def test_the_campaign_survives_losses_and_ends_on_stop(self):
        campaign = self.locks.lead("a")
        tokens = []

        def lead(term):
            tokens.append(term.token)
            if len(tokens) == 4:
                campaign.stop()
                self.assertTrue(term.wait_lost(WAIT))
                self.assert_held("a")
                return
            simulate_loss(self.locks, "a")
            if len(tokens) == 1:
                term.check()
            if len(tokens) == 2:
                raise KeyError("The cleanup has failed.")

        records = []
        with log_handler(records.append):
            campaign.run(lead)
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual([record.exc_info and record.exc_info[0] for record in records], [None, None, KeyError, None])
        self.rival.try_acquire("a").release()

    def test_an_error_without_a_loss_releases_the_term_and_ends_the_campaign(self):
        pause_garbage_collection(self)

        def lose_another_lock(term):
            with self.locks.lock("b"):
                simulate_loss(self.locks, "b")

        def interrupt(term):
            raise KeyboardInterrupt

        for function, expected in [(lose_another_lock, LockLostError), (interrupt, KeyboardInterrupt)]:
            error = self.threads.submit(self.locks.lead("a").run, function).exception()
            self.assertIsInstance(error, expected)
            self.assert_becomes_free("a")

    def test_a_leader_that_overruns_a_loss_or_a_stop_gets_a_warning(self):
        self.patch("_operations._OVERRUN_SECONDS", 0.1)
        self.patch("_monitor.TICK_SECONDS", 0.01)
        campaign = self.locks.lead("a")
        endings = [(lambda: self.revoke("a"), "has lost the leadership"), (campaign.stop, "was stopped")]

        def lead(term):
            term.check()
            end, cause = endings.pop(0)
            end()
            wait_until(lambda: any("still runs" in warning and cause in warning for warning in caught))

        with recorded_warnings() as caught:
            campaign.run(lead)
        self.assertEqual(["still runs" in warning for warning in caught], [False, True, True])

    def test_a_function_that_cannot_lead_is_refused_in_a_standby(self):
        def generator(term):
            yield

        async def coroutine(term):
            pass

        campaign = self.locks.lead("a")
        mistakes = [
            (lambda: None, "must take one argument"),
            (generator, "is a generator"),
            (coroutine, "run_async"),
            (coroutine(None), "without calling it"),
        ]
        with self.rival.acquire("a"):
            for function, message in mistakes:
                self.assertRaisesRegex(InvalidRequestError, message, campaign.run, function)
        self.assertRaisesRegex(InvalidRequestError, "run_async", campaign.run, lambda term: coroutine(term))
        with recorded_warnings():
            self.assertRaisesRegex(InvalidRequestError, "async function", asyncio.run, campaign.run_async(lambda term: None))
        self.assert_becomes_free("a")


class AsyncRunTests(LocksTest):
    @in_loop
    async def test_a_loss_and_a_stop_cancel_the_function_and_the_release_follows_its_cleanup(self):
        self.stop_ticks()
        campaign = self.locks.lead("a")
        endings = [lambda: simulate_loss(self.locks, "a"), campaign.stop]
        cleanups = []

        async def lead(term):
            self.threads.submit(endings.pop(0))
            try:
                await for_ever()
            finally:
                await asyncio.sleep(0.01)
                cleanups.append(self.rival.status("a").holders[0].token == term.token)

        with recorded_warnings() as caught:
            await campaign.run_async(lead)
        await asyncio.sleep(0)  # No cancellation is left over.
        self.assertEqual((cleanups, len(caught)), ([True, True], 1))
        self.rival.try_acquire("a").release()

    @in_loop
    async def test_a_function_that_waits_for_the_loss_is_not_cancelled(self):
        campaign = self.locks.lead("a")
        endings = [lambda: simulate_loss(self.locks, "a"), campaign.stop]
        results = []

        async def lead(term):
            asyncio.get_running_loop().call_soon(endings.pop(0))
            is_lost = await term.wait_lost_async()
            await asyncio.sleep(0.01)
            results.append(is_lost)

        with recorded_warnings():
            await campaign.run_async(lead)
        self.assertEqual(results, [True, False])

    @in_loop
    async def test_a_function_that_goes_on_after_its_wait_is_cancelled_later(self):
        async def wait_for_tasks(term):
            asyncio.get_running_loop().call_soon(campaign.stop)
            await term.wait_lost_async()
            await for_ever()

        async def ignore_result(term):
            asyncio.get_running_loop().call_soon(campaign.stop)
            while True:
                await term.wait_lost_async(WAIT)

        self.patch("_canceller._GRACE_SECONDS", 0.01)
        for function in (wait_for_tasks, ignore_result):
            campaign = self.locks.lead("a")
            with recorded_warnings() as caught:
                await campaign.run_async(function)
            [warning] = caught
            self.assertIn("is cancelled, since it still runs", warning)

    @in_loop
    async def test_an_earlier_wait_and_a_wait_in_another_task_do_not_prevent_the_cancellation(self):
        campaign = self.locks.lead("a")

        async def lead(term):
            self.assertFalse(await term.wait_lost_async(0.001))
            asyncio.get_running_loop().call_later(0.01, campaign.stop)
            await asyncio.gather(term.wait_lost_async(), for_ever())

        await campaign.run_async(lead)
        self.rival.try_acquire("a").release()

    @in_loop
    async def test_the_function_cannot_swallow_a_cancellation_of_the_campaign(self):
        async def swallow(term):
            task.cancel()
            with suppress(asyncio.CancelledError):
                await for_ever()

        async def clean_up_after_a_loss(term):
            simulate_loss(self.locks, "a")
            try:
                await for_ever()
            finally:
                task.cancel()
                await for_ever()

        for function in (swallow, clean_up_after_a_loss):
            task = asyncio.create_task(self.locks.lead("a").run_async(function))
            await asyncio.wait([task])
            self.assertTrue(task.cancelled())
            self.assert_becomes_free("a")

    @in_loop
    async def test_a_cleanup_that_fails_during_a_cancellation_is_logged(self):
        async def lead(term):
            task.cancel()
            try:
                await for_ever()
            finally:
                raise KeyError

        records = []
        with log_handler(records.append):
            task = asyncio.create_task(self.locks.lead("a").run_async(lead))
            await asyncio.wait([task])
        self.assertTrue(task.cancelled())
        self.assertEqual([record.exc_info[0] for record in records], [KeyError])
        self.assert_becomes_free("a")

    @in_loop
    async def test_mistakes_that_would_block_or_end_the_campaign_in_silence_are_reported(self):
        async def leak_cancellation(term):
            raise asyncio.CancelledError

        stopped = self.locks.lead("a")
        stopped.stop()
        with recorded_warnings() as caught:
            with self.assertRaisesRegex(InvalidRequestError, "would block the event loop"):
                await self.locks.lead("a").run_async(lambda term: term.wait_lost())
            with self.assertRaises(asyncio.CancelledError):
                await self.locks.lead("a").run_async(leak_cancellation)
            self.assertRaisesRegex(InvalidRequestError, "would block the event loop", stopped.run, print)
        self.assertEqual(len(caught), 2)
        self.assertIn("has raised CancelledError", caught[1])

    @in_loop
    async def test_a_close_cancels_the_function(self):
        async def lead(term):
            self.locks.close()
            await for_ever()

        with self.assertRaises(LocksClosedError):
            await self.locks.lead("a").run_async(lead)
        self.assert_becomes_free("a")

    @in_loop
    async def test_another_cancellation_passes_and_releases_the_term(self):
        pause_garbage_collection(self)
        leading = asyncio.Event()

        async def lead(term):
            leading.set()
            await for_ever()

        task = asyncio.create_task(self.locks.lead("a").run_async(lead))
        await leading.wait()
        task.cancel()
        await asyncio.wait([task])
        self.assertTrue(task.cancelled())
        self.assert_becomes_free("a")

    @in_loop
    async def test_an_error_is_logged_although_nobody_has_awaited_the_task(self):
        async def lead(term):
            raise KeyError

        records = []
        with log_handler(records.append):
            task = asyncio.create_task(self.locks.lead("a").run_async(lead))
            await asyncio.wait([task])
        self.assertEqual([record.exc_info[1] for record in records], [task.exception()])
        self.rival.try_acquire("a").release()


class StopTests(LocksTest):
    def test_a_stop_and_a_close_end_the_waits_of_a_term(self):
        self.stop_ticks()
        campaign = self.locks.lead("a")

        def lead(term, end):
            waiters = [self.threads.submit(term.wait_lost, timeout) for timeout in (None, 10 * WAIT)]
            waiters += [self.threads.submit(asyncio.run, term.wait_lost_async(timeout)) for timeout in (None, 10 * WAIT)]
            wait_until(lambda: len(term._request.observers) == 4)
            end()
            self.assertEqual([waiter.result() for waiter in waiters], [False, True, False, True])
            self.assertFalse(term.wait_lost(0))
            self.assert_held("a")

        lead_once(campaign, lambda term: lead(term, campaign.stop))
        lead_once(self.locks.lead("a"), lambda term: lead(term, self.locks.close))

    def test_a_close_in_a_signal_handler_that_has_interrupted_the_client_ends_the_wait(self):
        self.stop_ticks()

        def lead(term):
            with self.locks._child._connection.mutex:
                self.locks.close()
            return term.wait_lost()

        self.assertFalse(lead_once(self.locks.lead("a"), lead))

    def test_a_stop_in_a_signal_handler_just_before_the_sleep_is_not_missed(self):
        self.stop_ticks()
        campaign = self.locks.lead("a")
        prepare_sleep = _Line.prepare_sleep

        def stop_and_prepare(*arguments):
            campaign.stop()
            return prepare_sleep(*arguments)

        def lead(term):
            with mock.patch.object(_Line, "prepare_sleep", stop_and_prepare):
                return term.wait_lost()

        self.assertFalse(lead_once(campaign, lead))

    def test_a_signal_handler_wakes_an_idle_event_loop(self):
        """The loop has no timer, and a folder needs no renewal. So only the handler can wake it."""
        words = self.run_program("""
            import asyncio, selectors

            class SignallingSelector(selectors.DefaultSelector):
                def select(self, timeout=None):
                    if timeout is None and is_waiting():
                        os.kill(os.getpid(), signal.SIGTERM)
                    return super().select(timeout)

            async def lead(term):
                await term.wait_lost_async()

            def is_waiting():
                requests = locks._child._connection.requests.copy().values()
                return any(request.observers or (request.waiting and rival_lease) for request in requests)

            locks.connect()
            rival = Locks(STORE, dlock=DLOCK)
            for is_standby, end in [(False, "stop"), (True, "stop"), (False, "close")]:
                rival_lease = rival.acquire("a") if is_standby else None
                campaign = locks.lead("a")
                signal.signal(signal.SIGTERM, lambda *_: campaign.stop() if end == "stop" else locks.close())
                loop = asyncio.SelectorEventLoop(SignallingSelector())
                print(outcome(loop.run_until_complete, campaign.run_async(lead)))
                loop.close()
                if rival_lease:
                    rival_lease.release()
        """)
        self.assertEqual(words, ["ok", "ok", "closed"])


class PauseTests(unittest.TestCase):
    def test_the_pause_begins_at_the_third_short_term_and_doubles_up_to_a_minute(self):
        pauses = TermPauses()
        self.assertEqual([pauses.after_term(0.001) for _ in range(10)], [0, 0, 1, 2, 4, 8, 16, 32, 60, 60])

    def test_a_longer_term_resets_the_pause(self):
        pauses = TermPauses()
        lengths = [0, 0, 0, 0, 1, 0, 0, 0]
        self.assertEqual([pauses.after_term(length) for length in lengths], [0, 0, 1, 2, 0, 0, 0, 1])

    def test_the_time_between_failing_campaigns_doubles_until_one_lasts_a_minute(self):
        pauses = RestartPauses()
        lengths = [0, 0.5, 5, 0, 0, 0, 0, 0, 60, 0]
        self.assertEqual([pauses.after_failure(length) for length in lengths], [1, 1.5, 0, 8, 16, 32, 60, 60, 0, 2])


class ShortTermTests(LocksTest):
    def setUp(self):
        super().setUp()
        # Each term then counts as short, and only a stop can end a pause.
        self.patch("_pauses.SHORT_TERM_SECONDS", 10 * WAIT)
        self.patch("_campaign.SHORT_TERM_SECONDS", 10 * WAIT)
        self.patch("_pauses._FIRST_PAUSE_SECONDS", 10 * WAIT)
        self.patch("_pauses._LONGEST_PAUSE_SECONDS", 10 * WAIT)

    def count_terms(self, run, end):
        """`run` campaigns, and calls its argument in each term. `end` is called once the campaign pauses."""
        terms = []
        with mock.patch.object(TermPauses, "after_term", autospec=True, side_effect=TermPauses.after_term) as after_term:
            candidate = self.threads.submit(run, lambda term: terms.append(term.check()))
            wait_until(lambda: after_term.call_count == 3)
        self.rival.try_acquire("a").release()
        end()
        error = candidate.exception()
        return len(terms), type(error)

    def test_terms_that_end_at_once_get_a_pause_that_a_stop_or_a_close_ends(self):
        campaign = self.locks.lead("a")
        self.assertEqual(self.count_terms(campaign.run, campaign.stop), (3, type(None)))

        def run_async(record):
            async def lead(term):
                record(term)

            asyncio.run(self.locks.lead("a").run_async(lead))

        self.assertEqual(self.count_terms(run_async, self.locks.close), (3, LocksClosedError))

    def test_lost_terms_get_no_pause(self):
        campaign = self.locks.lead("a")
        endings = [lambda: simulate_loss(self.locks, "a")] * 5 + [campaign.stop]
        with recorded_warnings() as caught:
            campaign.run(lambda term: endings.pop(0)())
        self.assertEqual(len(caught), 5)

    def test_a_function_that_returns_at_once_without_a_look_is_an_error_that_no_restart_catches(self):
        async def start_timer(term):
            pass

        campaign = self.locks.lead("a", restart="always")
        self.assertRaisesRegex(InvalidRequestError, "returned at once.*wait_lost", campaign.run, lambda term: term.token)
        with recorded_warnings():
            self.assertRaisesRegex(InvalidRequestError, "returned at once", asyncio.run, campaign.run_async(start_timer))
        self.rival.try_acquire("a").release()

    def test_a_function_that_returns_later_leads_again(self):
        self.patch("_campaign.SHORT_TERM_SECONDS", 0)
        campaign = self.locks.lead("a")
        steps = [int, campaign.stop]
        campaign.run(lambda term: steps.pop(0)())
        self.assertEqual(steps, [])


class RestartTests(LocksTest):
    def test_a_leader_that_fails_is_logged_and_leads_again(self):
        async def lead_async(term):
            lead(term)

        def lead(term):
            tokens.append(term.token)
            if len(tokens) == 3:
                campaign.stop()
            raise KeyError(len(tokens))

        self.patch("_pauses._FIRST_PAUSE_SECONDS", 0)
        for run in (lambda campaign: campaign.run(lead), lambda campaign: asyncio.run(campaign.run_async(lead_async))):
            campaign = self.locks.lead("a", restart="always")
            tokens, records = [], []
            with log_handler(records.append):
                self.assertRaisesRegex(KeyError, "3", run, campaign)  # After a stop, nothing would repeat the work.
            self.assertEqual(len(set(tokens)), 3)
            failures = [(record.msg, *record.exc_info[1].args) for record in records[:2]]
            self.assertEqual(failures, [("The leader of 'a' has failed; campaigning again at once.", number) for number in (1, 2)])

    def test_the_term_is_free_during_the_pause_which_a_stop_ends(self):
        self.patch("_pauses._FIRST_PAUSE_SECONDS", 10 * WAIT)
        self.patch("_pauses._LONGEST_PAUSE_SECONDS", 10 * WAIT)
        campaign = self.locks.lead("a", restart="always")
        with recorded_warnings() as caught:
            candidate = self.threads.submit(campaign.run, lambda term: 1 / 0)
            wait_until(lambda: caught)
            self.rival.try_acquire("a").release()
            campaign.stop()
            candidate.result()
        [message] = caught
        self.assertRegex(message, r"campaigning again in \d+ s")

    def test_an_exit_and_a_wrong_word_are_not_restarted(self):
        self.assertRaises(SystemExit, self.locks.lead("a", restart="always").run, sys.exit)
        self.assertRaisesRegex(InvalidRequestError, "'on_loss' or 'always'", self.locks.lead, "a", restart=True)


class IgnoredLossTests(LocksTest):
    """Each leader goes on after the end of its term, until the process exits or the client has warned of the overrun."""

    def finish_leader(self, steps):
        return self.finish_program(f"""
            import logging
            from distributed_locks import _monitor, _operations, testing
            _operations.EXIT_SECONDS, _operations._OVERRUN_SECONDS, _monitor.TICK_SECONDS = 0, 0.1, 0.01
            warned = threading.Event()
            logging.getLogger("distributed_locks").addFilter(lambda record: "still runs" in record.msg and warned.set())

            def revoke():
                subprocess.run([DLOCK, "release", "--force", "--store", STORE, "a"], check=True, capture_output=True)

            def lead(term):
                {steps}
                warned.wait()
                campaign.stop()

            campaign = locks.lead("a")
            campaign.run(lead)
        """)

    def test_a_leader_that_never_looks_ends_its_process(self):
        result = self.finish_leader("revoke()")
        self.assertEqual(result.returncode, 80)
        self.assertIn("the leader of 'a' has lost its term", result.stderr)

    def test_a_look_a_stop_and_a_simulated_loss_never_do(self):
        for steps in ("term.check(); revoke()", "term.wait_lost(0); revoke()", "campaign.stop()", "testing.simulate_loss(locks, 'a')"):
            result = self.finish_leader(steps)
            self.assertEqual(result.returncode, 0, (steps, result.stderr))

    def test_only_a_synchronous_leader_is_given_five_seconds_from_its_loss(self):
        self.patch("_operations.EXIT_SECONDS", EXIT_SECONDS)
        for is_synchronous in (True, False):
            request = TermRequest("a", {})
            request.is_synchronous = is_synchronous
            request.apply({"event": "held"})
            self.assertFalse(request.is_ignored_after(100))
            with mock.patch("distributed_locks._request.log_later"):
                request.expire()
            self.assertEqual([request.is_ignored_after(seconds) for seconds in (1, 4.5, 0.5)], [False, False, is_synchronous])
