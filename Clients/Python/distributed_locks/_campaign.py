"""The result of `Locks.lead`, which runs a function for each term."""

from __future__ import annotations

import inspect
import logging
from collections.abc import Awaitable, Callable
from contextlib import closing
from typing import TYPE_CHECKING, NoReturn

from ._asyncio import asyncio, running_loop
from ._blocks import enter_block
from ._canceller import LeaderCanceller
from ._candidate import Candidate, Election
from ._client import Client
from ._connection import clock
from ._errors import InvalidRequestError, LocksClosedError
from ._functions import check_leader
from ._lease import Lease
from ._log import log, warn
from ._options import LeadOptions, Name
from ._pauses import SHORT_TERM_SECONDS

_USE_RUN_ASYNC = "run() cannot await an async function. Write 'await campaign.run_async(...)'."
_USE_RUN = "run_async() needs an async function. Pass a plain one to run(), in a thread."


class _Mistake(Exception):
    """A function that cannot lead. It ends the campaign as an InvalidRequestError, whatever `restart` says."""


class Campaign:
    """A campaign for the leadership. Each `run` and `run_async` is a candidate, and releases its term when it ends.

    A campaign continues if the store is down, or dlock is killed. Another error, such as a wrong password, is raised.

    The function must stay while its work runs. If it returns within a quarter of a second, and has never looked at its term
    with `check`, `wait_lost` or `wait_lost_async`, the campaign ends with InvalidRequestError. If it has looked, and three
    terms in a row are that short, the campaign pauses between them, for a time that doubles from a second to a minute.

    A warning is logged if the leader's work still runs 5 s after a loss or a stop.
    """

    def __init__(self, client: Client, name: Name, options: LeadOptions, restart: str | None) -> None:
        self._election = Election(client, name, options, restart)
        self._election.new_request()  # Refuses a wrong option here, and not in the thread that campaigns.

    def run(self, function: Callable[[Lease], object]) -> None:
        """Calls `function(term)` whenever this process becomes the leader, until `stop()`.

        Nothing can interrupt the function. It must watch `term.wait_lost()`, and then stop its work and return. The term
        is released when it has ended, and the campaign goes on. So stay in the function while the work runs, and create
        the work's resources inside it, since it can run again.

        **If it has never looked at its term, and still runs 5 s after a loss, the process exits with 80**, without its exit
        handlers. Nothing else could keep it from leading beside the next leader. A stop and a simulated loss never do that.

        An exception releases the term, ends the campaign, and is raised. But the campaign goes on with `restart="always"`,
        or if the term was lost. So `term.check()` is safe to call.

        After `stop()`, it returns when the function has ended. After `Locks.close()`, it raises LocksClosedError then.
        In a running event loop, it raises InvalidRequestError at once.
        """
        check_leader(function)
        if inspect.iscoroutinefunction(function):
            raise InvalidRequestError(_USE_RUN_ASYNC)
        if running_loop() is not None:
            raise InvalidRequestError("run() would block the event loop until the campaign ends. Use run_async(), or a thread.")
        with closing(Candidate(self._election)) as candidate:
            while term := candidate.next_term():
                try:
                    _lead(function, term)
                except _Mistake as mistake:
                    candidate.end_term()
                    raise term._request.named(InvalidRequestError(*mistake.args)) from None
                except Exception as error:
                    if not candidate.end_term(error):
                        raise

    async def run_async(self, function: Callable[[Lease], Awaitable[object]]) -> None:
        """Like `run`. A loss, `stop()` and `Locks.close()` cancel the function, so stop its work in a `finally`.

        If the function is in `term.wait_lost_async`, that returns, and the cancellation follows 3 s later. A cancellation
        stops no other task: that goes on without the lock, even after an ordinary stop. So use a `TaskGroup` in place of
        `gather`. The release and the next term wait for the thread of a cancelled `asyncio.to_thread`, as `Lease` says.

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
        until the function has ended, so `check()` still passes.
        """
        self._election.stop()

    if not TYPE_CHECKING:  # A type checker reports these mistakes only if it does not see the methods.

        def _refuse(self, *arguments: object, **options: object) -> NoReturn:
            raise InvalidRequestError(
                "lead() is no loop, no block and no decorator. Write 'locks.lead(...).run(function)', or use run_async()."
            )

        __call__ = __iter__ = __aiter__ = __enter__ = __exit__ = __aenter__ = __aexit__ = _refuse


def _lead(function: Callable[[Lease], object], term: Lease) -> None:
    began_at = clock()
    result = function(term)
    if inspect.iscoroutine(result):
        result.close()
        raise _Mistake(_USE_RUN_ASYNC)
    _check_return(term, began_at)


def _check_return(term: Lease, began_at: float) -> None:
    """Such a function has most likely started a scheduler, which would now run on each replica."""
    request = term._request
    if clock() - began_at < SHORT_TERM_SECONDS and not (request.is_watched or request.is_lost or request.asked_to_end):
        raise _Mistake(
            f"The leader of {request.title} has returned at once, which ends its term, but not the work that it has started. "
            "Call term.wait_lost() or await term.wait_lost_async(), and then stop the work. For a short task, use a lock."
        )


async def _serve_terms(candidate: Candidate, function: Callable[[Lease], Awaitable[object]]) -> None:
    while term := await candidate.next_term_async():
        try:
            await _lead_async(function, term)
        except _Mistake as mistake:
            await candidate.end_term_async()
            raise term._request.named(InvalidRequestError(*mistake.args)) from None
        except Exception as error:
            if not await candidate.end_term_async(error):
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
        if isinstance(error, Exception) and not isinstance(error, _Mistake):
            log(logging.WARNING, f"The leader of {term._request.title} has failed during its cancellation.", error)
        raise
    finally:
        term._outlast_threads()
    if task.cancelled():
        if canceller.has_cancelled:
            return
        warn(f"The campaign for {term._request.title} has ended, since its function has raised CancelledError.")
    task.result()


async def _call_async(function: Callable[[Lease], Awaitable[object]], term: Lease) -> None:
    enter_block(term._child, term._request)
    began_at = clock()
    work = function(term)
    if not inspect.isawaitable(work):
        raise _Mistake(_USE_RUN)
    await work
    _check_return(term, began_at)
