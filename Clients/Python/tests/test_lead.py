"""Leader election with `lead`: the order of the candidates, and the ends of their terms.

A term is the lease of one time as the leader. A standby is a campaign that still waits. However the leader's function ends,
its term must be released, and not before.

`locks` and `rival` are two clients of one store; the child is the dlock process of `locks`. `stop_ticks` turns off polls
that would hide a missed wake-up. `at_step(n, action)` runs `action` at the nth point in the client where a signal handler
could run.
"""

import asyncio
import gc
import itertools
from contextlib import suppress

from distributed_locks import DlockError, InvalidRequestError, LocksClosedError
from distributed_locks.testing import simulate_loss

from .support import WAIT, LocksTest, lead_once, recorded_warnings, wait_until
from .test_asyncio import for_ever, in_loop
from .test_threads import at_step, interrupt


def pause_garbage_collection(test):
    """Turns off the collector, which could hide a leak by releasing a term that only a reference cycle keeps."""
    gc.disable()
    test.addCleanup(gc.enable)


class LeadTests(LocksTest):
    def test_a_standby_leads_after_the_leader(self):
        def lead(term):
            standby = self.threads.submit(lead_once, self.locks.lead("a"))
            self.wait_for_waiters("a", 1)
            self.assertEqual(self.locks.status("a").holders[0].label, "10.0.0.3")
            return standby, term.token

        self.stop_ticks()
        standby, token = lead_once(self.rival.lead("a", label="10.0.0.3"), lead)
        self.assertGreater(standby.result(), token)
        self.assert_becomes_free("a")

    def test_each_return_begins_a_new_term_and_only_a_loss_warns(self):
        def lead(term):
            tokens.append(term.token)
            term.check()
            steps.pop(0)()

        campaign = self.locks.lead("a")
        steps = [int, lambda: simulate_loss(self.locks, "a"), self.kill_child, campaign.stop]
        tokens = []
        with recorded_warnings() as caught:
            campaign.run(lead)
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual(len(tokens), 4)
        self.assertEqual(caught, [f"The leadership of 'a' was lost ({why})." for why in ("revoked", "dlock_ended")])
        self.assertEqual(self.locks._child._connection.requests, {})

    def test_a_standby_survives_the_death_of_dlock_but_not_a_missing_one(self):
        self.patch("_candidate._RESTART_SECONDS", 0)
        with recorded_warnings() as caught:
            with self.rival.lock("a"):
                standby = self.threads.submit(lead_once, self.locks.lead("a"))
                self.wait_for_waiters("a", 1)
                self.kill_child()
                wait_until(lambda: caught)
            self.assertIsNotNone(standby.result())
        self.assertEqual(caught, ["dlock has ended during the campaign for 'a'; campaigning again."])
        self.assertRaises(DlockError, lead_once, self.open(self.folder / "missing").lead("a", restart="always"))

    def test_stop_ends_a_standby_and_close_fails_one(self):
        self.stop_ticks()
        campaign = self.locks.lead("a")
        with self.rival.lock("a"):
            stopped = self.threads.submit(campaign.run, self.fail)
            closed = self.threads.submit(self.locks.lead("a").run, self.fail)
            self.wait_for_waiters("a", 2)
            campaign.stop()
            stopped.result()
            self.wait_for_waiters("a", 1)
            self.locks.close()
            self.assertRaises(LocksClosedError, closed.result)
        campaign.run(self.fail)

    def test_a_stopped_leader_keeps_its_lock_until_its_function_has_ended(self):
        def lead(term):
            waiter = self.threads.submit(term.wait_lost)
            wait_until(lambda: term._request.observers)
            campaign.stop()
            self.assertFalse(waiter.result())
            term.check()
            self.assert_held("a")

        self.stop_ticks()
        campaign = self.locks.lead("a")
        lead_once(campaign, lead)
        self.rival.try_acquire("a").release()

    def test_a_signal_handler_can_stop_at_any_step(self):
        self.patch("_threads.TICK_SECONDS", 0.01)
        lease = self.rival.acquire("standby")
        for name, step in itertools.product(["leader", "standby"], range(150)):
            campaign = self.locks.lead(name)
            with at_step(step, campaign.stop):
                campaign.run(lambda term: self.assertFalse(term.wait_lost()))
        lease.release()
        self.assert_becomes_free(["leader", "standby"])

    def test_an_interrupt_at_any_step_leaks_no_term(self):
        def lead(term):
            term.wait_lost(0)
            steps.pop(0)()

        self.patch("_monitor.TICK_SECONDS", 0.01)
        self.locks.connect()
        for step in itertools.count():
            campaign = self.locks.lead("a")
            steps = [int, campaign.stop]
            with at_step(step, interrupt) as reached, suppress(KeyboardInterrupt):
                campaign.run(lead)
            self.locks.acquire("a", timeout=WAIT).release()
            if not reached:
                break
        self.assertGreater(step, 50)  # The interrupts have really reached the client's code.

    @in_loop
    async def test_other_forms_are_refused_with_the_right_one(self):
        campaign = self.locks.lead("a")
        right_form = r"\.run\(function\)"
        self.assertRaisesRegex(InvalidRequestError, right_form, campaign, print)
        self.assertRaisesRegex(InvalidRequestError, right_form, list, campaign)
        with self.assertRaisesRegex(InvalidRequestError, right_form), campaign:
            pass
        with self.assertRaisesRegex(InvalidRequestError, right_form):
            async for _term in campaign:
                pass

    def test_wrong_options_are_refused(self):
        self.assertRaisesRegex(InvalidRequestError, "no option 'timeout'", self.locks.lead, "a", timeout=1)
        self.assertRaisesRegex(InvalidRequestError, '"ttl"', lead_once, self.locks.lead("a", ttl=0))


class AsyncLeadTests(LocksTest):
    @in_loop
    async def test_a_cancellation_releases_the_term_and_ends_a_standby(self):
        tasks = [asyncio.create_task(self.locks.lead("a").run_async(lambda term: for_ever())) for _ in range(2)]
        await asyncio.to_thread(self.wait_for_waiters, "a", 1)
        for task in tasks:
            task.cancel()
        errors = await asyncio.gather(*tasks, return_exceptions=True)
        self.assert_becomes_free("a")
        self.assertEqual([type(error) for error in errors], [asyncio.CancelledError] * 2)

    @in_loop
    async def test_stop_from_another_thread_ends_a_standby(self):
        campaign = self.locks.lead("a")

        def stop():
            self.wait_for_waiters("a", 1)
            campaign.stop()

        lease = self.rival.acquire("a")
        self.threads.submit(stop)
        await campaign.run_async(self.fail)
        lease.release()
