"""The state of one request, without I/O."""

from __future__ import annotations

import copy
import itertools
import math
from collections.abc import Callable
from typing import Any

from ._errors import LockError, LockLostError, error_from
from ._options import Names, Options, encode_fields

# How many seconds dlock may take before it counts as stopped.
ANSWER_TIMEOUT = 15.0
START_TIMEOUT = 60.0

_ids = itertools.count(1)


def nothing() -> None:
    pass


class Request:
    def __init__(self, names: Names, options: Options) -> None:
        self.id = next(_ids)
        self.names = names
        self._fields = encode_fields(names, options)
        self.timeout = _answer_timeout(options.get("timeout"))  # The keeper counts it down.
        self.grant: dict[str, Any] = {}
        self.deadline = math.inf
        self._deadline_reason = "expired"
        self.error: LockError | None = None
        self.released = False
        self.ended = False
        self.abandoned = False  # Asks the keeper to release it. May be set without the mutex.
        self.wake: Callable[[], None] = nothing  # Called on any thread, with the mutex held.

    @property
    def answered(self) -> bool:
        """Whether the latest step, the acquisition or the release, has its result."""
        if self.error is not None:
            return True
        return self.ended if self.released else bool(self.grant)

    @property
    def in_use(self) -> bool:
        """Whether work may be running under it, even after a loss."""
        return bool(self.grant) and not self.released

    def acquire_line(self, clock: float) -> bytes:
        return b'{"op":"acquire","id":%d,"clock":%.6f,%b}\n' % (self.id, clock, self._fields)

    def release_line(self) -> bytes:
        return b'{"op":"release","id":%d}\n' % self.id

    def apply(self, event: dict[str, Any]) -> None:
        """Applying the latest events a second time changes nothing."""
        kind = event["event"]
        if kind in ("held", "renewed") and event.get("deadline") is not None:
            self.deadline = float(event["deadline"])
            self._deadline_reason = event.get("reason", "expired")
        if kind == "held":
            self.timeout = math.inf
            self.grant = event
            self.wake()
        elif kind == "lost":
            self.fail(error_from("lost", event))
        elif kind == "ended":
            if event.get("error"):
                self.fail(error_from(event["error"], event))
            self.end()

    def end(self) -> None:
        self.ended = True
        self.wake()

    def begin_release(self) -> None:
        self.timeout = ANSWER_TIMEOUT
        self.released = True

    def fail(self, error: LockError) -> None:
        if self.error is None:
            self.error = error
        self.wake()

    def lose(self, reason: str, cause: str) -> None:
        self.fail(LockLostError(f"The lock {self.names!r} was lost: {cause}. Stop the work that it protected.", reason))

    def expire(self) -> None:
        if self._deadline_reason == "held_too_long":
            self.lose(self._deadline_reason, "hold_at_most is about to pass")
        else:
            self.lose(self._deadline_reason, "no renewal was confirmed in time")

    def raise_error(self) -> None:
        if self.error is not None:
            raise copy.copy(self.error)  # Threads must not share a traceback.


def _answer_timeout(timeout: float | None) -> float:
    if timeout is None:
        return math.inf
    if timeout == 0:
        return START_TIMEOUT
    return timeout + ANSWER_TIMEOUT
