"""How the client handles the events of `dlock serve`, the child process that holds its locks: deadlines, losses and errors.

A lease is lost at its deadline, for good, unless a renewal has arrived by the time of the check. No process or thread runs:
the test writes the child's events (`emit`), runs the background thread's step (`tick`), and sets the clock, in seconds.
Each test begins with a lock that is held until 10. A job is the request of `Locks.once`; its mark is the record of its run.
"""

import json
import unittest
from unittest import mock

from distributed_locks import AccessDeniedError, InvalidRequestError, LockError, RunNotRecordedError, StoreError
from distributed_locks._connection import Connection
from distributed_locks._monitor import MonitorThread
from distributed_locks._operations import JobRequest
from distributed_locks._program import Program
from distributed_locks._request import Request, nothing
from distributed_locks._version import __version__


class ConnectionTests(unittest.TestCase):
    def setUp(self):
        self.now = 0
        for module in ("_connection", "_monitor"):
            patch = mock.patch(f"distributed_locks.{module}.clock", lambda: self.now)
            patch.start()
            self.addCleanup(patch.stop)
        self.connection = Connection(Program(None, None))
        self.addCleanup(self.connection.channel.close)
        self.monitor = MonitorThread(self.connection, on_close=nothing)
        self.submit()
        self.emit("hello", protocol=1, version=__version__)
        self.tick()
        self.emit("held", tokens=["1"], deadline=10)
        self.connection.read()

    def submit(self):
        self.request = Request("a", {})
        self.connection.submit(self.request)

    def tick(self):
        self.monitor._tick(process=None)

    def emit(self, event, times=1, **fields):
        line = json.dumps({"event": event, "id": self.request.id, **fields}) + "\n"
        self.connection.channel.child_output.socket().sendall(line.encode() * times)

    def state_at(self, now):
        self.now = now
        if not self.connection.verify(self.request):
            return "undecided"
        return self.request.error.reason if self.request.error else "held"

    def test_a_deadline_is_final(self):
        self.assertEqual(self.state_at(9.9), "held")
        self.tick()
        self.assertEqual(self.connection.monitor_wakes_at, 10)
        self.assertEqual(self.state_at(10), "expired")
        self.emit("renewed", deadline=20)
        self.assertEqual(self.state_at(10), "expired")

    def test_unread_renewals_count_and_get_one_clock(self):
        """The client answers renewals with its clock, at most once a second. An unknown event is ignored."""
        self.emit("renewed", deadline=20)
        self.emit("of_a_later_release")
        self.emit("renewed", deadline=30)
        self.assertEqual(self.state_at(25), "held")
        sent = self.connection.channel.child_input.socket().recv(4096).splitlines()
        self.assertEqual([json.loads(line) for line in sent[1:]], [{"op": "clock", "clock": 25}])

    def test_a_renewal_may_follow_a_full_channel(self):
        """After 4096 unread bytes the socket may have been full, so the child gets 1 s to send a newer renewal."""
        self.emit("renewed", times=100, deadline=20)
        self.assertEqual(self.state_at(50), "undecided")
        self.emit("renewed", deadline=60)
        self.assertEqual(self.state_at(50), "held")

    def test_silence_after_a_full_channel_is_a_loss(self):
        self.emit("renewed", times=100, deadline=20)
        self.assertEqual(self.state_at(50), "undecided")
        self.assertEqual(self.state_at(51), "expired")

    def test_a_blocked_owner_does_not_use_up_the_time_for_a_release(self):
        """The child has 15 s to answer. The jump to 1000, as if this process had been blocked, counts as only 1 s."""
        self.connection.release(self.request)
        for self.now in range(1000, 1015):
            self.assertIsNone(self.request.error)
            self.tick()
        self.assertEqual(self.request.error.kind, "dlock")

    def sent(self):
        return [json.loads(line)["op"] for line in self.connection.channel.child_input.socket().recv(4096).splitlines()]

    def test_a_lost_request_stays_open_until_dlock_has_released_its_locks(self):
        self.emit("lost", reason="held_too_long")
        self.tick()
        self.assertEqual(self.sent(), ["acquire"])
        self.emit("released")
        self.tick()
        self.assertEqual(self.sent(), ["release"])
        self.assertFalse(self.connection.requests)
        self.assertTrue(self.request.in_use)
        self.assertEqual(self.state_at(0), "held_too_long")

    def start_job(self, deadline):
        self.connection.withdraw(self.request)
        self.request = JobRequest("a", {"slot": "1"})
        self.connection.submit(self.request)
        self.emit("held", tokens=["1"], deadline=deadline)
        self.tick()
        self.sent()

    def test_a_job_reports_its_outcome_also_after_dlock_has_released_its_lock(self):
        self.start_job(deadline=10)
        self.emit("lost", reason="held_too_long")
        self.emit("released")
        self.tick()
        self.request.outcome = "failed"
        self.connection.release(self.request)
        sent = self.connection.channel.child_input.socket().recv(4096)
        self.assertEqual(json.loads(sent), {"op": "release", "id": self.request.id, "outcome": "failed"})

    def test_the_release_of_a_job_may_take_as_long_as_its_lease(self):
        """The 15 s for the answer begin to count at the deadline: until then dlock may retry to record the run."""
        self.start_job(deadline=100)
        self.connection.release(self.request)
        for self.now in range(1, 114):
            self.tick()
        self.assertFalse(self.request.answered)
        self.now = 114
        self.tick()
        self.assertEqual(self.request.error.kind, "dlock")

    def test_a_job_whose_mark_may_be_missing_has_its_own_error(self):
        self.start_job(deadline=10)
        self.connection.release(self.request)
        self.emit("ended", error="not_recorded", message="text")
        self.connection.read()
        self.assertRaises(RunNotRecordedError, self.request.raise_error)

    def test_a_line_of_any_length_costs_no_lease(self):
        output = self.connection.channel.child_output.socket()
        for part in [b'{"event":"unknown","text":"', *[b"x" * 2**15] * 520, b'"}\n']:
            output.sendall(part)
            self.connection.read()
        self.emit("renewed", deadline=20)
        self.assertEqual(self.state_at(15), "held")

    def test_after_closing_only_the_last_request_wakes_the_monitor(self):
        first = self.request
        self.submit()
        self.emit("held", tokens=["2"], deadline=10)
        self.connection.read()
        self.connection.closing = True
        wakeups = []
        for request in (first, self.request):
            self.request = request
            before = self.connection.monitor_wakeups.qsize()
            self.connection.release(self.request)
            self.emit("ended")
            self.connection.read()
            wakeups.append(self.connection.monitor_wakeups.qsize() > before)
        self.assertEqual(wakeups, [False, True])

    def test_errors_keep_their_kinds(self):
        classes = {"unreachable": StoreError, "denied": AccessDeniedError, "unsupported": InvalidRequestError, "new": LockError}
        for kind, expected in classes.items():
            self.submit()
            self.emit("ended", error=kind, message="text")
            self.connection.read()
            with self.assertRaisesRegex(expected, "text") as caught:
                self.request.raise_error()
            self.assertEqual(caught.exception.kind, kind)
            self.assertNotIn(self.request.id, self.connection.requests)
