"""The open requests of one child process, `dlock serve`, and the handling of its events.

Whoever needs an event reads the channel, under the mutex, and wakes the others whose events it finds. So an answer
usually needs no switch of threads. Each step can be repeated after a KeyboardInterrupt. The monitor thread
(`_monitor.py`) reads too, and enforces the timeouts.

The child holds and renews the locks. Its first event is `hello`, and its grants and renewals carry a deadline on this
process's clock. A lease counts as lost at that deadline, but only after the renewals that have arrived are read.
"""

from __future__ import annotations

import json
import logging
import math
import sys
import time
from _queue import SimpleQueue
from collections.abc import Callable
from functools import partial
from typing import Any, TypeVar

from ._channel import Channel
from ._descriptor import DescriptorLost
from ._errors import DlockError, LockError, LocksClosedError, NotSentError
from ._events import EventCallback, Reporter
from ._green import native_mutex
from ._log import current_log
from ._operations import TermRequest
from ._process import current_process
from ._program import Program
from ._request import CHANNEL_CLOSED, Request
from ._version import is_older_than_client

# Both count a suspension of the machine: the first on Linux, the second on macOS.
clock = partial(time.clock_gettime, getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))

# With this many unread bytes the channel may have been full. Newer renewals then get some time to follow.
_BACKLOG_BYTES = 4096
_BACKLOG_SECONDS = 1.0
# The pause before an undecided `verify` is repeated, and the longest sleep of a waiter or of the monitor thread.
RECHECK_SECONDS = 0.005
TICK_SECONDS = 0.5
# How long a read counts as current, and how long `read_prompt_answer` waits.
_FRESH_SECONDS = 0.001
_PROMPT_MILLISECONDS = 2
_MAX_UNSENT_BYTES = 2**24
_CHANNEL_FAILURE = f"The request has failed: {CHANNEL_CLOSED}. Try again."
_DECODER = json.JSONDecoder()
_Result = TypeVar("_Result")


