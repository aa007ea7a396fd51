"""A held lock, and what happens at the end of its block."""

from __future__ import annotations

import math
from contextlib import nullcontext
from datetime import datetime
from typing import NoReturn, cast

from ._asyncio import asyncio, running_loop
from ._blocks import enter_block
from ._canceller import BlockCanceller, LeaderCanceller
from ._child import Child
from ._errors import InvalidRequestError, LockError, LockLostError
from ._offloaded import abandoned_calls
from ._operations import JobRequest
from ._options import Duration, in_seconds, seconds
from ._request import Request
from ._status import time_from
from ._tasks import require_asyncio
from ._typing import Self


class Lease:
    """Locks that are held until `release()`, or the end of a `with` block. Dropping the object does not release them.

    After a loss, leaving a block raises LockLostError, with the block's own exception as its `__context__`.
    `KeyboardInterrupt`, `SystemExit` and a cancellation from elsewhere pass unchanged. Before Python 3.11, a cancellation
    that coincides with a loss becomes LockLostError too.

    In `async with`, a loss also cancels the task that has entered the block. That does not stop tasks that the block does
    not await.

    No cancellation stops the thread of an `asyncio.to_thread`. So the locks stay until such a thread has ended, although
    the block is left at once. In that thread, `check()` then raises, and `wait_lost` returns. This does not hold for
    `run_in_executor`, or the threads of other libraries.
    """

    _leader_canceller: LeaderCanceller | None = None  # Only for a term of `run_async`.

    def __init__(self, child: Child, request: Request) -> None:
        self._child = child
        self._request = request
        self._canceller: BlockCanceller | None = None

    @property
    def token(self) -> int:
        """The fencing token of the first name or resource. Send it with each write."""
        return int(self._request.grant["tokens"][0])

    @property
    def tokens(self) -> tuple[int, ...]:
        """The fencing tokens, in the order of the names, or of `resources`."""
        return tuple(map(int, self._request.grant["tokens"]))

    @property
    def guard_token(self) -> int:
        """`token` without DLOCK_TOKEN_OFFSET, for a guarded write in the store itself."""
        return int(self._request.grant["guard_tokens"][0])

    @property
    def resource(self) -> str | None:
        """The first of `resources`, or None."""
        return next(iter(self.resources), None)

    @property
    def resources(self) -> tuple[str, ...]:
        """What was picked from `one_of`. Empty for other locks."""
        return tuple(self._request.grant.get("resources") or ())

    def check(self) -> None:
        """Raises LockLostError or LockReleasedError unless the locks are held. It does not ask the store.

        If dlock is killed or stopped, it raises before another client can get the lock.

        It usually returns at once, but can block for up to 1 s, also in an event loop. That happens if the program was
        blocked past a lease's deadline, and many events from dlock are unread. It then waits to see whether a renewal is
        among them.
        """
        self._request.is_watched = True
        self._child.check(self._request)

    def wait_lost(self, timeout: Duration | None = None) -> bool:
        """Waits until the work has to end: at a loss, a release, or the stop of a term's campaign. It does not release.

        With a timeout above zero, it returns False only when that has passed. So this loop ends in all three cases:
        `while not lease.wait_lost(timeout=1): work()`. With no timeout or with 0, only a loss gives True.
        """
        self._request.is_watched = True
        limit = _limit(timeout)
        leader = self._leader_canceller
        if leader is not None and limit > 0 and running_loop() is leader.loop:
            message = "wait_lost() would block the event loop. Pass an async function to run_async(), and await wait_lost_async()."
            raise self._request.named(InvalidRequestError(message))
        is_lost = self._child.wait_lost(self._request, limit)
        return is_lost or self._ends_loop(limit)

    async def wait_lost_async(self, timeout: Duration | None = None) -> bool:
        """Like `wait_lost`. Inside `async with`, the loss also cancels the task. Under `run_async`, it does so only 3 s later."""
        self._request.is_watched = True
        limit = _limit(timeout)
        leader = self._leader_canceller
        with nullcontext() if leader is None or limit == 0 else leader.watching():
            if leader is not None and limit > 0:
                await asyncio.sleep(0)  # A loop that ignores the result would otherwise never yield to its cancellation.
            is_lost = await self._child.wait_lost_async(self._request, limit)
            return is_lost or self._ends_loop(limit)

    def _ends_loop(self, limit: float) -> bool:
        """After a stop or a release, each wait returns at once. A loop that is paced by the timeout would then spin."""
        return 0 < limit < math.inf and self._request.work_should_end

    def release(self) -> None:
        """Releases the locks. The first call raises LockLostError if they were lost; later calls do nothing."""
        self._child.release(self._request)

    async def release_async(self) -> None:
        """Like `release`. A cancellation ends the wait for the answer, but not the release."""
        await self._child.release_async(self._request)

    def __repr__(self) -> str:
        return f"<{type(self).__name__} {self._request.title} token={self.token}>"

    def __enter__(self) -> Self:
        try:
            self._child.check(self._request)
        except BaseException:
            self._child.abandon(self._request)
            raise
        enter_block(self._child, self._request)
        return self

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        try:
            if running_loop() is not None:
                self._outlast_threads()
            self.release()
        except LockError as error:
            if _replaces(error, raised):
                raise

    async def __aenter__(self) -> Self:
        try:
            require_asyncio(self._request)
        except LockError:
            self._child.abandon(self._request)
            raise
        self.__enter__()
        self._cancel_task_on_loss()
        return self

    def _cancel_task_on_loss(self) -> None:
        if self._canceller is not None or self._leader_canceller is not None:
            message = "This lease is already in an 'async with' block, or in run_async(). Use check() in other tasks."
            raise self._request.named(InvalidRequestError(message))
        task = asyncio.current_task()
        if task is not None:
            self._request.is_watched = True
            self._canceller = BlockCanceller(task, self._request)

    def _outlast_threads(self) -> None:
        """Puts the release off while the block's cancelled calls of `asyncio.to_thread` still run."""
        request = self._request
        if not request.in_use:
            return
        request.abandoned_calls = abandoned_calls(request)
        for call in request.abandoned_calls:
            call.add_done_callback(self._release_if_left)

    def _release_if_left(self, call: object) -> None:
        """Runs in the call's thread, so that the release is sent before `asyncio.run` returns."""
        if self._request.over:
            self._child.abandon(self._request)

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if isinstance(raised, GeneratorExit):  # A coroutine that is being closed cannot wait.
            self._child.abandon(self._request)
            return
        cancelled_by_loss = self._canceller is not None and self._canceller.undo()
        try:
            self._outlast_threads()
            await self.release_async()
        except LockError as error:
            if _replaces(error, raised):
                raise
        if cancelled_by_loss and isinstance(raised, asyncio.CancelledError):
            self._request.raise_error()


