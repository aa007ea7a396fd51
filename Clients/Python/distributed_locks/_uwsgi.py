"""Pauses the client's background thread (the monitor thread) between the lock calls of a uWSGI master.

The master forks from C at any time. If another thread has the GIL or waits for it then, the worker hangs. Without
`--enable-threads` the master never gives up the GIL, so one tick of the monitor thread would hang all later workers.
"""

from __future__ import annotations

from _queue import SimpleQueue
from collections.abc import Callable

from ._asyncio import asyncio
from ._child import Child
from ._connection import Connection, clock
from ._green import native_sleep
from ._monitor import MonitorThread
from ._process import in_uwsgi_master
from ._request import ANSWER_TIMEOUT, Request
from ._watch import Watch

_POLL_SECONDS = 0.001


class PausingMonitorThread(MonitorThread):
    """Pauses by blocking on a queue, without the GIL. A held lease needs no monitor thread: `check` reads the channel
    itself.
    """

    def __init__(self, connection: Connection, on_close: Callable[[], None]) -> None:
        super().__init__(connection, on_close)
        self._resumes: SimpleQueue[None] = SimpleQueue()
        self._should_pause = False
        self._paused = False

    def resume(self) -> None:
        """The caller holds the mutex."""
        if self._should_pause:
            self._should_pause = False
            self._paused = False
            self._resumes.put(None)

    def pause(self) -> None:
        """Returns when the thread has paused or ended, or at once if another call needs it."""
        connection = self._connection
        if not (connection.can_lock() and in_uwsgi_master() and connection.locked(self._ask_to_pause)):
            return
        deadline = clock() + ANSWER_TIMEOUT
        while self._should_pause and not (self._paused or self._finished) and clock() < deadline:
            native_sleep(_POLL_SECONDS)
        native_sleep(_POLL_SECONDS)  # The thread may have lost the GIL just after it has set its flag.

    def _ask_to_pause(self) -> bool:
        connection = self._connection
        if any(request.needs_timer for request in connection.requests.values()):
            return False
        self._should_pause = True
        connection.wake_monitor()
        return True

    def _wait_for_wakeup(self, seconds: float) -> None:
        super()._wait_for_wakeup(seconds)
        while self._should_pause and self._connection.locked(self._has_no_work):
            self._paused = True
            self._resumes.get()

    def _has_no_work(self) -> bool:
        """Whether the thread may pause: it has nothing to send, and need not end the child."""
        return self._is_needed() and not self._connection.channel.unsent_bytes


class MasterChild(Child):
    """The `dlock serve` child of a uWSGI master. Each call resumes the monitor thread, and pauses it before it returns.

    The thread keeps running while any request needs its timers.
    """

    _monitor_class = PausingMonitorThread
    _monitor: PausingMonitorThread

    def acquire(self, request: Request) -> None:
        super().acquire(request)  # After an exception, `abandon` follows.
        self._monitor.pause()

    async def acquire_async(self, request: Request) -> None:
        await super().acquire_async(request)
        asyncio.get_running_loop().call_soon(self._monitor.pause)  # By then, an `async with` has set its task.

    def release(self, request: Request) -> None:
        super().release(request)
        self._monitor.pause()

    async def release_async(self, request: Request) -> None:
        await super().release_async(request)
        self._monitor.pause()

    def abandon(self, request: Request) -> None:
        super().abandon(request)
        self._monitor.pause()

    def close(self) -> bool:
        ends_now = super().close()
        self._monitor.pause()
        return ends_now

    def _submit_from_thread(self, request: Request) -> None:
        super()._submit_from_thread(request)
        self._monitor.resume()  # Not earlier: after NotSentError, nobody would pause the thread again.

    def _submit_from_task(self, request: Request) -> None:
        self._monitor.resume()
        super()._submit_from_task(request)

    def _send_release(self, request: Request, flush: Callable[[], None]) -> bool:
        self._monitor.resume()
        return super()._send_release(request, flush)

    def _begin_watch(self, watch: Watch) -> None:
        self._monitor.resume()
        super()._begin_watch(watch)

    def _end_watch(self, watch: Watch) -> None:
        super()._end_watch(watch)
        self._monitor.pause()

    def _withdraw(self, request: Request) -> None:
        self._monitor.resume()
        super()._withdraw(request)

    def _fail_waits(self) -> bool:
        self._monitor.resume()
        return super()._fail_waits()
