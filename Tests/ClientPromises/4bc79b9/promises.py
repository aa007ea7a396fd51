"""What the Python client of 4bc79b9 (0.6.0) adds to that of bfcbb10. Do not change it: see ../README.md."""

import asyncio
import inspect
import os
import subprocess
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta

import distributed_locks
from distributed_locks import (
    Campaign,
    InvalidRequestError,
    LastRun,
    Lease,
    LockBusyError,
    LockError,
    LockLostError,
    LockReleasedError,
    Locks,
    LocksClosedError,
    LockStatus,
    OnceScope,
    Participant,
    Run,
    RunNotRecordedError,
)
from distributed_locks.testing import simulate_loss

DLOCK = os.environ["DLOCK"]
STORE = os.environ["DLOCK_STORE"]
WAIT_SECONDS = 120
LONG_LEASE = 900
DAY = timedelta(days=1)


def dlock(*words):
    return subprocess.run([DLOCK, *words], check=True, stdout=subprocess.PIPE, timeout=WAIT_SECONDS).stdout


def wait_until(condition):
    end = time.monotonic() + WAIT_SECONDS
    while not condition():
        if time.monotonic() > end:
            raise AssertionError("the condition has not become true")
        time.sleep(0.05)


def an_hour_ago():
    """A day that begins then has no boundary near the test."""
    return datetime.now().astimezone().replace(microsecond=0) - timedelta(hours=1)


class NameTests(unittest.TestCase):
    def test_a_star_imports_all_names(self):
        classes = [Campaign, LastRun, LockStatus, OnceScope, Participant, Run, RunNotRecordedError]
        self.assertLessEqual({each.__name__ for each in classes}, set(distributed_locks.__all__))
        self.assertIn("simulate_loss", distributed_locks.testing.__all__)

    def test_errors_can_be_created(self):
        error = RunNotRecordedError("text")
        self.assertIsInstance(error, LockError)
        self.assertEqual((error.kind, str(error), error.name, error.names), ("not_recorded", "text", None, ()))

    def test_parameters_keep_their_names_and_defaults(self):
        inspect.signature(Locks.once).bind(None, name="job", slot="v1")
        for method in [Locks.lead, Locks.status, Locks.status_async]:
            inspect.signature(method).bind(None, name="job")
        for method in [Locks.connect, Locks.connect_async, Lease.wait_lost, Lease.wait_lost_async]:
            inspect.signature(method).bind(None)
            inspect.signature(method).bind(None, timeout=None)
        inspect.signature(simulate_loss).bind(locks=None, name="job")

    def test_a_status_can_be_created(self):
        last_run = LastRun(slot="v1", state="ended", began=None, ended=None, exit_code=0, host="a", pid=1, label="b")
        status = LockStatus(name="job", held=True, holders=(Participant(pid=1),), waiters=(), server=None, last_run=last_run)
        self.assertEqual((status.holders, status.server, status.last_run), ((Participant(pid=1),), None, last_run))

    def test_a_participant_has_all_fields(self):
        unknown = [
            *["host", "pid", "user", "label", "mode", "permits", "resource", "wanted_count", "wanted_resources", "owner"],
            *["token", "sequence", "held_since", "held_seconds", "waiting_since", "waiting_seconds", "remaining_seconds"],
            "guarded_by",
        ]
        for field in unknown:
            self.assertIsNone(getattr(Participant(), field), field)
        for field in ["goes_next", "paused", "hold"]:
            self.assertIs(getattr(Participant(), field), False, field)


class StoreCase(unittest.TestCase):
    def setUp(self):
        self.name = f"job-{uuid.uuid4().hex[:8]}"
        self.locks = self.client(STORE)
        self.rival = self.client(STORE)

    def client(self, url):
        locks = Locks(url, dlock=DLOCK)
        self.addCleanup(locks.close)
        return locks

    def wait_for_waiters(self, count):
        wait_until(lambda: len(self.rival.status(self.name).waiters) == count)

    def assert_becomes_free(self):
        self.rival.acquire(self.name, timeout=WAIT_SECONDS).release()


