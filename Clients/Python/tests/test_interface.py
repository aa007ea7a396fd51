"""What programs name: the exports, parameters, options, result fields and errors. Other files test the behaviour."""

import inspect
import os
import unittest
from dataclasses import asdict
from datetime import datetime, timedelta, timezone
from pathlib import Path

import distributed_locks
from distributed_locks import (
    AccessDeniedError,
    Campaign,
    DlockError,
    InvalidRequestError,
    JobFailedError,
    LastRun,
    Lease,
    LockBusyError,
    LockError,
    LockLostError,
    LockReleasedError,
    Locks,
    LocksClosedError,
    LockScope,
    LockTimeoutError,
    OnceScope,
    Participant,
    Run,
    RunNotRecordedError,
    StoreError,
    testing,
)
from distributed_locks._status import status_from

from .support import DLOCK, WAIT, LocksTest, lead_once

KINDS = {
    AccessDeniedError: "denied",
    DlockError: "dlock",
    InvalidRequestError: "invalid",
    JobFailedError: "job_failed",
    LockBusyError: "busy",
    LockLostError: "lost",
    LockReleasedError: "released",
    LocksClosedError: "closed",
    LockTimeoutError: "timed_out",
    RunNotRecordedError: "not_recorded",
    StoreError: "store_failed",
}


class NameTests(unittest.TestCase):
    def test_a_star_imports_all_public_names(self) -> None:
        classes = [name for name, _ in inspect.getmembers(distributed_locks, inspect.isclass)]
        self.assertCountEqual(distributed_locks.__all__, classes)
        self.assertEqual(testing.__all__, ["SimulatedStore", "isolated", "simulate_loss"])

    def test_the_package_declares_its_types(self) -> None:
        self.assertTrue(Path(distributed_locks.__file__).with_name("py.typed").exists())

    def test_each_error_has_its_kind_and_catches_no_other(self) -> None:
        for error_class, kind in KINDS.items():
            with self.subTest(kind):
                error = error_class("text")
                self.assertIsInstance(error, LockError)
                self.assertEqual([other for other in KINDS if isinstance(error, other)], [error_class])
                self.assertEqual((error.kind, str(error), error.name, error.names), (kind, "text", None, ()))
        self.assertEqual(LockError("text").kind, "unknown")
        self.assertEqual(LockLostError("text").reason, "unknown")

    def test_parameters_can_be_passed_by_name(self) -> None:
        inspect.signature(Locks).bind(url=None, dlock=None, on_event=None)
        inspect.signature(LockLostError).bind(message="text", reason="revoked")
        inspect.signature(testing.simulate_loss).bind(locks=None, name="a")
        for takes_names in (Locks.lock, Locks.acquire, Locks.acquire_async, Locks.try_acquire, Locks.try_acquire_async):
            inspect.signature(takes_names).bind(None, names="a")
        for takes_name in (Locks.once, Locks.lead, Locks.status, Locks.status_async, Locks.history, Locks.history_async):
            inspect.signature(takes_name).bind(None, name="a")
        for waits in (Locks.connect, Locks.connect_async, Lease.wait_lost, Lease.wait_lost_async):
            inspect.signature(waits).bind(None, timeout=None)

    def test_a_participant_has_each_field_of_a_status(self) -> None:
        texts = dict.fromkeys(["host", "user", "label", "mode", "resource", "owner"], "text")
        counts = dict.fromkeys(["pid", "permits", "wanted_count", "guarded_by"], 2)
        seconds = dict.fromkeys(["held_seconds", "waiting_seconds", "remaining_seconds"], 1.5)
        flags = dict.fromkeys(["goes_next", "paused", "hold"], True)
        unchanged = {**texts, **counts, **seconds, **flags}
        text, time = "2027-06-01T00:00:00.000Z", datetime(2027, 6, 1, tzinfo=timezone.utc)
        sent = {"token": "7", "sequence": "8", "wanted_resources": ["x"], "held_since": text, "waiting_since": text}
        converted = {"token": 7, "sequence": 8, "wanted_resources": ("x",), "held_since": time, "waiting_since": time}

        status = status_from("a", {"held": True, "server": "db1", "holders": [{**unchanged, **sent}], "waiters": [{}]})
        self.assertEqual(status.server, "db1")
        self.assertIsInstance(status.holders[0], Participant)
        self.assertEqual(asdict(status.holders[0]), {**unchanged, **converted})
        defaults = {field: False if field in flags else None for field in {**unchanged, **converted}}
        self.assertEqual(asdict(status.waiters[0]), defaults)


class UseTests(LocksTest):
    def test_none_is_the_default_of_each_option(self) -> None:
        options = ["timeout", "ttl", "hold_at_most", "shared", "permits", "one_of", "count", "pick", "label"]
        scope = self.locks.lock("a", **dict.fromkeys(options))
        self.assertIsInstance(scope, LockScope)
        with scope as lease:
            self.assertIsInstance(lease, Lease)
            self.assertEqual((lease.tokens, lease.resources), ((lease.token,), ()))
            self.assertIsNone(self.rival.try_acquire("a", shared=True))

    def test_the_store_can_be_a_path_object(self) -> None:
        with Locks(Path(self.store), dlock=DLOCK) as locks, locks.lock("a"):
            self.assert_held("a")

    def test_a_pool_gives_its_first_resources_and_a_token_for_each(self) -> None:
        with self.locks.lock("gpu", one_of=("0", "1", "2"), count=2, pick="first") as lease:
            self.assertEqual((lease.resources, lease.resource, len(lease.tokens)), (("0", "1"), "0", 2))

    def test_connect_takes_a_timeout_and_finds_a_wrong_url(self) -> None:
        self.locks.connect(timeout=WAIT)
        self.assertRaises(InvalidRequestError, self.open(DLOCK, "unknown://host").connect)

    def test_a_campaign_takes_a_ttl_and_its_terms_are_leases(self) -> None:
        campaign = self.locks.lead("a", ttl=WAIT)
        self.assertIsInstance(campaign, Campaign)
        self.assertIsInstance(lead_once(campaign, lambda term: term), Lease)

    def test_the_last_run_says_who_ran_the_job_and_when(self) -> None:
        scope = self.locks.once("a", slot="v1", label="report")
        self.assertIsInstance(scope, OnceScope)
        run, state = scope.run(lambda run: (run, self.rival.status("a").last_run.state))
        self.assertIsInstance(run, Run)
        self.assertIsInstance(run, Lease)
        self.assertEqual(state, "running")
        last = self.rival.status("a").last_run
        self.assertIsInstance(last, LastRun)
        self.assertEqual((last.slot, last.label, last.pid), ("v1", "report", os.getpid()))
        self.assertIsInstance(last.host, str)
        self.assertIsInstance(last.began, datetime)
        self.assertLessEqual(last.began, last.ended)

    def test_each_period_of_the_calendar_has_its_length(self) -> None:
        lengths = {"hour": timedelta(hours=1), "day": timedelta(days=1), "week": timedelta(weeks=1)}
        for each, length in lengths.items():
            self.assertEqual(self.locks.once(each, each=each).run(lambda run: run.period_end - run.period_start), length)
