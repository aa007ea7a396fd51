"""Cancels the task that works under a lease, when that work has to end."""

from __future__ import annotations

import asyncio
import sys
from functools import partial

from ._request import Request
from ._tasks import call_in_loop


class Canceller:
    """Cancels a task once, if its lease is lost before the release. With `on_stop`, also if its campaign is stopped."""

    def __init__(self, task: asyncio.Task[object] | None, request: Request, *, on_stop: bool = False) -> None:
        self._task = task
        self._request = request
        self._on_stop = on_stop
        self._cancelled = False
        if task is None:  # Other code than a task drives the coroutine.
            return
        if sys.version_info >= (3, 11):
            self._earlier_cancellations = task.cancelling()
        request.bind(task)
        # A callback runs while the task is suspended, so the cancellation arrives inside the block.
        request.on_change(partial(call_in_loop, task.get_loop(), self._cancel_if_needed))
        if self._cause() is not None:
            request.wake()

    def _cause(self) -> str | None:
        if self._request.error is not None:
            return str(self._request.error)
        if self._on_stop and self._request.asked_to_end:
            return f"The campaign for {self._request.title} was stopped."
        return None

    def _cancel_if_needed(self) -> None:
        cause = self._cause()
        if self._task is None or cause is None:
            return
        if self._request.in_use and not self._cancelled:
            self._cancelled = self._task.cancel(cause)

    def undo(self) -> bool:
        """Returns whether this object, and nothing else, has cancelled the task. Begin the release before any `await`."""
        self._request.bind(None)
        if sys.version_info >= (3, 11) and self._task is not None and self._cancelled:
            return self._task.uncancel() <= self._earlier_cancellations
        return self._cancelled