class JobTests(StoreCase):
    def test_a_slot_has_one_run(self):
        scope = self.locks.once(self.name, slot="v1", ttl=LONG_LEASE, hold_at_most=LONG_LEASE, label="report")
        self.assertIsInstance(scope, OnceScope)
        with scope as run:
            self.assertTrue(run)
            self.assertIsInstance(run, Run)
            self.assertIsInstance(run, Lease)
            self.assertEqual((run.period_start, run.period_end), (None, None))
            self.assertEqual(self.rival.status(self.name).last_run.state, "running")
            self.assertRaises(InvalidRequestError, run.release)
            run.check()
        with self.rival.once(self.name, slot="v1") as run:
            self.assertIsNone(run)

        last = self.rival.status(self.name).last_run
        self.assertIsInstance(last, LastRun)
        self.assertEqual((last.slot, last.state, last.exit_code), ("v1", "ended", 0))
        self.assertEqual((last.label, last.pid), ("report", os.getpid()))
        self.assertIsInstance(last.host, str)
        self.assertLessEqual(last.began, last.ended)
        self.assertIsInstance(last.began, datetime)

    def test_a_fixed_period_has_one_run(self):
        start = an_hour_ago()
        with self.locks.once(self.name, per=DAY.total_seconds(), start=start) as run:
            self.assertEqual((run.period_start, run.period_end), (start, start + DAY))
        with self.rival.once(self.name, per=DAY.total_seconds(), start=start) as run:
            self.assertIsNone(run)

    def test_a_period_of_the_calendar_has_the_offset_of_its_zone(self):
        with self.locks.once(self.name, each="month", zone="Asia/Tokyo") as run:
            for limit in [run.period_start, run.period_end]:
                self.assertEqual((limit.day, limit.hour, limit.utcoffset()), (1, 0, timedelta(hours=9)))

    def test_each_period_of_the_calendar_has_its_length(self):
        for each, length in {"hour": DAY / 24, "day": DAY, "week": 7 * DAY}.items():
            with self.locks.once(f"{self.name}-{each}", each=each) as run:
                self.assertEqual(run.period_end - run.period_start, length)

    def test_a_failure_uses_up_the_slot_at_most_once(self):
        with self.assertRaises(KeyError), self.locks.once(self.name, slot="v1", guarantee="at_most_once"):
            raise KeyError
        with self.rival.once(self.name, slot="v1") as run:
            self.assertIsNone(run)
        self.assertEqual(self.rival.status(self.name).last_run.exit_code, 1)

    def test_a_failure_is_retried_at_least_once(self):
        options = {"slot": "v1", "guarantee": "at_least_once", "timeout": WAIT_SECONDS}
        with self.assertRaises(KeyError), self.locks.once(self.name, **options):
            raise KeyError
        with self.rival.once(self.name, **options) as run:
            self.assertTrue(run)
        with self.locks.once(self.name, **options) as run:
            self.assertIsNone(run)

    def test_a_job_whose_lock_is_busy_is_skipped(self):
        with self.rival.lock(self.name, ttl=LONG_LEASE), self.locks.once(self.name, slot="v1") as run:
            self.assertIsNone(run)

    def test_work_that_is_not_marked_says_that_it_may_be_repeated(self):
        job = self.locks.once(self.name, slot="v1", guarantee="at_least_once")
        # It is a loss if the client hears of that before the block ends.
        with self.assertRaises((RunNotRecordedError, LockLostError)) as caught, job:
            dlock("release", "--force", self.name)
        self.assertEqual(caught.exception.name, self.name)


class LeaderTests(StoreCase):
    def first_token(self, campaign):
        for term in campaign:
            return term.token
        return None

    def test_a_standby_leads_after_the_leader(self):
        campaign = self.locks.lead(self.name, ttl=LONG_LEASE, label="server-1")
        self.assertIsInstance(campaign, Campaign)
        with ThreadPoolExecutor() as pool:
            for term in campaign:
                self.assertIsInstance(term, Lease)
                self.assertEqual(self.rival.status(self.name).holders[0].label, "server-1")
                standby = pool.submit(self.first_token, self.rival.lead(self.name))
                self.wait_for_waiters(1)
                break
            self.assertGreater(standby.result(), term.token)

    def test_a_loss_is_logged_and_followed_by_a_new_term(self):
        tokens = []
        with self.assertLogs("distributed_locks", "WARNING") as logs:
            for term in self.locks.lead(self.name):
                tokens.append(term.token)
                if len(tokens) == 2:
                    break
                simulate_loss(self.locks, self.name)
                self.assertIs(term.wait_lost(), True)
            wait_until(lambda: any(self.name in line for line in logs.output))
        self.assertLess(tokens[0], tokens[1])

    def test_a_stopped_leader_leads_until_its_body_ends(self):
        campaign = self.locks.lead(self.name, ttl=LONG_LEASE)
        for term in campaign:
            campaign.stop()
            self.assertIs(term.wait_lost(), False)
            self.assertIsNone(self.rival.try_acquire(self.name))
        self.assert_becomes_free()

    def test_a_stop_or_a_close_ends_the_loop_of_a_standby(self):
        campaign = self.locks.lead(self.name)
        with ThreadPoolExecutor() as pool, self.rival.lock(self.name, ttl=LONG_LEASE):
            stopped = pool.submit(self.first_token, campaign)
            closed = pool.submit(self.first_token, self.locks.lead(self.name))
            self.wait_for_waiters(2)
            campaign.stop()
            self.assertIsNone(stopped.result())
            self.locks.close()
            self.assertRaises(LocksClosedError, closed.result)

    def test_closing_an_iterator_releases_its_term(self):
        terms = iter(self.locks.lead(self.name, ttl=LONG_LEASE))
        term = next(terms)
        terms.close()
        self.assert_becomes_free()
        self.assertRaises(LockReleasedError, term.check)


