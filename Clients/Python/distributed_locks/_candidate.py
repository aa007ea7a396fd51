"""One candidate of a campaign: it requests a term, releases it, and requests the next.

`Campaign` runs the program's work in between, in a function or in the body of a loop.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress

from ._blocks import enter_block
from ._child import Child
from ._client import Client
from ._connection import clock
from ._errors import DlockError, LockError, LockLostError, NotSentError
from ._green import current_scheduler
from ._lease import Lease
from ._log import log, log_later, warn
from ._operations import TermRequest
from ._options import LeadOptions, Name
from ._pauses import TermPauses
from ._tasks import require_asyncio
from ._warnings import warn_of_short_terms

_RESTART_SECONDS = 1.0  # A dlock that dies again and again must not use up a core.
_PAUSE_STEP_SECONDS = 0.02  # A pause has no request that a stop could wake, so it sleeps in steps.


class Election:
    """What the candidates of one campaign share."""

    def __init__(self, client: Client, name: Name, options: LeadOptions) -> None:
        self.client = client
        self.name = name
        self._options = options
        self.is_stopped = False
        self._open: dict[TermRequest, Child] = {}

    def new_request(self) -> TermRequest:
        return TermRequest(self.name, self._options)

    def add(self, request: TermRequest, child: Child) -> None:
        self._open[request] = child
        if self.is_stopped:  # `stop` may have missed this request.
            child.change(request.stop)

    def remove(self, request: TermRequest) -> None:
        self._open.pop(request, None)

    def stop(self) -> None:
        self.is_stopped = True
        for request, child in self._open.copy().items():
            child.change(request.stop)


class Candidate:
    """The requests of one loop or one `run`, of which at most one is open."""

    def __init__(self, election: Election) -> None:
        self._election = election
        self._current: tuple[Child, TermRequest] | None = None
        self._closed = False
        self._leading_since: float | None = None
        self._pauses = TermPauses()
        self._pause_ends_at = 0.0

    def close(self) -> None:
        """Releases the term without waiting, and requests no other. A finalizer may call it."""
        self._closed = True
        self._drop_request()

    def next_term(self) -> Lease | None:
        """Ends the current term, and waits for the next. Returns None after a stop."""
        try:
            self.end_term()
            while not self._is_over:
                if self._is_pausing:
                    current_scheduler().sleep(_PAUSE_STEP_SECONDS)
                    continue
                request = self._election.new_request()
                child = self._begin(request, blocks_thread=True)
                try:
                    child.acquire(request)
                except LockError as error:
                    self._retry_after(error, child, request)
                    continue
                if not self._is_over:
                    return self._begin_term(child, request)
            self.close()
            return None
        except BaseException:
            self.close()
            raise

    async def next_term_async(self) -> Lease | None:
        try:
            await self.end_term_async()
            while not self._is_over:
                if self._is_pausing:
                    await asyncio.sleep(_PAUSE_STEP_SECONDS)
                    continue
                request = self._election.new_request()
                require_asyncio(request)
                child = self._begin(request, blocks_thread=False)
                try:
                    await child.acquire_async(request)
                except LockError as error:
                    self._retry_after(error, child, request)
                    continue
                if not self._is_over:
                    request.bind(asyncio.current_task())  # The term ends if the task's loop is closed.
                    return self._begin_term(child, request)
            self.close()
            return None
        except BaseException:
            self.close()
            raise

    def end_term(self, failure: Exception | None = None) -> bool:
        """Releases the current term, if there is one, and returns whether it was lost. `failure` is the error of its work."""
        if self._current is None:
            return False
        child, request = self._current
        ended_at = clock()
        with suppress(LockLostError):
            child.release(request)
        return self._finish_term(request, ended_at, failure)

    async def end_term_async(self, failure: Exception | None = None) -> bool:
        if self._current is None:
            return False
        child, request = self._current
        ended_at = clock()
        with suppress(LockLostError):
            await child.release_async(request)
        return self._finish_term(request, ended_at, failure)

    @property
    def _is_over(self) -> bool:
        return self._closed or self._election.is_stopped

    @property
    def _is_pausing(self) -> bool:
        """Closing the client ends a pause, and the next request then raises."""
        return clock() < self._pause_ends_at and not self._election.client._closed

    def _begin(self, request: TermRequest, *, blocks_thread: bool) -> Child:
        child = self._election.client._child_for(request, blocks_thread=blocks_thread)
        self._current = (child, request)
        self._election.add(request, child)
        return child

    def _begin_term(self, child: Child, request: TermRequest) -> Lease:
        enter_block(child, request)
        term = Lease(child, request)
        log(logging.INFO, f"This process leads {request.title}, in term {term.token}.")
        self._leading_since = clock()
        return term

    def _finish_term(self, request: TermRequest, ended_at: float, failure: Exception | None) -> bool:
        began_at = self._leading_since
        self._drop_request()
        if isinstance(request.error, LockLostError):
            self._warn_of_loss(request, request.error, failure)
            return True
        if began_at is not None and failure is None and not self._is_over:
            pause = self._pauses.after_term(ended_at - began_at)
            self._pause_ends_at = clock() + pause
            if pause > 0:
                warn_of_short_terms(request)
        return False

    def _retry_after(self, error: LockError, child: Child, request: TermRequest) -> None:
        """Raises `error` unless another request can help. dlock itself retries what the store causes."""
        self._drop_request()
        if self._is_over or isinstance(error, NotSentError):
            return
        if isinstance(error, LockLostError):
            self._warn_of_loss(request, error, None)
        elif isinstance(error, DlockError) and child.has_died:
            warn(f"dlock has ended during the campaign for {request.title}; campaigning again.")
            self._pause_ends_at = clock() + _RESTART_SECONDS
        else:
            raise request.named(error)

    def _warn_of_loss(self, request: TermRequest, loss: LockLostError, failure: Exception | None) -> None:
        """Another error of the work is logged too: if its cleanup has failed, the work may still run."""
        sequel = "" if self._is_over or self._election.client._closed else "; campaigning again"
        error = None if isinstance(failure, LockLostError) else failure
        log(logging.WARNING, f"The leadership of {request.title} was lost ({loss.reason}){sequel}.", error)

    def _drop_request(self) -> None:
        if self._current is None:
            return
        child, request = self._current
        if self._leading_since is not None:
            self._leading_since = None
            log_later(logging.INFO, f"This process no longer leads {request.title}.")
        child.abandon(request)
        self._election.remove(request)
        self._current = None
