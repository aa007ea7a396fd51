"""The errors, and their words in the protocol."""

from __future__ import annotations

from typing import Any


class LockError(Exception):
    """The base of all errors of this package. `kind` is stable; the message may change."""

    kind = "unknown"
    names: tuple[str | bytes, ...] = ()
    """The names of the request. Empty if the error is about no request."""

    @property
    def name(self) -> str | bytes | None:
        """The first of `names`."""
        return next(iter(self.names), None)


class LockBusyError(LockError):
    """Others have the lock, and the timeout was 0."""

    kind = "busy"


class LockTimeoutError(LockError):
    """Others had the lock until the timeout."""

    kind = "timed_out"


class LockLostError(LockError):
    """The lock no longer protects the work. `reason` says why.

    * `expired`: No renewal was confirmed in time.
    * `held_too_long`: `hold_at_most` is about to pass.
    * `revoked`: The lock was released by force.
    * `removed`, `session_ended`: The store no longer has the lock, or its session.
    * `forked`: The lease belongs to the parent of this process.
    * `dlock_ended`: The child process, or the way to it, is gone.
    """

    kind = "lost"

    def __init__(self, message: str, reason: str = "unknown") -> None:
        super().__init__(message)
        self.reason = reason


class LockReleasedError(LockError):
    """The lease was used after its release."""

    kind = "released"


class JobFailedError(LockError):
    """The named slot of an at-most-once job has had its run, which has failed or was interrupted. Repeat it with `rerun`."""

    kind = "job_failed"


class RunNotRecordedError(LockError):
    """At-least-once work has succeeded, but its slot may not be marked. So the work may be repeated.

    That can also happen after a LockLostError.
    """

    kind = "not_recorded"


class StoreError(LockError):
    """The store does not answer (`unreachable`), or answers with an error (`store_failed`)."""

    kind = "store_failed"


class AccessDeniedError(LockError):
    """The store denies access."""

    kind = "denied"


class InvalidRequestError(LockError):
    """The request or the URL is wrong, or no store is named (`invalid`); or the store cannot do it (`unsupported`)."""

    kind = "invalid"


class DlockError(LockError):
    """`dlock` is missing, is too old, has died during a wait, or does not answer; or the client's thread has failed.

    If dlock does not answer, a call fails:

    * after 60 s, for the start of dlock, `try_acquire`, `status`, `history` and `connect`;
    * 15 s after its timeout, for a wait to which you have given one;
    * after 15 s, for a release. The release of a job also gets the rest of its lease, to record the run.
    """

    kind = "dlock"


class NotSentError(DlockError):
    """dlock has ended, or the program has closed its input. The request is unchanged, so a new dlock can take it."""


class LocksClosedError(LockError):
    """`Locks.close()` was called."""

    kind = "closed"

    def __init__(self, message: str = "This Locks object is closed. Create a new one.") -> None:
        super().__init__(message)


_CLASSES: dict[str, type[LockError]] = {
    "busy": LockBusyError,
    "timed_out": LockTimeoutError,
    "job_failed": JobFailedError,
    "not_recorded": RunNotRecordedError,
    "unreachable": StoreError,
    "store_failed": StoreError,
    "denied": AccessDeniedError,
    "invalid": InvalidRequestError,
    "unsupported": InvalidRequestError,
}


def cannot_open(cause: Exception) -> DlockError:
    return DlockError(f"dlock cannot be used: {cause}. Check the limits on open files, threads, processes and memory.")


def unsupported(message: str) -> InvalidRequestError:
    error = InvalidRequestError(message)
    error.kind = "unsupported"
    return error


def error_from(kind: str, event: dict[str, Any]) -> LockError:
    message = event.get("message", kind)
    if kind == "lost":
        return LockLostError(message, event.get("reason", "unknown"))
    error = _CLASSES.get(kind, LockError)(message)
    error.kind = kind
    return error
