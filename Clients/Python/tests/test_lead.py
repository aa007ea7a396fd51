"""Leader election with `lead`, in threads and in tasks.

`lead` returns a campaign. Iterating over it waits for the lock, and yields a term: the lease of one time as the leader. A
standby is a campaign that still waits. However the loop's body ends, its term must be released, and not before.

`locks` and `rival` are two clients of one store; the child is the dlock process of `locks`. `stop_ticks` turns off polls
that would hide a missed wake-up. `at_step(n, action)` runs `action` at the nth point in the client where a signal handler
could run.
"""

import asyncio
import gc
import itertools
from contextlib import closing, suppress

from distributed_locks import DlockError, InvalidRequestError, LockLostError, LocksClosedError
from distributed_locks.testing import simulate_loss

from .support import WAIT, LocksTest, recorded_warnings, wait_until
from .test_asyncio import for_ever, in_loop
from .test_threads import at_step, interrupt


def first_token(campaign):
    for term in campaign:
        return term.token
    return None


def pause_garbage_collection(test):
    """Turns off the collector, which would hide a leak: it releases a term whose iterator only a reference cycle keeps."""
    gc.disable()
    test.addCleanup(gc.enable)


class LeadTests(LocksTest):
    def test_a_standby_leads_after_the_leader(self):
        self.stop_ticks()
        for term in self.rival.lead("a", label="10.0.0.3"):
            standby = self.threads.submit(first_token, self.locks.lead("a"))
            self.wait_for_waiters("a", 1)
            self.assertEqual(self.locks.status("a").holders[0].label, "10.0.0.3")
            token = term.token
            break
        self.assertGreater(standby.result(), token)
        self.assert_becomes_free("a")

    def test_an_exception_releases_although_its_traceback_and_the_campaign_are_kept(self):
        self.stop_ticks()
        campaign = self.locks.lead("a")

        def lead():
            for _term in campaign:
                raise KeyError

        error = self.threads.submit(lead).exception()
        self.assert_becomes_free("a")
        self.assertIsNotNone(error.__traceback__)

    def test_break_releases_a_term_that_follows_a_loss(self):
        pause_garbage_collection(self)
        with recorded_warnings():
            for number, _term in enumerate(self.locks.lead("a")):
                if number == 1:
                    break
                simulate_loss(self.locks, "a")
            else:
                self.fail("No term has followed the loss.")
        self.assertEqual(self.locks._child._connection.requests, {})
        self.assert_becomes_free("a")

    def test_an_iterator_in_a_variable_releases_when_it_is_closed(self):
        with closing(iter(self.locks.lead("a"))) as terms:
            next(terms)
            self.assert_held("a")
        self.assert_becomes_free("a")
        self.assertEqual(list(terms), [])

    def test_each_end_of_a_body_begins_a_new_term_and_only_a_loss_warns(self):
        tokens = []
        with recorded_warnings() as caught:
            for term in itertools.islice(self.locks.lead("a"), 4):
                tokens.append(term.token)
                if len(tokens) == 2:
                    simulate_loss(self.locks, "a")
                if len(tokens) == 3:
                    self.kill_child()
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual(len(tokens), 4)
        self.assertEqual(caught, [f"The leadership of 'a' was lost ({why}); campaigning again." for why in ("revoked", "dlock_ended")])

    def test_a_standby_survives_the_death_of_dlock_but_not_a_missing_one(self):
        self.patch("_candidate._RESTART_SECONDS", 0)
        with recorded_warnings() as caught:
            with self.rival.lock("a"):
                standby = self.threads.submit(first_token, self.locks.lead("a"))
                self.wait_for_waiters("a", 1)
                self.kill_child()
                wait_until(lambda: caught)
            self.assertIsNotNone(standby.result())
        self.assertEqual(caught, ["dlock has ended during the campaign for 'a'; campaigning again."])
        self.assertRaises(DlockError, first_token, self.open(self.folder / "missing").lead("a"))

    def test_stop_ends_a_standby_and_close_fails_one(self):
        self.stop_ticks()
        campaign = self.locks.lead("a")
        with self.rival.lock("a"):
            stopped = self.threads.submit(list, campaign)
            closed = self.threads.submit(list, self.locks.lead("a"))
            self.wait_for_waiters("a", 2)
            campaign.stop()
            self.assertEqual(stopped.result(), [])
            self.wait_for_waiters("a", 1)
            self.locks.close()
            self.assertRaises(LocksClosedError, closed.result)
        self.assertEqual(list(campaign), [])

    def test_a_stopped_leader_keeps_its_lock_until_its_body_has_ended(self):
        self.stop_ticks()
        campaign = self.locks.lead("a")
        term_count = 0
        for term in campaign:
            term_count += 1
            waiter = self.threads.submit(term.wait_lost)
            wait_until(lambda term=term: term._request.observers)
            campaign.stop()
            self.assertFalse(waiter.result())
            term.check()
            self.assert_held("a")
        self.assertEqual(term_count, 1)
        self.rival.try_acquire("a").release()

    def test_a_signal_handler_can_stop_at_any_step(self):
        self.patch("_threads.TICK_SECONDS", 0.01)
        lease = self.rival.acquire("standby")
        for name, step in itertools.product(["leader", "standby"], range(150)):
            campaign = self.locks.lead(name)
            with at_step(step, campaign.stop):
                for term in campaign:
                    self.assertFalse(term.wait_lost())
        lease.release()
        self.assert_becomes_free(["leader", "standby"])

    def test_an_interrupt_at_any_step_leaks_no_term(self):
        self.patch("_monitor.TICK_SECONDS", 0.01)
        self.locks.connect()
        for step in itertools.count():
            with at_step(step, interrupt) as reached, suppress(KeyboardInterrupt):
                for term in itertools.islice(self.locks.lead("a"), 2):
                    term.wait_lost(0)
            self.locks.acquire("a", timeout=WAIT).release()
            if not reached:
                break
        self.assertGreater(step, 50)  # The interrupts have really reached the client's code.

    def test_mistakes_are_refused_at_the_call(self):
        self.assertRaisesRegex(InvalidRequestError, "no option 'timeout'", self.locks.lead, "a", timeout=1)
        self.assertRaisesRegex(InvalidRequestError, r"\.run\(function\)", self.locks.lead("a"), print)
        with self.assertRaisesRegex(InvalidRequestError, r"\.run\(function\)"), self.locks.lead("a"):
            pass
        self.assertRaisesRegex(InvalidRequestError, '"ttl"', first_token, self.locks.lead("a", ttl=0))


