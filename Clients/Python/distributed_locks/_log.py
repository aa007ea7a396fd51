"""Passes warnings and other messages to `logging`.

A handler can be slow, can fail, and can take a lock itself. So handlers run in a thread or greenlet of their own, which
exists only while there are messages.
"""

from __future__ import annotations

import atexit
import logging
import time
from collections import deque
from contextlib import suppress
from threading import Thread

from ._green import native_sleep, start_in_background
from ._process import current_process, in_uwsgi_master

_MAX_MESSAGES = 1000  # Behind a handler that hangs, the oldest are dropped.
_EXIT_SECONDS = 1.0
_POLL_SECONDS = 0.001

_logger = logging.getLogger("distributed_locks")


class Log:
    """The messages of one process. It has no mutex, so any thread, signal handler or finalizer may use it."""

    def __init__(self) -> None:
        self.process = current_process()
        self.needs_delivery = False
        self._messages: deque[tuple[int, str, Exception | None]] = deque(maxlen=_MAX_MESSAGES)
        self._turn = [True]  # Empty while somebody delivers.
        self._thread: Thread | None = None

    def add(self, level: int, message: str, error: Exception | None = None) -> None:
        """Calls no handler. Somebody must call `deliver_soon`."""
        self._messages.append((level, message, error))
        self.needs_delivery = True

    def deliver_soon(self) -> None:
        """Has the messages passed to the handlers. The caller holds no mutex, since the handlers may run at once."""
        self.needs_delivery = False
        if in_uwsgi_master():  # The master can fork at any time, so it must have no further thread.
            self._deliver()
        elif self._turn:
            with suppress(RuntimeError):  # No thread can start. The next message or the exit delivers.
                self._thread = start_in_background(self._deliver)

    def finish(self) -> None:
        """Delivers at the exit, and waits a short time for a delivery that is under way in another thread."""
        self._deliver()
        deadline = time.monotonic() + _EXIT_SECONDS
        while not self._turn and time.monotonic() < deadline:
            native_sleep(_POLL_SECONDS)
        # A live thread would keep the exit from releasing the locks: see `_exit`.
        while self._thread is not None and self._thread.is_alive() and time.monotonic() < deadline:
            native_sleep(_POLL_SECONDS)

    def _deliver(self) -> None:
        while self._messages and self._take_turn():
            try:
                with suppress(Exception):  # A handler has failed, or another thread has taken the last message.
                    level, message, error = self._messages.popleft()
                    _logger.log(level, message, exc_info=error)  # Without arguments, a % in the message stays as it is.
            finally:
                self._turn.append(True)

    def _take_turn(self) -> bool:
        try:
            return self._turn.pop()  # Only one thread can succeed.
        except IndexError:
            return False


_log = Log()


def current_log() -> Log:
    """A fork leaves the waiting messages to its parent."""
    global _log
    if _log.process is not current_process():
        _log = Log()
    return _log


def warn(message: str) -> None:
    log(logging.WARNING, message)


def log(level: int, message: str, error: Exception | None = None) -> None:
    """The caller holds no mutex. `error` adds its traceback to the record."""
    if _is_wanted(level):
        current_log().add(level, message, error)
        current_log().deliver_soon()


def log_later(level: int, message: str) -> None:
    """For a finalizer, which may run under a mutex. The next step of a connection delivers the message."""
    if _is_wanted(level):
        current_log().add(level, message)


def _is_wanted(level: int) -> bool:
    """A message that the logger would drop need not start a thread."""
    return _logger.getEffectiveLevel() <= level


atexit.register(lambda: current_log().finish())
