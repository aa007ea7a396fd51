"""Passes items to code of the program, such as a log handler.

Such code can be slow, can fail, and can take a lock itself. So it runs in a thread or greenlet of its own, which exists
only while there are items.
"""

from __future__ import annotations

import time
from collections import deque
from contextlib import suppress
from threading import Thread
from typing import Generic, TypeVar

from ._green import current_scheduler, native_sleep, start_in_background
from ._process import current_process, in_uwsgi_master

_EXIT_SECONDS = 1.0
_POLL_SECONDS = 0.001

_Item = TypeVar("_Item")


class Mailbox(Generic[_Item]):
    """The items of one process. It has no mutex, so any thread, signal handler or finalizer may use it."""

    def __init__(self, limit: int) -> None:
        """Behind a handler that hangs, the oldest items beyond `limit` are dropped."""
        self.process = current_process()
        self.needs_delivery = False
        self._items: deque[_Item] = deque(maxlen=limit)
        self._turn = [True]  # Empty while somebody delivers.
        self._threads: list[Thread] = []

    def put(self, item: _Item) -> None:
        """Calls no handler. Somebody must call `deliver_soon`."""
        self._items.append(item)
        self.needs_delivery = True

    def deliver_soon(self) -> None:
        """Has the items passed to the handler. The caller holds no mutex, since the handler may run at once."""
        self.needs_delivery = False
        if in_uwsgi_master():  # The master can fork at any time, so it must have no further thread.
            self._deliver()
        elif self._needs_thread():
            with suppress(RuntimeError):  # No thread can start. The next item or the exit delivers.
                if thread := start_in_background(self._run_thread):
                    self._threads = [*filter(Thread.is_alive, self._threads), thread]

    def flush(self, seconds: float) -> None:
        """Delivers now, and waits up to `seconds` for a delivery that is under way in another thread."""
        deadline = time.monotonic() + seconds
        self._deliver()
        while (self._items or not self._turn) and time.monotonic() < deadline:
            current_scheduler().sleep(_POLL_SECONDS)
            self._deliver()

    def finish(self) -> None:
        """Delivers at the exit. A live thread would keep the exit from releasing the locks: see `_exit`."""
        deadline = time.monotonic() + _EXIT_SECONDS
        self.flush(_EXIT_SECONDS)
        while any(map(Thread.is_alive, self._threads)) and time.monotonic() < deadline:
            native_sleep(_POLL_SECONDS)

    def _handle(self, item: _Item) -> None:
        raise NotImplementedError

    def _needs_thread(self) -> bool:
        return bool(self._turn)

    def _run_thread(self) -> None:
        self._deliver()

    def _deliver(self) -> None:
        while self._items and self._take_turn():
            try:
                with suppress(Exception):  # The handler has failed, or another thread has taken the last item.
                    self._handle(self._items.popleft())
            finally:
                self._turn.append(True)

    def _take_turn(self) -> bool:
        try:
            return self._turn.pop()  # Only one thread can succeed.
        except IndexError:
            return False
