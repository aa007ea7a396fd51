"""What `on_event` is told, and how it gets there without delaying a lock."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable
from contextvars import Context, copy_context
from dataclasses import dataclass
from typing import Literal

from ._errors import LockLostError
from ._green import current_scheduler
from ._log import log
from ._mailbox import Mailbox
from ._process import current_process
from ._request import Kind, Request

Outcome = Literal[
    "acquired",
    "busy",
    "timed_out",
    "cancelled",
    "unreachable",
    "denied",
    "failed",
    "already_done",
    "released",
    "lost",
    "succeeded",
]

_MAX_EVENTS = 100_000
_LINGER_SECONDS = 0.02
_OUTCOMES: dict[str, Outcome] = {
    "busy": "busy",
    "timed_out": "timed_out",
    "unreachable": "unreachable",
    "denied": "denied",
    "closed": "cancelled",
}


@dataclass(frozen=True)
class LockEvent:
    """What `on_event` gets: the end of a wait, or the end of a hold. Each `acquired` is followed by one `release`."""

    kind: Kind
    """`lock`, `job` or `term`."""
    names: tuple[str | bytes, ...]
    """The names of the request."""
    stage: Literal["acquire", "release"]
    outcome: Outcome
    """For `acquire`: `acquired`, `busy`, `timed_out`, `cancelled`, `unreachable`, `denied` or `failed`; and `already_done`
    for a job that has had its run. For `release`: `released` or `lost`; a job that has run and was not lost has `succeeded`
    or `failed`.
    """
    wait_seconds: float
    """From the request to its grant or failure."""
    hold_seconds: float | None
    """From the grant to the release, also after a loss. None for `acquire`."""
    token: int | None
    """The fencing token of the first name. None without a grant."""
    reason: str | None
    """Why the lock was lost, as in `LockLostError`."""
    timestamp: float
    """When it has happened, by `time.time()`. The callback runs a moment later."""

    @property
    def name(self) -> str | bytes:
        """The first of `names`."""
        return self.names[0]


EventCallback = Callable[[LockEvent], object]


class Events(Mailbox[tuple[EventCallback, Context, LockEvent]]):
    """The events of one process. They do not share the log's thread, which a slow callback would hold up."""

    def __init__(self) -> None:
        super().__init__(_MAX_EVENTS)
        self._is_lingering = False
        self._has_warned = False

    def _handle(self, item: tuple[EventCallback, Context, LockEvent]) -> None:
        callback, context, event = item
        try:
            context.run(callback, event)
        except (Exception, SystemExit) as error:  # noqa: BLE001 (it is logged)
            if not self._has_warned:
                self._has_warned = True
                log(logging.WARNING, "on_event has failed. Further failures are not logged.", error)

    def _needs_thread(self) -> bool:
        return not self._is_lingering and super()._needs_thread()

    def _run_thread(self) -> None:
        """Stays while events keep coming: the start of a thread for each would cost as much as its lock."""
        while self._items:
            self._deliver()
            self._is_lingering = True
            try:
                current_scheduler().sleep(_LINGER_SECONDS)
            finally:
                self._is_lingering = False


_events = Events()


def current_events() -> Events:
    """A fork leaves the waiting events to its parent."""
    global _events
    if _events.process is not current_process():
        _events = Events()
    return _events


class Reporter:
    """Makes the events of one connection's requests. The caller holds its mutex, and may repeat each step."""

    def __init__(self, callback: EventCallback, clock: Callable[[], float]) -> None:
        self.events = current_events()
        self._callback = callback
        self._clock = clock
        self._records: dict[int, _Record] = {}

    def begin(self, request: Request) -> None:
        """Runs in the context of the program's call."""
        if request.can_queue and request.names:
            self._records[request.id] = _Record(self._clock())

    def hold(self, request: Request) -> None:
        record = self._records.get(request.id)
        if record is not None and record.granted_at is None and request.grant:
            record.granted_at = self._clock()
            self._report(request, record, "acquire", "acquired")

    def end(self, request: Request) -> None:
        record = self._records.pop(request.id, None)
        if record is None:
            return
        if record.granted_at is None:
            self._report(request, record, "acquire", _wait_outcome(request))
        else:
            self._report(request, record, "release", "lost" if request.is_lost else request.work_outcome)

    def discard(self, request: Request) -> None:
        """For a request that goes to another child."""
        self._records.pop(request.id, None)

    def _report(self, request: Request, record: _Record, stage: Literal["acquire", "release"], outcome: Outcome) -> None:
        now = self._clock()
        wait_ended_at = now if record.granted_at is None else record.granted_at
        event = LockEvent(
            kind=request.kind,
            names=request.names,
            stage=stage,
            outcome=outcome,
            wait_seconds=wait_ended_at - record.requested_at,
            hold_seconds=now - wait_ended_at if stage == "release" else None,
            token=int(request.grant["tokens"][0]) if request.grant else None,
            reason=request.error.reason if isinstance(request.error, LockLostError) else None,
            timestamp=time.time(),
        )
        self.events.put((self._callback, record.context, event))


class _Record:
    __slots__ = ("context", "granted_at", "requested_at")

    def __init__(self, requested_at: float) -> None:
        self.context = copy_context()
        self.requested_at = requested_at
        self.granted_at: float | None = None


def _wait_outcome(request: Request) -> Outcome:
    if request.answer is not None:
        return _OUTCOMES.get(request.answer.get("error", ""), "already_done")
    if request.error is None:
        return "cancelled"
    return _OUTCOMES.get(request.error.kind, "failed")