class Run(Lease):
    """The lease of a job that is due. Only the end of the job's function releases it, and records the result."""

    _request: JobRequest

    @property
    def period_start(self) -> datetime | None:
        """The start of the period by the store's clock, with the offset of the job's zone. None for a `slot`."""
        return self._time("period_start")

    @property
    def period_end(self) -> datetime | None:
        """The start of the next period. None for a `slot`."""
        return self._time("period_end")

    def release(self) -> None:
        """Raises InvalidRequestError inside the job, and does nothing after it."""
        self._require_outcome()
        super().release()

    async def release_async(self) -> None:
        """Like `release`."""
        self._require_outcome()
        await super().release_async()

    def __enter__(self) -> NoReturn:
        self._refuse_release()

    def _time(self, field: str) -> datetime | None:
        text = self._request.grant.get(field)
        return None if text is None else time_from(text)

    def _require_outcome(self) -> None:
        if self._request.in_use and self._request.outcome is None:
            self._refuse_release()

    def _refuse_release(self) -> NoReturn:
        message = "Only the end of the job releases a run, since it records the result. Leave its function instead."
        raise self._request.named(InvalidRequestError(message))


class PeriodRun(Run):
    """The run of a job with `each` or `per`, which always has a period."""

    @property
    def period_start(self) -> datetime:
        """The start of the period by the store's clock, with the offset of the job's zone.

        Take the date from it, not from `datetime.now()`: its `date()` is the local date.
        """
        return cast(datetime, super().period_start)

    @property
    def period_end(self) -> datetime:
        """The start of the next period."""
        return cast(datetime, super().period_end)


def _limit(timeout: Duration | None) -> float:
    return math.inf if timeout is None else seconds("timeout", in_seconds(timeout))


def _replaces(error: LockError, raised: BaseException | None) -> bool:
    """Whether the error of a release matters more than the block's. Exits, interrupts and cancellations always pass."""
    if raised is None:
        return True
    return isinstance(error, LockLostError) and isinstance(raised, Exception) and not isinstance(raised, LockLostError)
