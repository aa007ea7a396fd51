"""The requests other than `acquire`: values without I/O, as their base class is."""

from __future__ import annotations

import math
from typing import Any, Literal

from ._errors import LocksClosedError
from ._request import START_TIMEOUT, Request

Outcome = Literal["not_started", "succeeded", "failed"]


class JobRequest(Request):
    """`once`. If there is nothing to do, it ends with an `answer` and no grant."""

    op = "once"
    option_names = ("each", "zone", "per", "start", "slot", "guarantee", "timeout", "ttl", "hold_at_most", "label")
    has_outcome = True
    is_for_all_machines = True
    outcome: Outcome | None = "not_started"
    """None while the body runs: dlock counts a release without an outcome as an interruption."""

    def release_line(self) -> bytes:
        if self.outcome is None:
            return super().release_line()
        return b'{"op":"release","id":%d,"outcome":"%b"}\n' % (self.id, self.outcome.encode())

    def is_recording(self, now: float) -> bool:
        return not self.answered and now < self.deadline < math.inf

    def _is_answer(self, event: dict[str, Any]) -> bool:
        return "already_done" in event or event.get("error") in ("busy", "timed_out")


class TermRequest(Request):
    """`lead`: one term of a campaign."""

    op = "lead"
    option_names = ("ttl", "label")
    is_for_all_machines = True

    def stop(self) -> None:
        """Fails a wait. A leader keeps its lock, since its work still runs. A signal handler needs no mutex."""
        self.asked_to_end = True
        if self.waiting:
            self.fail(LocksClosedError("The campaign was stopped."))
        self.wake()


class _Query(Request):
    """A request that takes no lock."""

    can_queue = False

    def first_line(self, clock: float) -> bytes:
        members = b"," + self._fields if self._fields else b""
        return b'{"op":"%b","id":%d%b}\n' % (self.op.encode(), self.id, members)

    def _answer_timeout(self) -> float:
        return START_TIMEOUT if self.options.get("timeout") is None else super()._answer_timeout()


class StatusRequest(_Query):
    op = "status"
    option_names = ()

    def _is_answer(self, event: dict[str, Any]) -> bool:
        return "status" in event


class ConnectRequest(_Query):
    op = "connect"
    option_names = ("timeout",)
    has_names = False

    def _is_answer(self, event: dict[str, Any]) -> bool:
        return not event.get("error")
