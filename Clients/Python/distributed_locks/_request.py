"""The state of one request: a value without I/O, which only its own methods change.

    waiting ──▶ held ──▶ releasing ──▶ over
       │         ↻ renewed              ▲
       │         └─────▶ lost ──────────┤
       └────────────────────────────────┘

A loss is final, but ends nothing: the work may still run. After a KeyboardInterrupt, each step can be repeated.

A request is one call to `dlock serve`, the child process that holds the locks; `apply` takes that child's events. This
class is an acquire. Subclasses, such as that for jobs, override its class attributes and hooks.
"""

from __future__ import annotations

import copy
import enum
import itertools
import logging
import math
import weakref
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Literal, TypeVar

from ._asyncio import asyncio
from ._errors import DlockError, InvalidRequestError, LockError, LockLostError, error_from
from ._log import log_later
from ._options import Names, encode_fields, encode_options, name_bytes, name_tuple, with_option_names, with_seconds

if TYPE_CHECKING:
    from concurrent.futures import Future

Kind = Literal["lock", "job", "term"]

# How many seconds dlock may take before it counts as stopped.
ANSWER_TIMEOUT = 15.0
START_TIMEOUT = 60.0
NO_ANSWER = "dlock does not answer. See whether its process is stopped."
CHANNEL_CLOSED = "this program has closed the descriptors that lead to dlock"
_MAX_MARGIN_SECONDS = 5.0  # The work must end a third of hold_at_most early, but at most this much.

_ids = itertools.count(1)
_Error = TypeVar("_Error", bound=LockError)


class _Phase(enum.Enum):
    WAITING = enum.auto()
    HELD = enum.auto()
    LOST = enum.auto()
    RELEASING = enum.auto()
    OVER = enum.auto()


# Before Python 3.12, a member is slow to look up in its class.
_WAITING, _HELD, _LOST, _RELEASING, _OVER = _Phase


def nothing() -> None:
    pass


