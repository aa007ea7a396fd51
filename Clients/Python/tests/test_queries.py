"""`Locks.status` and `Locks.connect`, and the requests that dlock 0.5.0 does not know.

The client talks to a `dlock serve` child process, whose first event, `hello`, lists the requests that it knows. The client
must refuse all others itself, and plain locks must still work. `locks` and `rival` are two clients of one temporary store.
"""

import asyncio
import os
import socket
import sys
from dataclasses import FrozenInstanceError
from datetime import timedelta

from distributed_locks import InvalidRequestError, LockStatus, StoreError
from distributed_locks._status import status_from

from .support import DLOCK, LocksTest, exists, recorded_warnings

# Speaks as dlock 0.5.0 does, and grants each request.
OLD_DLOCK = """
import json, sys
print('{"event":"hello","protocol":1,"version":"0.5.0"}', flush=True)
for request in map(json.loads, sys.stdin):
    if request["op"] == "acquire":
        print(json.dumps({"event": "held", "id": request["id"], "tokens": ["7"]}), flush=True)
    elif request["op"] == "release" and "outcome" not in request:
        print(json.dumps({"event": "ended", "id": request["id"]}), flush=True)
    else:
        sys.exit(f"unknown request: {request}")
"""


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


class OlderDlockTests(LocksTest):
    def test_new_requests_say_what_to_install_and_locks_still_work(self):
        (self.folder / "old.py").write_text(OLD_DLOCK)
        old = self.script("old", f"exec {sys.executable} {self.folder}/old.py")
        calls = [
            lambda locks: locks.once("a", slot="1").__enter__(),
            lambda locks: next(iter(locks.lead("a"))),
            lambda locks: asyncio.run(locks.status_async("a")),
            lambda locks: locks.connect(),
        ]
        for call in calls:
            locks = self.open(old)
            for _moment in ("before the hello", "after it"):
                with self.assertRaisesRegex(InvalidRequestError, "dlock 0.6.0 or later. Install") as caught:
                    call(locks)
                self.assertEqual(caught.exception.kind, "unsupported")
                with locks.lock("a") as lease:
                    self.assertEqual(lease.token, 7)
