"""Warns of code that is allowed, but is most likely a mistake."""

from __future__ import annotations

import sys
from types import FrameType

from ._log import warn
from ._request import Request

_given_topics: set[str] = set()


def warn_of_block_around_loop(request: Request) -> None:
    warn_once(
        "block around a loop",
        f"The request for {request.title} waits for a block around its event loop. "
        "Locks are not re-entrant: pass the lease to the inner code instead.",
    )


def warn_once(topic: str, message: str) -> None:
    """A process gets one warning on each topic."""
    if topic not in _given_topics:
        _given_topics.add(topic)
        _warn(message)


def calling_frame() -> FrameType:
    """The frame that has called this package."""
    frame = sys._getframe()
    while frame.f_back is not None and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    return frame


def _warn(message: str) -> None:
    frame = calling_frame()
    warn(f"{frame.f_code.co_filename}:{frame.f_lineno}: {message}")
