"""What `Locks.status`, `Locks.history` and a skipped job return. A value that the store does not know is None."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal

SkipReason = Literal["already_done", "busy"]


@dataclass(frozen=True)
class Participant:
    """A holder or a waiter. The fields are those of `dlock status --json`. An unknown value is None."""

    host: str | None = None
    pid: int | None = None
    user: str | None = None
    label: str | None = None
    mode: str | None = None
    permits: int | None = None
    resource: str | None = None
    wanted_count: int | None = None
    wanted_resources: tuple[str, ...] | None = None
    owner: str | None = None
    token: int | None = None
    sequence: int | None = None
    held_since: datetime | None = None
    held_seconds: float | None = None
    waiting_since: datetime | None = None
    waiting_seconds: float | None = None
    remaining_seconds: float | None = None
    guarded_by: int | None = None
    goes_next: bool = False
    paused: bool = False
    hold: bool = False


@dataclass(frozen=True)
class LastRun:
    """The last recorded run of a job. `state` is "running", "ended", "interrupted" or "unknown".

    `failed` is True if the run has ended with an exit code other than 0, or was interrupted.
    """

    slot: str
    state: str
    began: datetime | None = None
    ended: datetime | None = None
    exit_code: int | None = None
    host: str | None = None
    pid: int | None = None
    label: str | None = None
    failed: bool = False


@dataclass(frozen=True)
class HoldRecord:
    """An attempt of a job, or a command of `dlock run --record`. The fields are those of `dlock history --json`.

    `state` is "running", "ended", "lost", "held_too_long" or "interrupted". The `exit_code` of a function is 0 if it has
    returned, and 1 if it has raised. Only a job has a `slot`: its name, or the start of its period in ISO 8601, which
    `rerun` takes as its `period`.
    """

    state: str
    slot: str | None = None
    began: datetime | None = None
    duration_seconds: float | None = None
    waiting_seconds: float | None = None
    exit_code: int | None = None
    token: int | None = None
    sequence: int | None = None
    resource: str | None = None
    host: str | None = None
    pid: int | None = None
    user: str | None = None
    label: str | None = None
    replaced: bool = False


@dataclass(frozen=True)
class LockStatus:
    """A snapshot, which can be out of date when it arrives. `waiters` are in the order of the queue.

    `last_failure` is the latest attempt of a job that has failed, with either guarantee.
    """

    name: str | bytes
    held: bool
    holders: tuple[Participant, ...] = ()
    waiters: tuple[Participant, ...] = ()
    server: str | None = None
    last_run: LastRun | None = None
    last_failure: HoldRecord | None = None


class Skipped(str):
    """What a function under `@locks.once(...)` returns in place of its result, if it has not run.

    It is false. It is also a string, such as "skipped: busy", so that a task queue can store it as JSON. Celery's
    `get()` then returns plain text.
    """

    reason: SkipReason
    """`already_done` if the slot has its run. That of a period may have failed, or may still run. `busy` if another has
    the lock, and the period is still due. A named slot is skipped only after a success.
    """
    failed: bool
    """Whether the period's run has failed, or was interrupted. The text then says so."""
    last_run: LastRun | None
    """The run that has used up the slot. None if the lock was busy."""

    def __bool__(self) -> Literal[False]:
        return False


def skipped_from(answer: dict[str, Any]) -> Skipped:
    run = _last_run(answer.get("already_done"))
    reason: SkipReason = "busy" if run is None else "already_done"
    failed = run is not None and run.failed
    skipped = Skipped(f"skipped: {reason} (its run has failed)" if failed else f"skipped: {reason}")
    skipped.reason = reason
    skipped.failed = failed
    skipped.last_run = run
    return skipped


def status_from(name: str | bytes, members: dict[str, Any]) -> LockStatus:
    return LockStatus(
        name=name,
        held=members["held"],
        holders=tuple(map(_participant, members["holders"])),
        waiters=tuple(map(_participant, members["waiters"])),
        server=members.get("server"),
        last_run=_last_run(members.get("last_run")),
        last_failure=record_from(members["last_failure"]) if "last_failure" in members else None,
    )


def record_from(members: dict[str, Any]) -> HoldRecord:
    return HoldRecord(**_known(HoldRecord, members))


def time_from(text: str) -> datetime | None:
    """Returns None for a year that `datetime` lacks: other programs write the times in a store."""
    try:
        return datetime.fromisoformat(text.replace("Z", "+00:00"))  # Before Python 3.11, it knows no Z.
    except ValueError:
        return None


_CONVERSIONS: dict[str, Any] = {
    "token": int,
    "sequence": int,
    "wanted_resources": tuple,
    "held_since": time_from,
    "waiting_since": time_from,
    "began": time_from,
    "ended": time_from,
}


def _last_run(members: dict[str, Any] | None) -> LastRun | None:
    return None if members is None else LastRun(**_known(LastRun, members))


def _participant(members: dict[str, Any]) -> Participant:
    return Participant(**_known(Participant, members))


def _known(kind: type[Participant | LastRun | HoldRecord], members: dict[str, Any]) -> dict[str, Any]:
    """Converts the members that `kind` has. A later dlock may send more."""
    known = {key: value for key, value in members.items() if key in kind.__dataclass_fields__}
    for key, convert in _CONVERSIONS.items():
        if key in known:
            known[key] = convert(known[key])
    return known
