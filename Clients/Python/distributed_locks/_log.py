"""Passes warnings to `logging`.

A handler can be slow, can fail, and can take a lock itself. So handlers run in a thread or greenlet of their own, which
exists only while there are warnings.
"""

from __future__ import annotations

import atexit
import logging
import time
from collections import deque
from contextlib import suppress

from ._green import native_sleep, start_in_background
from ._process import current_process, in_uwsgi_master

_MAX_WARNINGS = 1000  # Behind a handler that hangs, the oldest are dropped.
_EXIT_SECONDS = 1.0
_POLL_SECONDS = 0.001

_logger = logging.getLogger("distributed_locks")


class Log:
    """The warnings of one process. It has no mutex, so any thread, signal handler or finalizer may use it."""

    def __init__(self) -> None:
        self.process = current_process()
        self.needs_delivery = False
        self._messages: deque[str] = deque(maxlen=_MAX_WARNINGS)
        self._turn = [True]  # Empty while somebody delivers.

    def add(self, message: str) -> None:
        """Calls no handler. Somebody must call `deliver_soon`."""
        self._messages.append(message)
        self.needs_delivery = True

    def deliver_soon(self) -> None:
        """Has the warnings passed to the handlers. The caller holds no mutex, since the handlers may run at once."""
        self.needs_delivery = False
        if in_uwsgi_master():  # The master can fork at any time, so it must have no further thread.
            self._deliver()
        elif self._turn:
            with suppress(RuntimeError):  # No thread can start. The next warning or the exit delivers.
                start_in_background(self._deliver)

    def finish(self) -> None:
        """Delivers at the exit, and waits a short time for a delivery that is under way in another thread."""
        self._deliver()
        deadline = time.monotonic() + _EXIT_SECONDS
        while not self._turn and time.monotonic() < deadline:
            native_sleep(_POLL_SECONDS)

    def _deliver(self) -> None:
        while self._messages and self._take_turn():
            try:
                with suppress(Exception):  # A handler has failed, or another thread has taken the last message.
                    _logger.warning("%s", self._messages.popleft())
            finally:
                self._turn.append(True)

    def _take_turn(self) -> bool:
        try:
            return self._turn.pop()  # Only one thread can succeed.
        except IndexError:
            return False


_log = Log()


def current_log() -> Log:
    """A fork leaves the waiting warnings to its parent."""
    global _log
    if _log.process is not current_process():
        _log = Log()
    return _log


def warn(message: str) -> None:
    """The caller holds no mutex."""
    log = current_log()
    log.add(message)
    log.deliver_soon()


atexit.register(lambda: current_log().finish())
