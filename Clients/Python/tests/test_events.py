"""`on_event` reports each wait and each hold, and cannot harm a lock. `locks` has the callback; `rival` shares its store."""

import asyncio
import contextvars
import dataclasses
import socket
import threading
import time
from contextlib import suppress
from unittest import mock

from distributed_locks import InvalidRequestError, LockError, LockLostError, Locks
from distributed_locks._events import Events, current_events

from .support import DLOCK, WAIT, LocksTest, lead_once, recorded_warnings, wait_until
from .test_asyncio import for_ever, in_loop


class EventTests(LocksTest):
    def setUp(self):
        super().setUp()
        self.events = []
        self.locks = self.watched(self.events.append)

    def watched(self, on_event, store=None):
        locks = Locks(store or self.store, dlock=DLOCK, on_event=on_event)
        self.addCleanup(locks.close)
        return locks

    def expect(self, *expected):
        wait_until(lambda: len(self.events) >= len(expected))
        current_events().flush(WAIT)
        self.assertEqual([f"{event.kind} {event.stage} {event.outcome}" for event in self.events], list(expected))

    def test_a_lock_has_its_names_token_wait_and_hold(self):
        def hold():
            with self.locks.lock(["a", b"b"]) as lease:
                time.sleep(0.03)
            return lease.token

        began = time.time()
        with self.rival.lock("a"):
            holder = self.threads.submit(hold)
            self.wait_for_waiters("a", 1)
            time.sleep(0.02)
        token = holder.result()
        self.locks.status("a")
        self.expect("lock acquire acquired", "lock release released")
        acquired, released = self.events
        for event in self.events:
            self.assertEqual((event.name, event.names, event.token, event.reason), ("a", ("a", b"b"), token, None))
        self.assertEqual((acquired.hold_seconds, acquired.wait_seconds), (None, released.wait_seconds))
        self.assertGreaterEqual(acquired.wait_seconds, 0.02)
        self.assertGreaterEqual(released.hold_seconds, 0.03)
        self.assertLessEqual(released.wait_seconds + released.hold_seconds, released.timestamp - began)
        self.assertRaises(dataclasses.FrozenInstanceError, setattr, acquired, "token", 0)

    @in_loop
    async def test_each_end_of_a_wait_has_its_outcome(self):
        with self.held_by_rival("a"), socket.socket() as refusing, recorded_warnings():
            self.locks.try_acquire("a")
            self.assertRaises(LockError, self.locks.acquire, "a", timeout=0.01)
            waiter = asyncio.create_task(self.locks.acquire_async("a"))
            await asyncio.sleep(0)
            waiter.cancel()
            await asyncio.wait([waiter])
            self.assertRaises(InvalidRequestError, self.locks.acquire, "a", ttl=0)
            refusing.bind(("127.0.0.1", 0))
            down = self.watched(self.events.append, f"redis://127.0.0.1:{refusing.getsockname()[1]}")
            self.assertRaises(LockError, down.acquire, "a", timeout=0.01)
        self.expect(*(f"lock acquire {outcome}" for outcome in ("busy", "timed_out", "cancelled", "failed", "unreachable")))
        self.assertEqual({event.token for event in self.events}, {None})

    @in_loop
    async def test_a_loss_has_its_reason(self):
        with recorded_warnings(), self.assertRaises(LockLostError):
            async with self.locks.lock("a"):
                self.revoke("a")
                await for_ever()
        self.expect("lock acquire acquired", "lock release lost")
        self.assertEqual([event.reason for event in self.events], [None, "revoked"])

    def test_jobs_and_terms_have_their_kinds(self):
        job = self.locks.once("a", per=1000 * 86400, guarantee="at_least_once", timeout=0)
        with self.held_by_rival("a"):
            job.run(self.fail)
        with suppress(ZeroDivisionError):
            job.run(lambda: 1 / 0)
        job.run(int)
        job.run(int)
        lead_once(self.locks.lead("b"))
        self.expect(
            "job acquire busy",
            "job acquire acquired",
            "job release failed",
            "job acquire acquired",
            "job release succeeded",
            "job acquire already_done",
            "term acquire acquired",
            "term release released",
        )

    def test_a_callback_that_hangs_and_fails_harms_no_lock_and_misses_no_event(self):
        def on_event(event):
            gate.wait(WAIT)
            self.events.append(event)
            raise KeyError

        self.patch("_events._events", Events())  # Only a process's first failure is logged.
        gate = threading.Event()
        locks = self.watched(on_event)
        with recorded_warnings() as caught:
            for _ in range(2):
                locks.acquire("a").release()
            self.assertEqual(self.events, [])
            gate.set()
            self.expect(*["lock acquire acquired", "lock release released"] * 2)
        self.assertEqual(caught, ["on_event has failed. Further failures are not logged."])

    def test_the_callback_has_the_context_of_the_caller(self):
        span = contextvars.ContextVar("span")
        seen = []
        locks = self.watched(lambda event: seen.append(span.get()))
        for name in "ab":
            span.set(name)
            locks.acquire(name).release()
        wait_until(lambda: len(seen) == 4)
        self.assertEqual(seen, list("aabb"))

    def test_without_a_callback_nothing_is_recorded(self):
        with mock.patch("distributed_locks._connection.Reporter") as reporter:
            self.rival.acquire("a").release()
        reporter.assert_not_called()

    def test_an_async_callback_is_refused(self):
        for wrong in (for_ever, "text"):
            self.assertRaisesRegex(InvalidRequestError, "plain function", Locks, on_event=wrong)

    def test_the_exit_delivers_the_last_events(self):
        words = self.run_program("""
            Locks(STORE, dlock=DLOCK, on_event=lambda event: print(event.outcome)).acquire("a").release()
        """)
        self.assertEqual(words, ["acquired", "released"])
