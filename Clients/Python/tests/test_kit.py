"""The test kit, `testing.isolated`. `locks` has a real store, which `rival` shares, and which the kit must leave alone."""

import asyncio
import pickle
import threading
from datetime import date, datetime, timezone

from distributed_locks import InvalidRequestError, LockLostError, Locks, LocksClosedError, LockTimeoutError
from distributed_locks.testing import isolated

from .support import DLOCK, WAIT, LocksTest, exists, lead_once, recorded_warnings, wait_until
from .test_asyncio import for_ever, in_loop

BEFORE_MIDNIGHT = datetime(2030, 1, 7, 23, 59, 50, tzinfo=timezone.utc)


class KitTests(LocksTest):
    def test_a_job_that_was_decorated_earlier_gets_an_empty_store_and_its_date(self):
        @self.locks.once("a", each="day")
        def bill(run):
            return run.period_start.date()

        for _ in range(2):
            with isolated(self.locks, now=BEFORE_MIDNIGHT) as store:
                self.assertEqual([bill(), bill()], [date(2030, 1, 7), "skipped: already_done"])
                store.advance(days=1)
                self.assertEqual(bill(), date(2030, 1, 8))
            self.assertFalse(exists(self.child()))
        self.assertIsNone(self.locks.status("a").last_run)

    def test_the_clock_ends_no_lease(self):
        with isolated(self.locks) as store, self.locks.lock("a") as lease:
            store.advance(weeks=1)
            lease.check()
            self.assertIsNone(self.locks.try_acquire("a"))

    def test_a_busy_lock_fails_each_wait_at_once(self):
        with isolated(self.locks) as store:
            store.busy("a")
            self.assertRaises(LockTimeoutError, self.locks.acquire, "a")
            self.assertRaises(LockTimeoutError, self.locks.acquire, "a", timeout=10 * WAIT)
            self.assertIsNone(self.locks.try_acquire("a"))
            self.assertEqual(self.locks.once("a", each="day").run(self.fail).reason, "busy")
            standby = self.threads.submit(lead_once, self.locks.lead("a"))
            wait_until(lambda: self.locks.status("a").waiters)
            store.free("a")
            self.assertIsNotNone(standby.result())

    @in_loop
    async def test_a_loss_has_arrived_when_the_call_returns(self):
        with isolated(self.locks) as store, recorded_warnings(), self.assertRaises(LockLostError) as caught:
            self.assertRaises(InvalidRequestError, store.lose, "a")
            async with self.locks.lock("a") as lease:
                store.lose("a")
                self.assertRaises(LockLostError, lease.check)
                await for_ever()
        self.assertEqual(caught.exception.reason, "revoked")

    def test_a_loss_does_not_end_the_process_of_a_leader_that_never_looks(self):
        words = self.run_program("""
            from distributed_locks import _monitor, _operations, testing
            _operations.EXIT_SECONDS, _monitor.TICK_SECONDS = 0, 0.01
            def lead(term):
                store.lose("a")
                while not term._request._seconds_since_loss:
                    time.sleep(0.01)
                campaign.stop()
            with testing.isolated(locks) as store:
                campaign = locks.lead("a")
                campaign.run(lead)
            print("survived")
        """)
        self.assertEqual(words, ["survived"])

    def test_the_real_store_comes_back_with_its_leases_even_after_a_close(self):
        with self.locks.lock("a") as lease:
            with isolated(self.locks) as store:
                self.locks.acquire("a").release()
                self.locks.close()
            lease.check()
            with self.locks.lock("b"):
                self.assert_held("b")
        self.assertRaisesRegex(InvalidRequestError, "not in use", store.advance, days=1)

    def test_a_campaign_of_the_test_never_reaches_the_real_store(self):
        def lead(term):
            leads.set()
            term.wait_lost()
            test_is_over.wait(WAIT)

        leads, test_is_over = threading.Event(), threading.Event()
        with isolated(self.locks):
            candidate = self.threads.submit(self.locks.lead("a").run, lead)
            leads.wait(WAIT)
        test_is_over.set()
        self.assertRaises(LocksClosedError, candidate.result, WAIT)

    def test_nor_does_one_whose_thread_starts_after_the_test(self):
        with isolated(self.locks):
            campaign = self.locks.lead("a")
        self.assertRaises(LocksClosedError, campaign.run, self.fail)

    def test_events_can_be_awaited_and_no_store_needs_a_name(self):
        events = []
        locks = Locks("nonsense://", dlock=DLOCK, on_event=events.append)
        with isolated(locks) as store:
            asyncio.run(locks.acquire_async("a")).release()
            store.flush_events()
            self.assertEqual([event.outcome for event in events], ["acquired", "released"])

    def test_a_copy_and_a_fork_are_refused(self):
        with isolated(self.locks):
            self.assertRaisesRegex(InvalidRequestError, "only in one process", pickle.dumps, self.locks)
        words = self.run_program("""
            from distributed_locks import testing
            with testing.isolated(locks):
                if os.fork() == 0:
                    print(outcome(locks.acquire, "a"), flush=True)
                    os._exit(0)
                os.wait()
        """)
        self.assertEqual(words, ["invalid"])

    def test_a_date_without_a_zone_is_refused(self):
        with self.assertRaisesRegex(InvalidRequestError, "time zone"), isolated(self.locks, now=BEFORE_MIDNIGHT.replace(tzinfo=None)):
            pass
        self.assertFalse(self.locks._program.is_simulation)
