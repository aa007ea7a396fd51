"""One candidate of a campaign: it requests a term, releases it, and requests the next.

`Campaign` runs the program's function in between.
"""

from __future__ import annotations

import logging
from contextlib import suppress

from ._asyncio import asyncio
from ._blocks import enter_block
from ._child import Child
from ._client import Client
from ._connection import clock
from ._errors import DlockError, InvalidRequestError, LockError, LockLostError, LocksClosedError, NotSentError
from ._green import current_scheduler
from ._lease import Lease
from ._log import log, log_later, warn
from ._operations import TermRequest
from ._options import LeadOptions, Name
from ._pauses import RestartPauses, TermPauses
from ._tasks import require_asyncio

_RESTART_SECONDS = 1.0  # A dlock that dies again and again must not use up a core.
_PAUSE_STEP_SECONDS = 0.02  # A pause has no request that a stop could wake, so it sleeps in steps.


class Election:
    """What the candidates of one campaign share."""

    def __init__(self, client: Client, name: Name, options: LeadOptions, restart: str | None) -> None:
        if restart not in (None, "on_loss", "always"):
            raise InvalidRequestError("restart must be 'on_loss' or 'always'.")
        self.restarts = restart == "always"
        self.client = client
        self.is_of_test = client._program.is_simulation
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
    """The requests of one `run` or `run_async`, of which at most one is open."""

    def __init__(self, election: Election) -> None:
        self._election = election
        self._current: tuple[Child, TermRequest] | None = None
        self._leading_since: float | None = None
        self._pauses = TermPauses()
        self._restart_pauses = RestartPauses()
        self._pause_ends_at = 0.0
        self._requested_at = 0.0
        self._former: TermRequest | None = None
        self._program = election.client._program

    def close(self) -> None:
        """Releases the term without waiting."""
        self._drop_request()

    def next_term(self) -> Lease | None:
        """Ends the current term, and waits for the next. Returns None after a stop. After an exception, call `close`."""
        self.end_term()
        while not self._is_over:
            if self._is_pausing:
                current_scheduler().sleep(_PAUSE_STEP_SECONDS)
                continue
            request = self._election.new_request()
            request.is_synchronous = True
            child = self._begin(request, blocks_thread=True)
            try:
                child.acquire(request)
            except LockError as error:
                self._retry_after(error, child, request)
                continue
            if not self._is_over:
                return self._begin_term(child, request)
        return None

    async def next_term_async(self) -> Lease | None:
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
        return None

    def end_term(self, failure: Exception | None = None) -> bool:
        """Releases the current term, if any, and returns whether the campaign survives `failure`, its work's error."""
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
        return self._election.is_stopped

    @property
    def _is_client_closed(self) -> bool:
        """A campaign that a test has begun on a simulated store must not go on in the real one, even if its thread starts late."""
        client = self._election.client
        if self._election.is_of_test and not client._program.is_simulation:
            return True
        return client._closed or (self._program.is_simulation and client._program is not self._program)

    @property
    def _is_pausing(self) -> bool:
        """Closing the client ends a pause, and the next request then raises."""
        has_former_work = self._former is not None and self._former.is_outlasted
        return (has_former_work or clock() < self._pause_ends_at) and not self._is_client_closed

    def _begin(self, request: TermRequest, *, blocks_thread: bool) -> Child:
        if self._is_client_closed:
            raise request.named(LocksClosedError())
        child = self._election.client._child_for(request, blocks_thread=blocks_thread)
        self._current = (child, request)
        self._requested_at = clock()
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
        self._former = request
        if request.is_lost:
            # If the cleanup has failed, the work may still run.
            if failure is not None and not isinstance(failure, LockLostError):
                log(logging.WARNING, f"The leader of {request.title} has failed after its loss.", failure)
            return True
        if failure is not None:
            return self._restart_after(failure, request)
        self._restart_pauses.reset()
        if began_at is not None:
            self._pause_ends_at = clock() + self._pauses.after_term(ended_at - began_at)
        return True

    def _restart_after(self, failure: Exception, request: TermRequest) -> bool:
        if not self._election.restarts or self._is_over or self._is_client_closed:
            return False
        pause = self._restart_pauses.after_failure(clock() - self._requested_at)
        self._pause_ends_at = clock() + pause
        time = f"in {pause:.0f} s" if pause > 1 else "at once"
        log(logging.ERROR, f"The leader of {request.title} has failed; campaigning again {time}.", failure)
        return True

    def _retry_after(self, error: LockError, child: Child, request: TermRequest) -> None:
        """Raises `error` unless another request can help. dlock itself retries what the store causes."""
        self._drop_request()
        if self._is_over or isinstance(error, (NotSentError, LockLostError)):
            return
        if isinstance(error, DlockError) and child.has_died:
            warn(f"dlock has ended during the campaign for {request.title}; campaigning again.")
            self._pause_ends_at = clock() + _RESTART_SECONDS
        else:
            raise request.named(error)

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