class Connection:
    # eventlet's patch replaces each mutex that it finds in a `__dict__`.
    __slots__ = ("__dict__", "mutex")

    def __init__(self, program: Program, on_event: EventCallback | None = None) -> None:
        self.program = program
        # A function: whether the caller runs in a fork of the process that has made this connection.
        self.is_inherited = current_process().is_parent
        self._has_become_inherited = current_process().has_become_parent
        self.mutex = native_mutex()
        self.channel = Channel()
        self.requests: dict[int, Request] = {}
        self.terms: dict[int, Request] = {}  # Those of elections, which each job has to look at.
        self.log = current_log()
        self._reporter = None if on_event is None else Reporter(on_event, clock)
        self.received_hello = False
        self.ready = False  # The monitor thread has sent the requests that waited for the child's `hello`.
        self.closing = False
        self.output_ended = False
        self.failure: LockError | None = None  # Why it takes no more requests.
        self.monitor_wakeups: SimpleQueue[None] = SimpleQueue()
        self.monitor_wakes_at = math.inf
        self._child_reads = True
        self._read_at = -math.inf
        self._backlog_read_at = -math.inf
        self._clock_sent_at = -math.inf

    def can_lock(self) -> bool:
        """False in a fork, at the interpreter's end, and in a signal handler or finalizer that has interrupted a step."""
        return not (self.is_inherited() or sys.is_finalizing() or self.mutex._is_owned())

    def locked(self, step: Callable[..., _Result], *arguments: object) -> _Result:
        """Runs `step` under the mutex, which the caller does not hold."""
        try:
            with self.mutex:
                result = step(*arguments)
        except BaseException:
            if self.mutex._is_owned():  # In Python 3.9 and 3.14, a signal can strike between `with` and its block.
                self.mutex.release()
            raise
        if self.log.needs_delivery or self._reporter is not None:
            self.deliver()
        return result

    def deliver(self) -> None:
        """Passes messages and events on to the program. The caller holds no mutex."""
        if self.log.needs_delivery:
            self.log.deliver_soon()
        if self._reporter is not None and self._reporter.events.needs_delivery:
            self._reporter.events.deliver_soon()

    def wake_monitor(self) -> None:
        if not self.is_inherited():
            self.monitor_wakeups.put(None)

    # The caller of all further methods holds the mutex. After `submit` and `release` it must see to a `flush`.

    def submit(self, request: Request) -> None:
        if self.closing:
            request.fail(LocksClosedError())
        elif self.failure is not None:
            request.fail(self.failure)
        elif self.channel.unsent_bytes > _MAX_UNSENT_BYTES:
            request.fail(DlockError("dlock does not read its requests. See whether its process is stopped."))
        else:
            self.requests[request.id] = request
            if isinstance(request, TermRequest):
                self.terms[request.id] = request
            if self._reporter is not None:
                self._reporter.begin(request)
            self._queue(request.first_line(clock()))

    def send_request(self, request: Request) -> None:
        """Submits and flushes. Raises NotSentError if the child has ended, or the program has closed its input."""
        if self.ready and self.failure is not None and not self.closing:
            raise NotSentError(str(self.failure))  # Another thread has noticed that since `takes_requests`.
        self.submit(request)
        if not request.waiting:
            return
        try:
            if not self.channel.flush():
                self.wake_monitor()
        except DescriptorLost:
            if self._reporter is not None:
                self._reporter.discard(request)
            self._forget(request)
            self._lose_input()
            raise NotSentError(_CHANNEL_FAILURE) from None

    def become_ready(self) -> None:
        """Sends the requests that have waited for `hello`."""
        self.ready = True
        for request in list(self.requests.values()):
            self._send(request.first_line(clock()))

    def release(self, request: Request) -> None:
        if clock() >= request.deadline or request.abandoned_calls:
            self.verify(request)  # The answer to the release reports all other losses.
        if request.begin_release():
            self._queue(request.release_line())
        else:
            self.withdraw(request)

    def withdraw(self, request: Request) -> None:
        """Ends a request in any state, and ignores the answer. If a thread outlasts it, a later call releases the locks."""
        request.end()
        if not request.is_outlasted:
            self._close_request(request)

    def withdraw_unneeded(self) -> None:
        for request in list(self.requests.values()):
            if request.over or request.orphaned:
                self.withdraw(request)

    def handle_close(self) -> None:
        """Fails the waits, and tells the leaders to end their work."""
        self.fail_waits(LocksClosedError())
        for request in list(self.requests.values()):
            request.handle_close()

    def fail_waits(self, error: LockError) -> None:
        for request in list(self.requests.values()):
            if request.waiting:
                request.fail(error)
                self.withdraw(request)

    def fail(self, error: LockError, cause: str = "the dlock process has ended") -> None:
        """Gives up the child. Leases in use stay in `requests`, which keeps the input open."""
        if self.failure is None:
            self.failure = error
        self.fail_waits(self.failure)
        for request in list(self.requests.values()):
            request.lose("dlock_ended", cause)
            if request.over:
                self.withdraw(request)
        self.wake_monitor()

    def verify(self, request: Request) -> bool:
        """Brings `request.error` up to date. Returns False if the caller must ask again in a moment."""
        now = clock()
        self.read()
        self.check_input()
        self.enforce_deadline(request, now)
        return request.error is not None or clock() < request.deadline

    def enforce_deadline(self, request: Request, now: float) -> None:
        """`now` must be from before the latest `read`. Otherwise a pause between the two would be mistaken for a loss."""
        if now < request.deadline or request.error is not None:
            return
        renewal_may_follow = request.deadline <= self._backlog_read_at and now < self._backlog_read_at + _BACKLOG_SECONDS
        if not renewal_may_follow:
            request.expire()

    def is_fresh(self, request: Request) -> bool:
        """Whether a grant has only just been read, so that the work can start without another read. Needs no mutex."""
        now = clock()
        return request.held and now < request.deadline and now < self._read_at + _FRESH_SECONDS

    def takes_requests(self, sends_at_once: bool) -> bool:
        """Whether the child still works. A current read is not repeated: the child could as well die after the request."""
        if clock() >= self._read_at + _FRESH_SECONDS:
            self.read()
        if not (sends_at_once and self.ready):  # Otherwise `send_request` checks the input.
            self.check_input()
        return self.failure is None

    def check_input(self) -> None:
        """Fails all requests if the program has closed the child's input: the child then releases before its output ends."""
        try:
            self.channel.check_input()
        except DescriptorLost:
            self._lose_channel()

    def read(self, *, once: bool = False) -> None:
        if self.output_ended:
            return
        self._read_at = clock()
        before = self.channel.bytes_read
        try:
            is_open = self.channel.receive(self._handle, once=once)
        except DescriptorLost:
            self._lose_channel()
            return
        except (ValueError, LookupError, TypeError):
            self.fail(self.program.unusable("does not speak version 1 of the protocol"))
            is_open = False
        if self.channel.bytes_read - before >= _BACKLOG_BYTES:
            self._backlog_read_at = clock()
        if not is_open:
            self._stop_sending()
            if self.received_hello:  # Otherwise the monitor thread reports the exit code.
                self.fail(DlockError("The dlock process has ended. Try again: the next request starts a new one."))
            self.output_ended = True
            self.wake_monitor()

    def read_prompt_answer(self) -> None:
        """Waits for a moment with the mutex held, which costs less than a wait that others can join.

        The checks follow the wait, since a signal handler can fork or close descriptors during it.
        """
        is_readable = self.channel.wait_for_output(_PROMPT_MILLISECONDS)
        if self._has_become_inherited():
            return
        if is_readable:
            self.read(once=True)
            return
        try:
            self.channel.check_output()
        except DescriptorLost:
            self._lose_channel()

    def _lose_channel(self) -> None:
        if not self.output_ended:
            self.fail(DlockError(_CHANNEL_FAILURE), CHANNEL_CLOSED)
            self.output_ended = True

    def _handle(self, line: bytes) -> None:
        event, _ = _DECODER.raw_decode(line.decode())
        kind = event["event"]
        if not self.received_hello:
            self._handle_first_event(event)
            return
        if kind == "warning":
            self.log.add(logging.WARNING, event["message"])
            return
        request = self.requests.get(event.get("id"))
        if request is None:
            return
        request.apply(event)
        if self._reporter is not None:
            self._reporter.hold(request)
        if kind == "ended":
            self._forget(request)
        elif kind == "released" and request.error is not None and not request.stays_open_after_loss:
            self._close_request(request)  # A lost lease may never be released, and open requests are limited.
        elif request.deadline < self.monitor_wakes_at:
            self.wake_monitor()
        # dlock computes deadlines from our clock. A new reading, at most once a second, corrects the delay of earlier ones.
        if kind == "renewed" and clock() >= self._clock_sent_at + 1:
            self._clock_sent_at = clock()
            self._send(b'{"op":"clock","clock":%.6f}\n' % self._clock_sent_at)

    def _handle_first_event(self, event: dict[str, Any]) -> None:
        if event["event"] == "error":
            self.fail(self.program.refusal(event))
        elif event["event"] != "hello" or event["protocol"] != 1:
            raise ValueError("The greeting is unknown.")
        elif is_older_than_client(event["version"]):
            self.fail(self.program.too_old(event["version"]))
        else:
            self.received_hello = True
            self.wake_monitor()

    def flush(self) -> None:
        """The monitor thread sends what does not fit now."""
        if not self.send_unsent():
            self.wake_monitor()

    def send_unsent(self) -> bool:
        """Returns whether nothing is left to send."""
        try:
            return self.channel.flush()
        except DescriptorLost:
            self._lose_input()
            return True

    def _lose_input(self) -> None:
        self._stop_sending()
        self._lose_channel()

    def _stop_sending(self) -> None:
        self._child_reads = False
        self.channel.drop_unsent()

    def _queue(self, line: bytes) -> None:
        if self.ready and self._child_reads:
            self.channel.queue(line)

    def _send(self, line: bytes) -> None:
        self._queue(line)
        self.flush()

    def _close_request(self, request: Request) -> None:
        if request.id in self.requests:
            self._send(request.release_line())
            self._forget(request)

    def _forget(self, request: Request) -> None:
        if self._reporter is not None:
            self._reporter.end(request)
        self.terms.pop(request.id, None)
        self.requests.pop(request.id, None)
        # The monitor ends the child after the last request. Each of its ticks looks at all requests.
        if not self.requests and (self.closing or self.failure is not None):
            self.wake_monitor()
