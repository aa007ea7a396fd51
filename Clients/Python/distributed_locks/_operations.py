"""The requests other than `acquire`: values without I/O, as their base class is."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any, Literal

from ._errors import LocksClosedError
from ._options import Name, Names, encode_fields
from ._request import START_TIMEOUT, Request

Outcome = Literal["not_started", "succeeded", "failed"]

_DEFAULT_TTL_SECONDS = 30.0
# A store frees the lock of a dead holder a little after its lease: ZooKeeper by up to a tick, which is 2 s by default.
_LEASE_MARGIN_SECONDS = 5.0
_OVERRUN_SECONDS = 5.0  # How long a leader may take to end its work without a warning.


class JobRequest(Request):
    """`once`. If there is nothing to do, it ends with an `answer` and no grant."""

    op = "once"
    option_names = ("each", "zone", "per", "start", "slot", "guarantee", "timeout", "ttl", "hold_at_most", "label")
    stays_open_after_loss = True  # The release reports how the work has ended.
    is_for_all_machines = True
    outcome: Outcome | None = "not_started"
    """None while the body runs: dlock counts a release without an outcome as an interruption."""

    def __init__(self, name: Name, options: Mapping[str, Any], *, outlasts_dead_holder: bool = False) -> None:
        """With `outlasts_dead_holder`, an at-least-once job without a timeout waits a little longer than a lease.

        Otherwise the retry of a job that has crashed would find the lock busy, and be skipped.
        """
        self.given_options = options
        timeout = options.get("timeout")
        super().__init__(name, {**options, "timeout": 0 if timeout is None else timeout})
        self._waits_for_lease = outlasts_dead_holder and timeout is None and options.get("guarantee") == "at_least_once"
        if self._waits_for_lease:
            self._wait_for_lease(self.options.get("ttl") or _DEFAULT_TTL_SECONDS)

    def use_session_timeout(self, seconds: float) -> None:
        if self._waits_for_lease:
            self._wait_for_lease(seconds)

    def _wait_for_lease(self, seconds: float) -> None:
        self.options = {**self.options, "timeout": seconds + _LEASE_MARGIN_SECONDS}
        self._fields = self._encode(self.names)
        self._seconds_to_answer = self._answer_timeout()

    def _encode(self, names: Names) -> bytes:
        options = self.options
        if options["timeout"] == math.inf:  # For dlock, no timeout means no limit.
            options = {**options, "timeout": None}
        return encode_fields(names, options, self.option_names)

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
    stays_open_after_loss = True  # For `warning_after`.
    _overrun = 0.0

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
        """Nothing else would tell of a leader that never looks at its term: a loss is logged when the work has ended."""
        if not (self.in_use and self.work_should_end) or self._overrun >= _OVERRUN_SECONDS:
            return None
        self._overrun += seconds
        if self._overrun < _OVERRUN_SECONDS:
            return None
        cause = "its campaign was stopped" if self.error is None else "it has lost the leadership"
        return (
            f"The leader of {self.title} still runs, {_OVERRUN_SECONDS:g} s after {cause}. "
            "It must stop its work and return when term.wait_lost() returns."
        )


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
