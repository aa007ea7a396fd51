"""The result of `Locks.lead`, and its loops.

The iterators are classes, not generators: an async generator would release only in a later task.
"""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from contextlib import suppress
from typing import TYPE_CHECKING, NoReturn

from ._child import Child
from ._errors import DlockError, InvalidRequestError, LockError, LockLostError
from ._green import current_scheduler
from ._lease import Lease
from ._log import warn
from ._operations import TermRequest
from ._options import LeadOptions, Name
from ._tasks import require_asyncio
from ._warnings import enter_block

if TYPE_CHECKING:
    from typing_extensions import Self

    from ._locks import Locks

_RESTART_SECONDS = 1.0  # A dlock that dies again and again must not use up a core.


class Campaign:
    """The terms of a leader, for `for` or `async for`. Each loop is a candidate, and releases its term when it ends."""

    def __init__(self, locks: Locks, name: Name, options: LeadOptions) -> None:
        self._locks = locks
        self._name = name
        self._options = options
        self._stopped = False
        self._open: dict[TermRequest, Child] = {}
        self._new_request()  # Refuses a wrong option here, and not in the thread that loops.

    def stop(self) -> None:
        """Ends the loop for good. Any thread or signal handler may call it; it does not wait.

        A standby leaves the queue. A leader's `wait_lost()` returns False, and it leads until its body has ended.
        """
        self._stopped = True
        for request, child in self._open.copy().items():
            child.change(request.stop)

    def __iter__(self) -> Terms:
        return Terms(self)

    def __aiter__(self) -> Terms:
        return Terms(self)

    def _new_request(self) -> TermRequest:
        return TermRequest(self._name, self._options)

    if not TYPE_CHECKING:  # A type checker reports these mistakes only if it does not see the methods.

        def _refuse(self, *arguments: object, **options: object) -> NoReturn:
            raise InvalidRequestError("The result of lead() is for a loop. Write 'for term in locks.lead(...):'.")

        __call__ = __enter__ = __exit__ = __aenter__ = __aexit__ = _refuse


class Terms:
    """The iterator of one loop. Only that loop refers to it, so `break`, `return` and exceptions finalize it at once.

    A traceback keeps the variables of its frames, often until a garbage collection. So no frame that waits or raises may
    refer to the iterator, and a `_Candidate` does the work.
    """

    def __init__(self, campaign: Campaign) -> None:
        self._candidate = _Candidate(campaign)

    def close(self) -> None:
        """Releases the term without waiting, and ends the iteration. Only for an iterator that is kept in a variable."""
        self._candidate.close()

    def __del__(self) -> None:
        if hasattr(self, "_candidate"):  # An interrupt can end __init__.
            self._candidate.close()

    def __iter__(self) -> Self:
        return self

    def __aiter__(self) -> Self:
        return self

    def __next__(self) -> Lease:
        candidate = self._candidate
        del self  # This frame can become part of a traceback.
        return candidate.next_term()

    def __anext__(self) -> Coroutine[None, None, Lease]:
        return self._candidate.next_term_async()


class _Candidate:
    """The requests of one loop, of which at most one is open."""

    def __init__(self, campaign: Campaign) -> None:
        self._campaign = campaign
        self._current: tuple[Child, TermRequest] | None = None
        self._closed = False

    def close(self) -> None:
        self._closed = True
        self._drop_request()

    def next_term(self) -> Lease:
        try:
            if self._current is not None:
                child, request = self._current
                with suppress(LockLostError):
                    child.release(request)
                self._end_term(request)
            while not self._is_over:
                child, request = self._begin(self._campaign._new_request(), blocks_thread=True)
                try:
                    child.acquire(request)
                except LockError as error:
                    current_scheduler().sleep(self._pause_after(error, child, request))
                    continue
                if not self._is_over:
                    return self._term(child, request)
            raise StopIteration
        except BaseException:
            self.close()
            raise

    async def next_term_async(self) -> Lease:
        try:
            if self._current is not None:
                child, request = self._current
                with suppress(LockLostError):
                    await child.release_async(request)
                self._end_term(request)
            while not self._is_over:
                request = self._campaign._new_request()
                require_asyncio(request)
                child, _ = self._begin(request, blocks_thread=False)
                try:
                    await child.acquire_async(request)
                except LockError as error:
                    await asyncio.sleep(self._pause_after(error, child, request))
                    continue
                if not self._is_over:
                    request.bind(asyncio.current_task())  # The term ends if the task's loop is closed.
                    return self._term(child, request)
            raise StopAsyncIteration
        except BaseException:
            self.close()
            raise

    @property
    def _is_over(self) -> bool:
        return self._closed or self._campaign._stopped

    def _begin(self, request: TermRequest, *, blocks_thread: bool) -> tuple[Child, TermRequest]:
        child = self._campaign._locks._child_for(request, blocks_thread=blocks_thread)
        self._current = (child, request)
        self._campaign._open[request] = child
        if self._campaign._stopped:  # `stop` may have missed this request.
            child.change(request.stop)
        return child, request

    def _term(self, child: Child, request: TermRequest) -> Lease:
        self._campaign._locks._warn_of_store(child, request)
        enter_block(child, request)
        return Lease(child, request)

    def _end_term(self, request: TermRequest) -> None:
        self._drop_request()
        if isinstance(request.error, LockLostError):
            self._warn_of_loss(request, request.error)

    def _pause_after(self, error: LockError, child: Child, request: TermRequest) -> float:
        """Returns the seconds until the next request, or raises `error`. dlock itself retries what the store causes."""
        self._drop_request()
        if self._is_over:
            return 0
        if isinstance(error, LockLostError):
            self._warn_of_loss(request, error)
            return 0
        if isinstance(error, DlockError) and child.has_died:
            warn(f"dlock has ended during the campaign for {request.title}; campaigning again.")
            return _RESTART_SECONDS
        raise request.named(error)

    def _warn_of_loss(self, request: TermRequest, loss: LockLostError) -> None:
        sequel = "" if self._is_over else "; campaigning again"
        warn(f"The leadership of {request.title} was lost ({loss.reason}){sequel}.")

    def _drop_request(self) -> None:
        if self._current is not None:
            child, request = self._current
            child.abandon(request)
            self._campaign._open.pop(request, None)
            self._current = None
