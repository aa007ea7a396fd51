"""The monitor thread: the one background thread for each child process, `dlock serve`.

The thread starts and reaps the child. On each tick it reads the events that no caller has read, sends the lines that did
not fit into the socket, and enforces the timeouts of requests and the deadlines of leases. The child renews the leases.

Closing the child's input releases all its locks. So the thread closes it only when no request is open, even after a failure.
"""

from __future__ import annotations

import logging
import os
import subprocess
from _queue import Empty
from collections.abc import Callable
from contextlib import suppress
from select import POLLOUT
from threading import get_native_id
from typing import NoReturn

from ._channel import Channel
from ._connection import RECHECK_SECONDS, TICK_SECONDS, Connection, clock
from ._errors import DlockError, LocksClosedError
from ._green import current_scheduler, is_patched, native_poll, native_popen, native_write, start_native_thread
from ._request import ANSWER_TIMEOUT, NO_ANSWER, START_TIMEOUT, Request

_MAX_GAP_SECONDS = 2 * TICK_SECONDS
_JOIN_POLL_SECONDS = 0.001
_LOST_EXIT_CODE = 80  # That of dlock for a lost lock.
_STANDARD_ERROR = 2

running_monitors: set[MonitorThread] = set()


class MonitorThread:
    """A native thread, also under gevent and eventlet. It does not delay the exit of the program."""

    def __init__(self, connection: Connection, on_close: Callable[[], None]) -> None:
        """`on_close` is called with the mutex held, when the channel has been closed."""
        self._connection = connection
        self._on_close = on_close
        self._popen = native_popen()
        self._process: subprocess.Popen[bytes] | None = None
        self._thread: int | None = None
        self._finished = False
        self._start_timeout = START_TIMEOUT
        self._ticked_at = clock()

    def start(self) -> None:
        start_native_thread(self.run, ())

    def join(self) -> None:
        scheduler = current_scheduler()
        deadline = clock() + ANSWER_TIMEOUT
        while not self._finished and self._thread != get_native_id() and clock() < deadline:
            scheduler.sleep(_JOIN_POLL_SECONDS)

    def own_child(self) -> tuple[int, Channel] | None:
        """The pid and the channel of the child, unless it is the parent's or was never ready."""
        if self._process is None or self._connection.is_inherited() or not self._connection.ready:
            return None
        return self._process.pid, self._connection.channel

    def run(self) -> None:
        try:
            self._thread = get_native_id()
            running_monitors.add(self)
            self._monitor_child()
        except BaseException as error:  # noqa: BLE001 (the callers get it)
            self._fail(error)
            self._outlast_leases()
        self._close()

    def _monitor_child(self) -> None:
        """Starts the child, and ticks until the child is no longer needed."""
        connection = self._connection
        try:
            self._process = connection.program.start(self._popen, connection.channel)
        except DlockError as error:
            with connection.mutex:
                connection.fail(error)
            return
        while self._tick(self._process):
            self._deliver()
            self._sleep()
        self._deliver()

    def _deliver(self) -> None:
        """Under gevent or eventlet the next caller delivers instead, since this thread has no hub (their event loop)."""
        if not is_patched():
            self._connection.deliver()

    def _fail(self, error: BaseException) -> None:
        cause = f"the thread of distributed_locks has failed with {error!r}"
        failure = DlockError(f"The request has failed: {cause}. The next request starts a new thread.")
        failure.__cause__ = error
        with self._connection.mutex:
            self._connection.fail(failure, cause)

    def _outlast_leases(self) -> None:
        """Waits until all lost leases are released. Work may still run under them, and closing the input would free their
        locks.
        """
        connection = self._connection
        while True:
            with connection.mutex:
                connection.withdraw_unneeded()
                connection.send_unsent()
                if not connection.requests:
                    return
            self._wait_for_wakeup(TICK_SECONDS)

    def _close(self) -> None:
        connection = self._connection
        with connection.mutex:
            connection.fail(LocksClosedError())
            connection.output_ended = True
            connection.channel.close()
            self._on_close()
        if self._process is not None:
            self._process.wait()
        running_monitors.discard(self)
        self._finished = True

    def _tick(self, process: subprocess.Popen[bytes]) -> bool:
        """Returns whether the child is still needed."""
        connection = self._connection
        with connection.mutex:
            now = clock()
            # A longer gap means that this process was blocked, which is not the child's fault.
            elapsed = min(now - self._ticked_at, _MAX_GAP_SECONDS)
            self._ticked_at = now
            connection.monitor_wakes_at = now + TICK_SECONDS
            connection.send_unsent()
            connection.read()
            connection.check_input()
            if connection.closing:
                connection.handle_close()
            if not connection.ready:
                self._watch_start(process, elapsed)
            for request in list(connection.requests.values()):
                self._watch(request, now, elapsed)
            connection.withdraw_unneeded()
            return self._is_needed()

    def _is_needed(self) -> bool:
        connection = self._connection
        return bool(connection.requests) or (connection.failure is None and not connection.closing)

    def _watch_start(self, process: subprocess.Popen[bytes], elapsed: float) -> None:
        """Waits for the child's first event, `hello`. Fails the connection if the child exits first, or takes too long."""
        connection = self._connection
        self._start_timeout -= elapsed
        if connection.failure is not None:
            return
        if connection.received_hello:
            connection.become_ready()
        elif self._start_timeout <= 0:
            connection.fail(DlockError(NO_ANSWER))
        elif connection.output_ended:
            connection.monitor_wakes_at = clock()
            if process.poll() is not None:
                connection.fail(connection.program.exited_at_start(process.returncode))

    def _watch(self, request: Request, now: float, elapsed: float) -> None:
        """Counts down the time for dlock's answer, unless dlock may still be recording a job's run. Enforces the deadline."""
        connection = self._connection
        if connection.ready and not request.is_recording(now):
            request.pass_time(elapsed)
        if warning := request.warning_after(elapsed):
            connection.log.add(logging.WARNING, warning)
        if request.is_ignored_after(elapsed) and not connection.program.is_simulation:
            _exit_for_leader(request)
        if request.held:
            connection.enforce_deadline(request, now)
            connection.monitor_wakes_at = min(connection.monitor_wakes_at, request.deadline)

    def _sleep(self) -> None:
        connection = self._connection
        # The socket was full, so the next tick comes soon to send the rest.
        if connection.channel.unsent_bytes:
            self._wait_for_wakeup(2 * RECHECK_SECONDS)
        else:
            self._wait_for_wakeup(max(connection.monitor_wakes_at - clock(), RECHECK_SECONDS))

    def _wait_for_wakeup(self, seconds: float) -> None:
        wakeups = self._connection.monitor_wakeups
        with suppress(Empty):
            wakeups.get(timeout=seconds)
        while not wakeups.empty():
            wakeups.get()


def _exit_for_leader(request: Request) -> NoReturn:
    """Exit handlers and `logging` could wait for the leader's thread, so it uses neither. Nor does it wait for a full pipe."""
    message = (
        f"distributed_locks: exiting with {_LOST_EXIT_CODE}, since the leader of {request.title} has lost its term, and still "
        "runs without ever having looked at it. It must call term.wait_lost() or term.check(), and then stop its work.\n"
    )
    try:
        poll = native_poll()
        poll.register(_STANDARD_ERROR, POLLOUT)
        if poll.poll(0):
            native_write(_STANDARD_ERROR, message.encode())
    finally:
        os._exit(_LOST_EXIT_CODE)
