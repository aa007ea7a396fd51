"""`Locks.status` and `Locks.connect`. `locks` and `rival` are two clients of one temporary store."""

import asyncio
import os
import socket
from dataclasses import FrozenInstanceError
from datetime import timedelta

from distributed_locks import LockStatus, StoreError
from distributed_locks._status import status_from

from .support import DLOCK, LocksTest, exists, recorded_warnings


class StatusTests(LocksTest):
    def test_a_status_has_the_holder_and_the_waiters(self):
        self.assertEqual(self.locks.status(b"\xff"), LockStatus(b"\xff", held=False))
        with recorded_warnings() as caught, self.locks.lock("a", label="billing") as lease:
            waiter = self.threads.submit(self.rival.acquire, "a", shared=True)
            self.wait_for_waiters("a", 1)
            statuses = [self.locks.status("a"), asyncio.run(self.locks.status_async("a"))]
        waiter.result().release()
        self.assertEqual(caught, [])
        for status in statuses:
            [holder] = status.holders
            self.assertEqual((status.held, holder.pid, holder.label, holder.token), (True, os.getpid(), "billing", lease.token))
            self.assertEqual(holder.held_since.utcoffset(), timedelta(0))
            self.assertEqual([waiter.mode for waiter in status.waiters], ["shared"])
            self.assertRaises(FrozenInstanceError, setattr, holder, "pid", 1)

    def test_unknown_members_and_impossible_times_are_left_out(self):
        holder = {"token": str(2**64 - 1), "held_since": "10000-01-01T00:00:00.000Z", "of_a_later_release": 1}
        [holder] = status_from("a", {"held": True, "holders": [holder], "waiters": []}).holders
        self.assertEqual((holder.token, holder.held_since), (2**64 - 1, None))


class ConnectTests(LocksTest):
    def test_connect_starts_dlock(self):
        self.locks.connect()
        self.assertTrue(exists(self.child()))
        asyncio.run(self.locks.connect_async())

    def test_connect_reports_a_store_that_cannot_be_reached(self):
        with socket.socket() as refusing, recorded_warnings():
            refusing.bind(("127.0.0.1", 0))  # The port is taken, but nothing listens on it.
            locks = self.open(DLOCK, f"redis://127.0.0.1:{refusing.getsockname()[1]}")
            self.assertRaises(StoreError, locks.connect, timeout=0.05)
            self.assertRaises(StoreError, asyncio.run, locks.connect_async(timeout=0.05))
