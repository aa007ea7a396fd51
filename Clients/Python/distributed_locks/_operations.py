"""The requests other than `acquire`: values without I/O, as their base class is."""

from __future__ import annotations

import math
from typing import Any, Literal

from ._errors import LocksClosedError
from ._options import Names, encode_fields
from ._request import START_TIMEOUT, Kind, Request

Outcome = Literal["not_started", "succeeded", "failed"]

_JOB_OPTIONS = ("each", "zone", "per", "start", "slot", "guarantee", "timeout", "ttl", "hold_at_most", "label")
_OVERRUN_SECONDS = 5.0  # How long a leader may take to end its work without a warning.
EXIT_SECONDS = 5.0  # How long one that never looks at its term may run after a loss.


class JobRequest(Request):
    """`once`. If there is nothing to do, it ends with an `answer` and no grant."""

    op = "once"
    kind: Kind = "job"
    option_names: tuple[str, ...] = _JOB_OPTIONS
    stays_open_after_loss = True  # The release reports how the work has ended.
    outcome: Outcome | None = "not_started"
    """None while the body runs: dlock counts a release without an outcome as an interruption."""

    @property
    def work_outcome(self) -> Literal["released", "succeeded", "failed"]:
        return "released" if self.outcome == "not_started" else self.outcome or "failed"

    def _encode(self, names: Names) -> bytes:
        if "timeout" not in self.options or self.has_timeout:  # Without the option, dlock chooses the wait.
            return super()._encode(names)
        return encode_fields(names, {**self.options, "timeout": None}, self.option_names) + b',"no_timeout":true'

    def release_line(self) -> bytes:
        if self.outcome is None:
            return super().release_line()
        return b'{"op":"release","id":%d,"outcome":"%b"}\n' % (self.id, self.outcome.encode())

    def is_recording(self, now: float) -> bool:
        return not self.answered and now < self.deadline < math.inf

    def _is_answer(self, event: dict[str, Any]) -> bool:
        if "already_done" in event:
            return True
        # The caller of a named slot relies on its work when the call returns.
        return self.options.get("slot") is None and event.get("error") in ("busy", "timed_out")


class RerunRequest(JobRequest):
    """`once` for a slot that may have had its run. It is granted, or fails."""

    option_names = (*_JOB_OPTIONS, "period")

    def _encode(self, names: Names) -> bytes:
        return super()._encode(names) + b',"rerun":true'

    def _is_answer(self, event: dict[str, Any]) -> bool:
        return False


class TermRequest(Request):
    """`lead`: one term of a campaign."""

    op = "lead"
    kind: Kind = "term"
    option_names = ("ttl", "label")
    stays_open_after_loss = True  # For `warning_after` and `is_ignored_after`.
    is_synchronous = False  # Nothing cancels its function.
    _overrun = 0.0
    _seconds_since_loss: float | None = None

    def stop(self) -> None:
        """Fails a wait. A leader keeps its lock, since its work still runs. A signal handler needs no mutex."""
        self.asked_to_end = True
        if self.waiting:
            self.fail(LocksClosedError("The campaign was stopped."))
        self.wake()

    def handle_close(self) -> None:
        self.asked_to_end = True
        self.wake()

    def warning_after(self, seconds: float) -> str | None:
        if not (self.in_use and self.work_should_end) or self._overrun >= _OVERRUN_SECONDS or self._is_loss_ignored:
            return None
        self._overrun += seconds
        if self._overrun < _OVERRUN_SECONDS:
            return None
        cause = "its campaign was stopped" if self.error is None else "it has lost the leadership"
        return (
            f"The leader of {self.title} still runs, {_OVERRUN_SECONDS:g} s after {cause}. "
            "It must stop its work and return when term.wait_lost() returns."
        )

    def is_ignored_after(self, seconds: float) -> bool:
        if not self._is_loss_ignored:
            return False
        # Some of the first call's time has passed before the loss.
        self._seconds_since_loss = 0.0 if self._seconds_since_loss is None else self._seconds_since_loss + seconds
        return self._seconds_since_loss >= EXIT_SECONDS

    @property
    def _is_loss_ignored(self) -> bool:
        return self.in_use and self.is_lost and self.is_synchronous and not (self.is_watched or self.is_loss_simulated)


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


class HistoryRequest(_Query):
    op = "history"
    option_names = ()

    def _is_answer(self, event: dict[str, Any]) -> bool:
        return "history" in event


class ConnectRequest(_Query):
    op = "connect"
    option_names = ("timeout",)
    has_names = False

    def _is_answer(self, event: dict[str, Any]) -> bool:
        return not event.get("error")


class ActionRequest(_Query):
    """`simulate`, for what happens to a lock."""

    op = "simulate"
    option_names: tuple[str, ...] = ("action",)

    def _is_answer(self, event: dict[str, Any]) -> bool:
        return not event.get("error")


class DateRequest(ActionRequest):
    """`simulate`, for the store's date."""

    option_names = ("now", "advance")
    has_names = False
