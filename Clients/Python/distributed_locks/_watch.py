"""One caller's wait for the loss of a lease."""

from __future__ import annotations

from collections.abc import Callable

from ._request import Request, nothing


class Watch:
    """Threads and tasks wait for it as they do for a request. A lease can have any number of them."""

    def __init__(self, request: Request) -> None:
        self.request = request
        self._wake: Callable[[], None] = nothing
        self._timed_out = False

    @property
    def answered(self) -> bool:
        return self._timed_out or self.request.work_should_end

    def begin(self) -> None:
        self.request.observers.add(self.wake)

    def end(self) -> None:
        """Needs no mutex."""
        self.request.observers.discard(self.wake)

    def time_out(self) -> None:
        self._timed_out = True
        self.wake()

    def on_change(self, wake: Callable[[], None]) -> None:
        self._wake = wake

    def wake(self) -> None:
        self._wake()
