"""How threads and greenlets wait for an answer of the child process, `dlock serve`: one of them reads for all.

Waiters stand in a line. The first one polls the child's output and a `Doorbell`, by which other threads wake it; the others
sleep on a queue each. When the first one leaves, it must wake the next, or nobody in the line would read. A waiter waits
for a `Request` (an acquire or release), or for a `Watch` (the loss of a lease).
"""

from __future__ import annotations

import math
from _queue import Empty, SimpleQueue
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from threading import get_native_id

from ._connection import TICK_SECONDS, Connection, clock
from ._descriptor import DescriptorLost
from ._doorbell import Doorbell
from ._errors import DlockError, cannot_open
from ._green import Scheduler, current_scheduler
from ._request import Request, nothing
from ._watch import Watch


class WaitingThreads:
    """All native threads wait in one line. The greenlets of each hub (event loop of gevent or eventlet) have their own."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._lines: dict[int | None, _Line] = {}

    def flush(self) -> None:
        """Sends the queued lines. The caller holds the mutex, and waits next."""
        self._connection.flush()
        self.wait_briefly()

    def wait_briefly(self) -> None:
        """A native thread with the only open request is in nobody's way, so it waits for the answer with the mutex held."""
        connection = self._connection
        if len(connection.requests) == 1 and connection.ready and current_scheduler().thread is None:
            connection.read_prompt_answer()

    def wait(self, request: Request | Watch, until: float = math.inf) -> None:
        """After an exception, or once the time `until` has come, the caller must call `leave`."""
        if request.answered:
            return
        connection = self._connection
        scheduler = current_scheduler()
        has_slept = False
        while not connection.is_inherited():
            sleep = connection.locked(self._next_sleep, request, scheduler, has_slept)
            remaining = until - clock()
            if sleep is None or remaining <= 0:
                return
            if not request.answered:  # A signal handler may have answered it in `_next_sleep`, before it could be woken.
                sleep(min(TICK_SECONDS, remaining))
            has_slept = True
        for line in self._lines.values():
            line.close_in_fork()
        raise DlockError("The process has forked during a wait. Request the lock again.")

    def leave(self, request: Request | Watch) -> None:
        """The caller holds the mutex."""
        for line in self._lines.values():
            line.leave(request)
        if self._connection.output_ended:
            self.close_empty_lines()

    def close_empty_lines(self) -> None:
        """The caller holds the mutex."""
        for thread, line in list(self._lines.items()):
            if line.is_empty:
                line.close()
                del self._lines[thread]

    def _next_sleep(self, request: Request | Watch, scheduler: Scheduler, has_slept: bool) -> Callable[[float], None] | None:
        """Returns the function to sleep in once the mutex is released, or None if the request has its answer."""
        if has_slept:
            request.on_change(nothing)
            self._connection.read(once=True)
        if request.answered:
            self.leave(request)
            return None
        line = self._lines.get(scheduler.thread) or self._add_line(scheduler.thread)
        return line.prepare_sleep(request, scheduler)

    def _add_line(self, thread: int | None) -> _Line:
        self.close_empty_lines()  # Their threads may have ended.
        self._lines[thread] = _Line(self._connection)
        return self._lines[thread]


class _Line:
    """The one who has waited longest reads for all. The others sleep until their answer or their turn comes."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._requests: dict[Request | Watch, None] = {}
        self._doorbell: Doorbell | None = None
        self._due: list[SimpleQueue[None]] = []  # Greenlets that the first one wakes for another thread.

    @property
    def is_empty(self) -> bool:
        return not self._requests

    def prepare_sleep(self, request: Request | Watch, scheduler: Scheduler) -> Callable[[float], None]:
        self._requests[request] = None
        if next(iter(self._requests)) is request:
            while self._due:
                self._due.pop().put(None)
            doorbell = self._working_doorbell()
            if doorbell is not None:
                doorbell.silence()
                request.on_change(doorbell.ring)
                return partial(doorbell.wait, scheduler, not self._connection.output_ended)
        calls = scheduler.new_queue()
        request.on_change(partial(self._call, calls, scheduler.thread))
        return partial(_wait_for_call, calls)

    def leave(self, request: Request | Watch) -> None:
        was_first = next(iter(self._requests), None) is request
        self._requests.pop(request, None)
        if was_first and self._requests:
            next(iter(self._requests)).wake()

    def close(self) -> None:
        if self._doorbell is not None:
            self._doorbell.close()
            self._doorbell = None

    def close_in_fork(self) -> None:
        if self._doorbell is not None:
            self._doorbell.close_in_fork()

    def _working_doorbell(self) -> Doorbell | None:
        """Returns None if the output is lost. The next `read` then fails the request."""
        if self._doorbell is None or self._doorbell.broken:
            self.close()
            try:
                self._doorbell = Doorbell(self._connection.channel)
            except DescriptorLost:
                self._connection.wake_monitor()
            except OSError as error:
                raise cannot_open(error) from error
        return self._doorbell

    def _call(self, calls: SimpleQueue[None], thread: int | None) -> None:
        """Wakes a waiter that is not first. Only its own thread may use a greenlet's queue, so others ask the first waiter."""
        if thread is None or thread == get_native_id():
            calls.put(None)
        elif self._doorbell is not None:
            self._due.append(calls)
            self._doorbell.ring()


def _wait_for_call(calls: SimpleQueue[None], seconds: float) -> None:
    with suppress(Empty):
        calls.get(timeout=seconds)
