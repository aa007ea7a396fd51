"""Cancels the task that works under a lease, when that work has to end."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from ._asyncio import asyncio, running_loop
from ._log import warn
from ._request import Request
from ._tasks import call_in_loop

_GRACE_SECONDS = 3.0  # With the default lease, a loss is reported 5 s before another process can lead.


class BlockCanceller:
    """Cancels the task of an `async with` block once, if its lease is lost before the release."""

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


class LeaderCanceller:
    """Cancels the task of a leader's function once, at a loss or a stop.

    A task that learns of the end from `wait_lost_async` gets a grace first: the code after that wait stops the work, and a
    cancellation would skip or interrupt it. But the task may also go on, or wait for the endless children of a TaskGroup.
    """

    def __init__(self, task: asyncio.Task[None], request: Request) -> None:
        self.has_cancelled = False
        self.loop = task.get_loop()
        self._task = task
        self._request = request
        self._is_watching = False
        self._grace: asyncio.TimerHandle | None = None
        request.on_change(partial(call_in_loop, self.loop, self._cancel_if_needed))
        if request.work_should_end:
            request.wake()

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Surrounds a wait for the loss, in any task."""
        if running_loop() is not self.loop or asyncio.current_task() is not self._task:
            yield
            return
        self._is_watching = True
        try:
            yield
            if self._request.work_should_end and self._grace is None:
                self._grace = self.loop.call_later(_GRACE_SECONDS, self._end_grace)
        finally:
            self._is_watching = False
            if self._request.work_should_end:  # The wait may have ended otherwise, as by `asyncio.timeout`.
                self.loop.call_soon(self._cancel_if_needed)

    def _cancel_if_needed(self) -> None:
        if not self._is_watching and self._grace is None:
            self._cancel()

    def _end_grace(self) -> None:
        if self.has_cancelled:
            return
        self._cancel()
        if self.has_cancelled:
            warn(
                f"The leader of {self._request.title} is cancelled, since it still runs {_GRACE_SECONDS:g} s after "
                "wait_lost_async() has returned. End its work and its tasks then, or leave out that wait."
            )

    def _cancel(self) -> None:
        if self.has_cancelled:
            return
        if self._request.error is not None:
            self.has_cancelled = self._task.cancel(str(self._request.error))
        elif self._request.asked_to_end:
            self.has_cancelled = self._task.cancel(f"The campaign for {self._request.title} was stopped.")