class LockTests(StoreCase):
    def test_a_status_has_holders_and_waiters(self):
        self.assertIs(self.locks.status(self.name).held, False)
        with ThreadPoolExecutor() as pool:
            with self.locks.lock(self.name, ttl=LONG_LEASE, label="report") as lease:
                waiter = pool.submit(self.rival.acquire, self.name, shared=True)
                self.wait_for_waiters(1)
                status = self.locks.status(self.name)
            waiter.result().release()
        self.assertIsInstance(status, LockStatus)
        self.assertEqual((status.name, status.held, status.last_run), (self.name, True, None))
        [holder], [reader] = status.holders, status.waiters
        self.assertIsInstance(holder, Participant)
        self.assertEqual((holder.token, holder.label, holder.pid), (lease.token, "report", os.getpid()))
        self.assertEqual((holder.mode, reader.mode), ("exclusive", "shared"))
        self.assertIsInstance(holder.owner, str)
        self.assertIsInstance(reader.waiting_since, datetime)

    def test_connect_finds_a_wrong_url(self):
        self.assertIsNone(self.locks.connect())
        self.assertIsNone(self.rival.connect(timeout=WAIT_SECONDS))
        self.assertRaises(InvalidRequestError, self.client("nosuchstore://").connect)

    def test_a_decorated_function_holds_the_lock_in_each_call(self):
        @self.locks.lock(self.name, ttl=LONG_LEASE)
        def add(first, second):
            self.assertIsNone(self.rival.try_acquire(self.name))
            return first + second

        self.assertEqual((add(1, 2), add(3, second=4), add.__name__), (3, 7, "add"))
        self.assert_becomes_free()

    def test_a_simulated_loss_ends_the_wait_for_it(self):
        with self.assertRaises(LockLostError) as caught, self.locks.lock(self.name, ttl=LONG_LEASE) as lease:
            self.assertIs(lease.wait_lost(timeout=0.01), False)
            simulate_loss(self.locks, self.name)
            self.assertIs(lease.wait_lost(WAIT_SECONDS), True)
            self.assertIsNone(self.rival.try_acquire(self.name))
        self.assertEqual(caught.exception.reason, "revoked")
        self.assertRaises(InvalidRequestError, simulate_loss, self.locks, self.name)

    def test_an_error_has_the_names_of_its_request(self):
        names = (self.name, f"{self.name}-other")
        with self.rival.lock(self.name, ttl=LONG_LEASE), self.assertRaises(LockBusyError) as caught:
            self.locks.acquire(list(names), timeout=0)
        self.assertEqual((caught.exception.name, caught.exception.names), (self.name, names))


class AsyncioTests(StoreCase, unittest.IsolatedAsyncioTestCase):
    async def test_a_slot_has_one_run(self):
        await self.locks.connect_async(timeout=WAIT_SECONDS)
        async with self.locks.once(self.name, slot="v1") as run:
            self.assertIsInstance(run, Run)
            with self.assertRaises(InvalidRequestError):
                await run.release_async()
        async with self.rival.once(self.name, slot="v1") as run:
            self.assertIsNone(run)
        status = await self.locks.status_async(self.name)
        self.assertEqual(status.last_run.exit_code, 0)

    async def test_a_loss_cancels_the_block_of_a_term_and_a_stop_ends_the_loop(self):
        campaign = self.locks.lead(self.name)
        terms = 0
        async for term in campaign:
            terms += 1
            if terms == 1:
                with self.assertRaises(LockLostError):
                    async with term:
                        simulate_loss(self.locks, self.name)
                        await asyncio.sleep(LONG_LEASE)
            else:
                campaign.stop()
                self.assertIs(await term.wait_lost_async(), False)
        self.assertEqual(terms, 2)

    async def test_a_simulated_loss_ends_the_wait_for_it(self):
        lease = await self.locks.acquire_async(self.name)
        self.assertIs(await lease.wait_lost_async(timeout=0.01), False)
        simulate_loss(self.locks, self.name)
        self.assertIs(await lease.wait_lost_async(), True)
        with self.assertRaises(LockLostError):
            await lease.release_async()

    async def test_a_decorated_function_holds_the_lock(self):
        @self.locks.lock(self.name, ttl=LONG_LEASE)
        async def is_busy():
            return await self.rival.try_acquire_async(self.name) is None

        self.assertTrue(await is_busy())
        await asyncio.to_thread(self.assert_becomes_free)


if __name__ == "__main__":
    unittest.main()
