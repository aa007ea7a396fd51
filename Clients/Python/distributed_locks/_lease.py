"""A held lock, and what happens at the end of its block."""

from __future__ import annotations

import asyncio
import math
import sys
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING, NoReturn

from ._child import Child
from ._errors import InvalidRequestError, LockError, LockLostError
from ._operations import JobRequest
from ._options import seconds
from ._request import Request
from ._status import time_from
from ._tasks import call_in_loop, require_asyncio
from ._warnings import enter_block

if TYPE_CHECKING:
    from typing_extensions import Self


class Lease:
    """Locks that are held until `release()`, or the end of a `with` block. Dropping the object does not release them."""

    def __init__(self, child: Child, request: Request) -> None:
        self._child = child
        self._request = request
        self._canceller: _Canceller | None = None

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
        """The first of `resources`."""
        return next(iter(self.resources), None)

    @property
    def resources(self) -> tuple[str, ...]:
        """What was picked from `one_of`. Empty for other locks."""
        return tuple(self._request.grant.get("resources") or ())

    def check(self) -> None:
        """Raises LockLostError or LockReleasedError unless the locks are held. It does not ask the store."""
        self._child.check(self._request)

    def wait_lost(self, timeout: float | None = None) -> bool:
        """Waits until the lease is lost, and returns True. It does not release.

        Returns False after `timeout` seconds, after a release, and in a term after `Campaign.stop()`.
        """
        return self._child.wait_lost(self._request, _limit(timeout))

    async def wait_lost_async(self, timeout: float | None = None) -> bool:
        """Like `wait_lost`. Inside `async with`, the loss also cancels the task."""
        return await self._child.wait_lost_async(self._request, _limit(timeout))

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
            self.check()
        except BaseException:
            self._child.abandon(self._request)
            raise
        enter_block(self._child, self._request)
        return self

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        try:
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
        if self._canceller is not None:
            message = "This lease is already in an 'async with' block. Use check() in other tasks."
            raise self._request.named(InvalidRequestError(message))
        task = asyncio.current_task()
        if task is not None:
            self._canceller = _Canceller(task, self._request)

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if isinstance(raised, GeneratorExit):  # A coroutine that is being closed cannot wait.
            self._child.abandon(self._request)
            return
        cancelled_by_loss = self._canceller is not None and self._canceller.undo()
        try:
            await self.release_async()
        except LockError as error:
            if _replaces(error, raised):
                raise
        if cancelled_by_loss and isinstance(raised, asyncio.CancelledError):
            self._request.raise_error()


class Run(Lease):
    """The lease of a job that is due. Only the end of its block releases it, since that tells how the job has ended."""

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
        """Raises InvalidRequestError inside the block, and does nothing after it."""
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
        message = "Only the end of the once() block releases a run, since it records the result. Leave the block instead."
        raise self._request.named(InvalidRequestError(message))


def _limit(timeout: float | None) -> float:
    return math.inf if timeout is None else seconds("timeout", timeout)


def _replaces(error: LockError, raised: BaseException | None) -> bool:
    """Whether the error of a release matters more than the block's. Exits, interrupts and cancellations always pass."""
    if raised is None:
        return True
    return isinstance(error, LockLostError) and isinstance(raised, Exception) and not isinstance(raised, LockLostError)


class _Canceller:
    """Cancels a task once, if its lease is lost before the release."""

    def __init__(self, task: asyncio.Task[object], request: Request) -> None:
        self._task = task
        self._request = request
        self._cancelled = False
        if sys.version_info >= (3, 11):
            self._earlier_cancellations = task.cancelling()
        request.bind(task)
        # A callback runs while the task is suspended, so the cancellation arrives inside the block.
        request.on_change(partial(call_in_loop, task.get_loop(), self._cancel_if_lost))
        if request.error is not None:
            request.wake()

    def _cancel_if_lost(self) -> None:
        if self._request.error is not None and self._request.in_use and not self._cancelled:
            self._cancelled = self._task.cancel(str(self._request.error))

    def undo(self) -> bool:
        """Returns whether the loss, and nothing else, has cancelled the task."""
        self._request.bind(None)
        if sys.version_info >= (3, 11) and self._cancelled:
            return self._task.uncancel() <= self._earlier_cancellations
        return self._cancelled
