"""The one background thread of a child. It starts and reaps the process, and is the timer of all requests."""

from __future__ import annotations

import subprocess
import threading
from contextlib import suppress
from queue import Empty

from ._connection import RECHECK_SECONDS, Connection, clock
from ._errors import DlockError, LocksClosedError
from ._request import NO_ANSWER, START_TIMEOUT, Request

TICK_SECONDS = 0.5
_MAX_GAP_SECONDS = 2 * TICK_SECONDS


class Keeper(threading.Thread):
    """A daemon, with no exit handler: other threads may work under their locks until the process ends."""

    def __init__(self, connection: Connection) -> None:
        super().__init__(name="distributed_locks", daemon=True)
        self._connection = connection
        self._start_timeout = START_TIMEOUT
        self._ticked_at = clock()

    def run(self) -> None:
        connection = self._connection
        process = self._spawn()
        if process is not None:
            while self._tick(process):
                self._sleep()
        with connection.mutex:
            connection.fail(LocksClosedError())
            connection.output_ended = True
            connection.channel.close()
        if process is not None:
            process.wait()

    def _spawn(self) -> subprocess.Popen[bytes] | None:
        connection = self._connection
        try:
            return connection.program.start(connection.channel)
        except DlockError as error:
            with connection.mutex:
                connection.fail(error)
            return None

    def _tick(self, process: subprocess.Popen[bytes]) -> bool:
        """Returns whether the child is still needed."""
        connection = self._connection
        with connection.mutex:
            now = clock()
            # A longer gap means that this process was blocked, which is not the child's fault.
            elapsed = min(now - self._ticked_at, _MAX_GAP_SECONDS)
            self._ticked_at = now
            connection.keeper_wakes_at = now + TICK_SECONDS
            connection.channel.flush()
            connection.read()
            if connection.closing:
                connection.fail_waits(LocksClosedError())
            if not connection.ready:
                self._watch_start(process, elapsed)
            for request in list(connection.requests.values()):
                self._watch(request, now, elapsed)
            return bool(connection.requests) or (connection.failure is None and not connection.closing)

    def _watch_start(self, process: subprocess.Popen[bytes], elapsed: float) -> None:
        connection = self._connection
        self._start_timeout -= elapsed
        if connection.greeted:
            connection.become_ready()
        elif self._start_timeout <= 0:
            connection.fail(DlockError(NO_ANSWER))
        elif connection.output_ended:
            connection.keeper_wakes_at = clock()
            if process.poll() is not None:
                connection.fail(connection.program.exited_at_start(process.returncode))

    def _watch(self, request: Request, now: float, elapsed: float) -> None:
        connection = self._connection
        if connection.ready:
            request.pass_time(elapsed)
        if request.over:
            connection.withdraw(request)
        elif request.in_use and request.error is None:
            connection.enforce_deadline(request, now)
            connection.keeper_wakes_at = min(connection.keeper_wakes_at, request.deadline)

    def _sleep(self) -> None:
        connection = self._connection
        if connection.channel.unsent_bytes:
            connection.channel.wait_for_room(10 * RECHECK_SECONDS)
        else:
            with suppress(Empty):
                connection.keeper_calls.get(timeout=max(connection.keeper_wakes_at - clock(), RECHECK_SECONDS))
        while not connection.keeper_calls.empty():
            connection.keeper_calls.get()