class Request:
    """The caller of a method that changes it holds the connection's mutex, unless that method says otherwise."""

    op = "acquire"
    kind: Kind = "lock"
    option_names: tuple[str, ...] = ("timeout", "ttl", "hold_at_most", "shared", "permits", "one_of", "count", "pick", "label")
    has_names = True
    stays_open_after_loss = False  # Whether it is needed until the work has ended, although its locks are gone.
    can_queue = True
    asked_to_end = False  # The work should end, although the lock is still held.
    answer: dict[str, Any] | None = None  # The `ended` of a request that has its result without a grant.
    block_task: weakref.ref[asyncio.Task[object]] | None = None  # The task that has entered its block.
    abandoned_calls: Sequence[Future[object]] = ()  # Threads that work on after its block. The release waits for them.
    is_watched = False  # The work has asked whether the lock is still held.
    is_loss_simulated = False

    def __init__(self, names: Names, options: Mapping[str, Any]) -> None:
        self.id = next(_ids)
        self.names = name_tuple(names)
        self.options = with_seconds(options)
        try:
            self._fields = self._encode(names)
        except InvalidRequestError as error:
            self.named(error)
            raise
        self._phase = _WAITING
        self._seconds_to_answer = self._answer_timeout()
        self._deadline_reason = "expired"
        self._wake: Callable[[], None] = nothing
        self._task: asyncio.Task[object] | None = None
        self.grant: dict[str, Any] = {}
        self.deadline = math.inf
        self.error: LockError | None = None
        self.abandoned = False
        self.observers: set[Callable[[], None]] = set()  # Waits for a loss. The start of the release wakes them too.

    @property
    def title(self) -> str:
        return repr(self.names[0] if len(self.names) == 1 else list(self.names))

    @property
    def name_bytes(self) -> set[bytes]:
        return set(map(name_bytes, self.names))

    @property
    def has_timeout(self) -> bool:
        """Whether the caller has limited the wait."""
        return self.options.get("timeout") not in (None, math.inf)

    @property
    def held(self) -> bool:
        return self._phase is _HELD and not self.abandoned

    @property
    def work_should_end(self) -> bool:
        return self.asked_to_end or not self.held

    @property
    def waiting(self) -> bool:
        return self._phase is _WAITING

    @property
    def answered(self) -> bool:
        """Whether the latest step, the acquisition or the release, has its result."""
        return self._phase is not _WAITING and self._phase is not _RELEASING

    @property
    def in_use(self) -> bool:
        """Whether work may be running under it, even after a loss."""
        return (self._phase is _HELD or self._phase is _LOST) and not self.abandoned

    @property
    def over(self) -> bool:
        """Whether nobody needs the locks or an answer any more."""
        return self._phase is _OVER or self.abandoned

    @property
    def is_lost(self) -> bool:
        return isinstance(self.error, LockLostError)

    @property
    def is_outlasted(self) -> bool:
        """Whether a thread of its block still works, so that the locks must stay although the request is over."""
        return bool(self.abandoned_calls) and not all(call.done() for call in self.abandoned_calls)

    @property
    def work_outcome(self) -> Literal["released", "succeeded", "failed"]:
        return "released"

    @property
    def needs_timer(self) -> bool:
        """Whether somebody waits for an answer or a loss, or a task has to be cancelled at the deadline."""
        return not self.answered or bool(self.observers) or self._task is not None

    @property
    def orphaned(self) -> bool:
        """Whether its task can never go on. A task that has finished may have passed its block on to another."""
        task = self._task
        if task is None or not task.get_loop().is_closed():
            return False
        return not task.done() and self._task is task  # Until the loop was closed, the task could unbind itself.

    def bind(self, task: asyncio.Task[object] | None) -> None:
        """Sets the task that waits for it, or runs its block. Needs no mutex."""
        self._task = task

    def is_recording(self, now: float) -> bool:
        """Whether the answer to the release can rightly be late: dlock retries recording a job's run while the lease lasts."""
        return False

    def handle_close(self) -> None:
        """Called, possibly more than once, when the program has closed its `Locks`."""

    def warning_after(self, seconds: float) -> str | None:
        """Called as time passes. Returns a warning if the program is late."""
        return None

    def is_ignored_after(self, seconds: float) -> bool:
        """Called as time passes. Returns whether only the end of the process can stop work that has lost its lock."""
        return False

    def first_line(self, clock: float) -> bytes:
        return b'{"op":"%b","id":%d,"clock":%.6f,%b}\n' % (self.op.encode(), self.id, clock, self._fields)

    def release_line(self) -> bytes:
        return b'{"op":"release","id":%d}\n' % self.id

    def on_change(self, wake: Callable[[], None]) -> None:
        """`wake` is called on any thread, after an answer or a loss. Needs no mutex."""
        self._wake = wake

    def wake(self) -> None:
        self._wake()
        self._wake_observers()

    def _wake_observers(self) -> None:
        if self.observers:
            for wake in self.observers.copy():
                wake()

    def apply(self, event: dict[str, Any]) -> None:
        """Applies an event of dlock. Applying the latest events a second time changes nothing."""
        kind = event["event"]
        if kind == "held":
            self._set_deadline(event)
            self._hold(event)
        elif kind == "renewed":
            self._set_deadline(event)
        elif kind == "lost":
            self.fail(error_from("lost", event))
        elif kind == "ended":
            self._handle_end(event)
        elif kind == "waiting" and self._phase is _WAITING:
            self._seconds_to_answer = self._answer_timeout() + float(event["seconds"])

    def begin_release(self) -> bool:
        """Returns whether the answer matters. After a loss it does not, and a release that is put off has none."""
        if self.error is not None or self.is_outlasted:
            return False
        self._seconds_to_answer = ANSWER_TIMEOUT
        self._phase = _RELEASING
        self._wake_observers()
        return True

    def end(self) -> None:
        self._phase = _OVER
        self.wake()

    def abandon(self) -> None:
        """Marks the request, so that the monitor thread ends it. Needs no mutex."""
        self.abandoned = True

    def pass_time(self, seconds: float) -> None:
        """Fails a step that dlock has not answered in time."""
        if self.answered:
            return
        self._seconds_to_answer -= seconds
        if self._seconds_to_answer <= 0:
            self.fail(DlockError(NO_ANSWER))

    def fail(self, error: LockError) -> None:
        """Makes a held request lost, and ends any other. The first error stays."""
        if self.error is None and self._phase is not _OVER:
            self.error = error
            if self.grant and isinstance(error, LockLostError):
                subject = "leadership of" if self.kind == "term" else "lock"
                log_later(logging.WARNING, f"The {subject} {self.title} was lost ({error.reason}).")
        self._phase = _LOST if self._phase in (_HELD, _LOST) else _OVER
        self.wake()

    def lose(self, reason: str, cause: str) -> None:
        """A signal handler may call it without the mutex."""
        self.fail(LockLostError(f"The lock {self.title} was lost: {cause}. Stop the work that it protected.", reason))

    def expire(self) -> None:
        if self._deadline_reason == "held_too_long":
            self.lose(self._deadline_reason, self._limit_text())
        else:
            self.lose(self._deadline_reason, "no renewal was confirmed in time")

    def raise_error(self) -> None:
        if self.error is not None:
            error = self.named(copy.copy(self.error))  # Threads must not share a traceback.
            if self.error.__cause__ is not None:
                raise error from self.error.__cause__
            raise error

    def named(self, error: _Error) -> _Error:
        error.names = self.names
        return error

    def _encode(self, names: Names) -> bytes:
        if self.has_names:
            return encode_fields(names, self.options, self.option_names)
        return encode_options({}, self.options, self.option_names)

    def _answer_timeout(self) -> float:
        """Seconds until dlock counts as stopped. A try (timeout 0) may have to wait for a start or a new connection."""
        timeout: float | None = self.options.get("timeout")
        if timeout is None:
            return math.inf
        if timeout == 0:
            return START_TIMEOUT
        return timeout + ANSWER_TIMEOUT

    def _is_answer(self, event: dict[str, Any]) -> bool:
        """Whether this `ended` is the result of a request that has no grant."""
        return False

    def _limit_text(self) -> str:
        limit = self.options.get("hold_at_most") or 0
        margin = min(limit / 3, _MAX_MARGIN_SECONDS)
        return f"with hold_at_most={limit:g}, the work has to end within {round(limit - margin, 3):g} s"

    def _set_deadline(self, event: dict[str, Any]) -> None:
        if event.get("deadline") is not None:
            self.deadline = float(event["deadline"])
            self._deadline_reason = event.get("reason", "expired")

    def _hold(self, grant: dict[str, Any]) -> None:
        if self._phase is _WAITING:
            self.grant = grant
            self._phase = _HELD
        self._wake()

    def _handle_end(self, event: dict[str, Any]) -> None:
        if self._phase is _WAITING and self._is_answer(event):
            self.answer = event
            self.end()
        elif event.get("error") == "invalid":
            self.fail(InvalidRequestError(with_option_names(event.get("message", "invalid"))))
        elif event.get("error"):
            self.fail(error_from(event["error"], event))
        elif self._phase is _RELEASING or self._phase is _OVER:
            self.end()
        # An end that was not asked for, and has no error, means that dlock's input was closed.
        elif self._phase is _WAITING:
            self.fail(DlockError(f"The request has failed: {CHANNEL_CLOSED}. Try again."))
        else:
            self.lose("dlock_ended", CHANNEL_CLOSED)