class AsyncLeadTests(LocksTest):
    @in_loop
    async def test_break_releases_without_another_turn_of_the_loop(self):
        async for _term in self.locks.lead("a"):
            self.assert_held("a")
            break
        else:
            self.fail("The campaign had no term.")
        self.assert_becomes_free("a")

    @in_loop
    async def test_break_releases_a_term_that_follows_a_loss(self):
        pause_garbage_collection(self)
        with recorded_warnings() as caught:
            is_first_term = True
            async for _term in self.locks.lead("a"):
                if not is_first_term:
                    break
                is_first_term = False
                simulate_loss(self.locks, "a")
            else:
                self.fail("No term has followed the loss.")
        self.assertEqual(len(caught), 1)
        self.assertEqual(self.locks._child._connection.requests, {})
        self.assert_becomes_free("a")

    @in_loop
    async def test_a_cancellation_releases_the_term_and_ends_a_standby(self):
        async def lead():
            async for _term in self.locks.lead("a"):
                await for_ever()

        tasks = [asyncio.create_task(lead()) for _ in range(2)]
        await asyncio.to_thread(self.wait_for_waiters, "a", 1)
        for task in tasks:
            task.cancel()
        errors = await asyncio.gather(*tasks, return_exceptions=True)
        self.assert_becomes_free("a")
        self.assertEqual([type(error) for error in errors], [asyncio.CancelledError] * 2)

    @in_loop
    async def test_a_loss_cancels_only_a_block_on_the_term(self):
        loop = asyncio.get_running_loop()
        campaign = self.locks.lead("a")
        terms = []
        with recorded_warnings() as caught:
            async for term in campaign:
                terms.append(term)
                if len(terms) == 1:
                    loop.call_soon(simulate_loss, self.locks, "a")
                    self.assertTrue(await term.wait_lost_async())
                    await asyncio.sleep(0.01)
                elif len(terms) == 2:
                    loop.call_soon(simulate_loss, self.locks, "a")
                    with self.assertRaises(LockLostError):
                        async with term:
                            await for_ever()
                else:
                    loop.call_soon(campaign.stop)
                    self.assertFalse(await term.wait_lost_async())
        self.assertEqual((len(terms), len(caught)), (3, 2))

    @in_loop
    async def test_stop_from_another_thread_ends_a_standby(self):
        campaign = self.locks.lead("a")

        def stop():
            self.wait_for_waiters("a", 1)
            campaign.stop()

        lease = self.rival.acquire("a")
        self.threads.submit(stop)
        self.assertEqual([term async for term in campaign], [])
        lease.release()
