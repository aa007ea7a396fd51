"""Passes warnings and other messages to `logging`, whose handlers must not delay a lock."""

from __future__ import annotations

import logging
from typing import Optional

from ._mailbox import Mailbox
from ._process import current_process

_MAX_MESSAGES = 1000

_logger = logging.getLogger("distributed_locks")
_Message = tuple[int, str, Optional[BaseException]]


class Log(Mailbox[_Message]):
    def __init__(self) -> None:
        super().__init__(_MAX_MESSAGES)

    def add(self, level: int, message: str, error: BaseException | None = None) -> None:
        """Calls no handler. Somebody must call `deliver_soon`."""
        self.put((level, message, error))

    def _handle(self, item: _Message) -> None:
        level, message, error = item
        _logger.log(level, message, exc_info=error)  # Without arguments, a % in the message stays as it is.


_log = Log()


def current_log() -> Log:
    """A fork leaves the waiting messages to its parent."""
    global _log
    if _log.process is not current_process():
        _log = Log()
    return _log


def warn(message: str) -> None:
    log(logging.WARNING, message)


def log(level: int, message: str, error: BaseException | None = None) -> None:
    """The caller holds no mutex. `error` adds its traceback to the record."""
    if _is_wanted(level):
        current_log().add(level, message, error)
        current_log().deliver_soon()


def log_later(level: int, message: str) -> None:
    """For a caller that may hold a mutex. The next step of a connection delivers the message."""
    if _is_wanted(level):
        current_log().add(level, message)


def _is_wanted(level: int) -> bool:
    """A message that the logger would drop need not start a thread."""
    return _logger.getEffectiveLevel() <= level
