"""One call of a job: it asks whether the job is due, runs the function if so, and reports how that has ended."""

from __future__ import annotations

import inspect
import logging
from collections.abc import Callable
from typing import Any

from ._arguments import fingerprint
from ._blocks import enter_block
from ._child import Child
from ._client import Client
from ._errors import InvalidRequestError
from ._functions import check_result
from ._job_exit import is_successful_exit
from ._lease import PeriodRun, Run
from ._log import log
from ._naming import NameSource, namer
from ._operations import JobRequest, RerunRequest
from ._options import Name, one_name
from ._scope import Scope
from ._signatures import Function, position_of, signature_of, wrapper_of
from ._status import Skipped, skipped_from, time_from

_RUN = "run"


def as_job(function: Function, client: Client, name: NameSource, new_request: Callable[[Name], JobRequest]) -> Function:
    """Returns a function that runs `function` only if the job is due, and otherwise returns a `Skipped`."""
    name_of = namer(name, function, hiding=_RUN)
    call_with_run = _passing_run(function)

    def attempt(arguments: tuple[object, ...], options: dict[str, object]) -> _Attempt:
        request = new_request(one_name(name_of(arguments, options), "once"))
        return _Attempt(client, request, getattr(function, "__qualname__", None), fingerprint(arguments, options))

    def call(*arguments: object, **options: object) -> object:
        with attempt(arguments, options) as run:
            if isinstance(run, Skipped):
                return run
            result = call_with_run(run, arguments, options)
            check_result(function, result, "once")
            return result

    async def call_async(*arguments: object, **options: object) -> object:
        async with attempt(arguments, options) as run:
            if isinstance(run, Skipped):
                return run
            result = await call_with_run(run, arguments, options)
            check_result(function, result, "once")
            return result

    return wrapper_of(function, call_async if inspect.iscoroutinefunction(function) else call, hiding=_RUN)


class _Attempt(Scope):
    _request: JobRequest
    _run: Run | None = None

    def __init__(self, client: Client, request: JobRequest, function_name: str | None, arguments: int) -> None:
        super().__init__(client, request)
        self._job = (request.names, function_name)
        self._arguments = arguments

    def __enter__(self) -> Run | Skipped:
        return self._client._send(self._request, self._begin)

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if self._run is not None:
            self._run.__exit__(kind, self._set_outcome(self._run, raised), traceback)

    async def __aenter__(self) -> Run | Skipped:
        run = await self._client._send_async(self._request, self._begin)
        if isinstance(run, Run):
            run._cancel_task_on_loss()
        return run

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if self._run is not None:
            await self._run.__aexit__(kind, self._set_outcome(self._run, raised), traceback)

    def _begin(self, child: Child, request: JobRequest) -> Run | Skipped:
        if request.answer is not None:  # An answer without a grant: there is nothing to run.
            return self._skip(child, skipped_from(request.answer))
        log(logging.INFO, f"The job {request.title} runs.")
        self._run = PeriodRun(child, request) if "period_start" in request.grant else Run(child, request)
        if isinstance(request, RerunRequest):  # An operator may repeat a run with any arguments.
            child.earlier_calls.forget(self._job)
        else:
            child.earlier_calls.record(self._job, request.options.get("slot") or self._run.period_start, self._arguments)
        enter_block(child, request)
        request.outcome = None  # The body starts. Until it ends, a release counts as an interruption.
        return self._run

    def _skip(self, child: Child, skipped: Skipped) -> Skipped:
        request = self._request
        if skipped.last_run is not None:
            slot = request.options.get("slot") or time_from(skipped.last_run.slot)
            if slot is not None and not child.earlier_calls.admits_skip(self._job, slot, self._arguments):
                raise InvalidRequestError(
                    f"The job {request.title} has had its run, so this call with other arguments would never be served. "
                    'Put them into its name: locks.once(lambda customer: f"invoices/{customer}", ...).'
                )
        log(logging.INFO, f"The job {request.title} is skipped ({skipped.reason}).")
        return skipped

    def _set_outcome(self, run: Run, raised: BaseException | None) -> BaseException | None:
        """Returns the failure of the work. An exit that is none must not hide an error of the release."""
        failure = None if is_successful_exit(raised) else raised
        self._request.outcome = "succeeded" if failure is None else "failed"
        if failure is not None and self._request.options.get("guarantee") == "at_least_once":
            run._child.earlier_calls.forget(self._job)  # The slot is still due, for any arguments.
        return failure


def _passing_run(function: Function) -> Callable[[Run, tuple[object, ...], dict[str, object]], Any]:
    """Returns a function that calls `function` with the caller's arguments, and with the run if it has that parameter."""
    signature = signature_of(function)
    if signature is None or _RUN not in signature.parameters:
        return lambda run, arguments, options: function(*arguments, **options)
    position = position_of(_RUN, signature)

    def call(run: Run, arguments: tuple[object, ...], options: dict[str, object]) -> object:
        if position is None or position > len(arguments):
            return function(*arguments, run=run, **options)
        return function(*arguments[:position], run, *arguments[position:], **options)

    return call
