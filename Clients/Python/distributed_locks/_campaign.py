"""The result of `Locks.lead`: it runs a function for each term, or gives the terms to a loop.

The iterators are classes, not generators: an async generator would release only in a later task.
"""

from __future__ import annotations

import asyncio
import inspect
import logging
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import closing
from typing import TYPE_CHECKING, NoReturn

from ._blocks import enter_block
from ._canceller import LeaderCanceller
from ._candidate import Candidate, Election
from ._client import Client
from ._errors import InvalidRequestError, LocksClosedError
from ._functions import check_leader
from ._lease import Lease
from ._log import log, warn
from ._options import LeadOptions, Name
from ._typing import Self

_USE_RUN_ASYNC = "run() cannot await an async function. Write 'await campaign.run_async(...)'."
_USE_RUN = "run_async() needs an async function. Pass a plain one to run(), in a thread."


class Campaign:
    """A campaign for the leadership. Each `run`, `run_async` and loop is a candidate, and releases its term when it ends.

    A campaign continues if the store is down, or dlock is killed. Another error, such as a wrong password, is raised.

    If three terms in a row end within a quarter of a second, a warning is logged. The campaign then pauses between such
    terms, for a time that doubles from a second to a minute. There is also a warning if the leader's work still runs 5 s
    after a loss or a stop.

    `for term in campaign` and `async for` run their body for each term, and `break` ends the campaign. They differ from
    `run` in three ways:

    * Any exception ends the campaign, also the LockLostError of `term.check()`.
    * Nothing cancels the body. Inside `async with term:`, a loss does, but a stop does not.
    * After a `break` or an exception, the release relies on CPython freeing the iterator. If you keep `iter(campaign)` in
      a variable, or use another interpreter, call that iterator's `close()`.
    """

    def __init__(self, client: Client, name: Name, options: LeadOptions) -> None:
        self._election = Election(client, name, options)
        self._election.new_request()  # Refuses a wrong option here, and not in the thread that campaigns.

    def run(self, function: Callable[[Lease], object]) -> None:
        """Calls `function(term)` whenever this process becomes the leader, until `stop()`.

        Nothing can interrupt the function. It must watch `term.wait_lost()`, and then stop its work and return. The term
        is released when it has ended, and the campaign goes on. So stay in the function while the work runs, and create
        the work's resources inside it, since it can run again.

        An exception releases the term, ends the campaign, and is raised. But if the term was lost, a warning is logged,
        and the campaign goes on. So `term.check()` is safe to call.

        After `stop()`, it returns when the function has ended. After `Locks.close()`, it raises LocksClosedError then.
        In a running event loop, it raises InvalidRequestError at once.
        """
        check_leader(function)
        if inspect.iscoroutinefunction(function):
            raise InvalidRequestError(_USE_RUN_ASYNC)
        if asyncio._get_running_loop() is not None:
            raise InvalidRequestError("run() would block the event loop until the campaign ends. Use run_async(), or a thread.")
        with closing(Candidate(self._election)) as candidate:
            while term := candidate.next_term():
                try:
                    _lead(function, term)
                except Exception as error:
                    was_lost = candidate.end_term(error)
                    if not was_lost:
                        raise

    async def run_async(self, function: Callable[[Lease], Awaitable[object]]) -> None:
        """Like `run`. A loss, `stop()` and `Locks.close()` cancel the function, so stop its work in a `finally`.

        If the function is in `term.wait_lost_async`, that returns, and the cancellation follows 3 s later. A cancellation
        stops no other thread or task: those go on without the lock, even after an ordinary stop. So use a `TaskGroup` in
        place of `gather`, and `run` in a thread in place of `asyncio.to_thread`.

        Cancelling the task that awaits this releases the term, and ends the campaign.

        An error that ends the campaign is also logged, since its task is often not awaited before the shutdown.
        """
        try:
            check_leader(function)
            with closing(Candidate(self._election)) as candidate:
                await _serve_terms(candidate, function)
        except LocksClosedError:
            raise
        except Exception as error:
            log(logging.WARNING, f"The campaign for {self._election.name!r} has ended with an error.", error)
            raise

    def stop(self) -> None:
        """Ends the campaign for good. Any thread or signal handler may call it; it does not wait.

        A standby leaves the queue. A leader's `wait_lost` returns, and `run_async` cancels its function. The process leads
        until the function or the loop's body has ended, so `check()` still passes.
        """
        self._election.stop()

    def __iter__(self) -> Terms:
        return Terms(self._election)

    def __aiter__(self) -> Terms:
        return Terms(self._election)

    if not TYPE_CHECKING:  # A type checker reports these mistakes only if it does not see the methods.

        def _refuse(self, *arguments: object, **options: object) -> NoReturn:
            raise InvalidRequestError("lead() is no decorator and no block. Write 'locks.lead(...).run(function)'.")

        __call__ = __enter__ = __exit__ = __aenter__ = __aexit__ = _refuse


def _lead(function: Callable[[Lease], object], term: Lease) -> None:
    result = function(term)
    if inspect.iscoroutine(result):
        result.close()
        raise InvalidRequestError(_USE_RUN_ASYNC)


async def _serve_terms(candidate: Candidate, function: Callable[[Lease], Awaitable[object]]) -> None:
    while term := await candidate.next_term_async():
        try:
            await _lead_async(function, term)
        except Exception as error:
            was_lost = await candidate.end_term_async(error)
            if not was_lost:
                raise


async def _lead_async(function: Callable[[Lease], Awaitable[object]], term: Lease) -> None:
    """Returns normally if a loss or a stop has cancelled the function. Any other cancellation passes.

    The function has a task of its own. Otherwise it could swallow a cancellation of the campaign, which would lead again.
    """
    task = asyncio.create_task(_call_async(function, term))
    canceller = term._leader_canceller = LeaderCanceller(task, term._request)
    try:
        # `gather` passes a cancellation on, waits for the task, and then raises it, however the task has ended.
        await asyncio.gather(task, return_exceptions=True)
    except asyncio.CancelledError:
        error = None if task.cancelled() else task.exception()
        if isinstance(error, Exception):
            log(logging.WARNING, f"The leader of {term._request.title} has failed during its cancellation.", error)
        raise
    if task.cancelled():
        if canceller.has_cancelled:
            return
        warn(f"The campaign for {term._request.title} has ended, since its function has raised CancelledError.")
    task.result()


async def _call_async(function: Callable[[Lease], Awaitable[object]], term: Lease) -> None:
    enter_block(term._child, term._request)
    work = function(term)
    if not inspect.isawaitable(work):
        raise InvalidRequestError(_USE_RUN)
    await work


class Terms:
    """The iterator of one loop. Only that loop refers to it, so `break`, `return` and exceptions finalize it at once.

    A traceback keeps the variables of its frames, often until a garbage collection. So no frame that waits or raises may
    refer to the iterator, and a `Candidate` does the work.
    """

    def __init__(self, election: Election) -> None:
        self._candidate = Candidate(election)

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
        term = candidate.next_term()
        if term is None:
            raise StopIteration
        return term

    def __anext__(self) -> Coroutine[None, None, Lease]:
        return _next_term_async(self._candidate)


async def _next_term_async(candidate: Candidate) -> Lease:
    term = await candidate.next_term_async()
    if term is None:
        raise StopAsyncIteration
    return term
