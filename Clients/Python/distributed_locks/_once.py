"""The result of `Locks.once`, which runs a job in one block, or in the calls of a decorated function."""

from __future__ import annotations

import logging
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, Generic, NoReturn, Protocol, TypeVar, cast, overload

from ._child import Child
from ._decorator import run_if_due
from ._errors import InvalidRequestError
from ._lease import PeriodRun, Run
from ._log import log
from ._operations import JobRequest
from ._options import check_schedule
from ._scope import Scope
from ._status import Skipped, SkipReason, skipped_from
from ._typing import ParamSpec
from ._warnings import enter_block, warn_of_exit_in_job

if TYPE_CHECKING:
    import typing_extensions

    # The default keeps `OnceScope` a complete annotation.
    _Run_co = typing_extensions.TypeVar("_Run_co", bound=Run, covariant=True, default=Run)
    _Run_contra = TypeVar("_Run_contra", contravariant=True)
    _Owner_contra = TypeVar("_Owner_contra", contravariant=True)
    _Result_co = TypeVar("_Result_co", covariant=True)
    _Owner = TypeVar("_Owner")
    _Result = TypeVar("_Result")
    _Parameters = ParamSpec("_Parameters")
    _Async = Coroutine[Any, Any, _Result]

    # Unlike a `Callable`, these match only a parameter that is named `run`.

    class _Function(Protocol[_Run_contra, _Parameters, _Result_co]):
        def __call__(self, run: _Run_contra, *arguments: _Parameters.args, **options: _Parameters.kwargs) -> _Result_co: ...

    class _Method(Protocol[_Owner_contra, _Run_contra, _Parameters, _Result_co]):
        def __call__(
            self, owner: _Owner_contra, /, run: _Run_contra, *arguments: _Parameters.args, **options: _Parameters.kwargs
        ) -> _Result_co: ...

else:
    _Run_co = TypeVar("_Run_co", bound=Run, covariant=True)


class OnceScope(Scope, Generic[_Run_co]):
    """The result of `Locks.once`, as a decorator, or for one `with` or `async with` statement.

    The decorator passes the `Run` to an optional parameter `run`, which comes first, or after `self`. Callers leave it
    out. The options are evaluated once, so a `slot` stays the same for all calls. The rules of `LockScope` apply too: put
    `@app.task` or `@scheduler.scheduled_job` above it.

    Entering gives a `Run` if the job is due, and None if it is skipped. The block runs in both cases. Leaving reports how
    the run has ended. Here the default timeout is always 0. So with at-least-once, pass one that is longer than the lease:

    ```python
    job = locks.once("migration", slot="v2", guarantee="at_least_once", timeout=600)
    with job as run:
        if run:
            migrate()
        elif job.reason == "busy":
            raise RuntimeError("The migration has not ended.")
    ```
    """

    _method = "once"
    _request: JobRequest
    _run: Run | None = None
    _skipped: Skipped | None = None

    @property
    def reason(self) -> SkipReason | None:
        """Why entering has given None, as in `Skipped`. None if the job was not skipped."""
        return None if self._skipped is None else self._skipped.reason

    def __enter__(self) -> _Run_co | None:
        self._use()
        return self._client._send(self._request, self._begin)

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if self._run is not None:
            self._set_outcome(raised)
            self._run.__exit__(kind, raised, traceback)

    async def __aenter__(self) -> _Run_co | None:
        self._use()
        run = await self._client._send_async(self._request, self._begin)
        if run is not None:
            run._cancel_task_on_loss()
        return run

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if self._run is not None:
            self._set_outcome(raised)
            await self._run.__aexit__(kind, raised, traceback)

    @overload
    def __call__(
        self, function: _Function[_Run_co, _Parameters, _Async[_Result]]
    ) -> Callable[_Parameters, _Async[_Result | Skipped]]: ...

    @overload
    def __call__(self, function: _Function[_Run_co, _Parameters, _Result]) -> Callable[_Parameters, _Result | Skipped]: ...

    @overload
    def __call__(  # type: ignore[overload-overlap]
        self, function: _Method[_Owner, _Run_co, _Parameters, _Async[_Result]]
    ) -> Callable[typing_extensions.Concatenate[_Owner, _Parameters], _Async[_Result | Skipped]]: ...

    @overload
    def __call__(
        self, function: _Method[_Owner, _Run_co, _Parameters, _Result]
    ) -> Callable[typing_extensions.Concatenate[_Owner, _Parameters], _Result | Skipped]: ...

    @overload
    def __call__(
        self, function: Callable[_Parameters, _Async[_Result]]
    ) -> Callable[_Parameters, _Async[_Result | Skipped]]: ...

    @overload
    def __call__(self, function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result | Skipped]: ...

    def __call__(self, function: Callable[..., Any]) -> Callable[..., Any]:
        """Lets a call of a plain or async function run it only if the job is due, and return a `Skipped` otherwise.

        If the first parameter, or that after `self`, is named `run`, it gets the `Run`. Callers leave it out.
        """
        client = self._client
        [name] = self._request.names
        options = self._request.given_options
        check_schedule(options)
        return run_if_due(function, lambda: OnceScope(client, JobRequest(name, options, outlasts_dead_holder=True)))

    def _begin(self, child: Child, request: JobRequest) -> _Run_co | None:
        if request.answer is not None:  # An answer without a grant: there is nothing to run.
            self._skipped = skipped_from(request.answer)
            log(logging.INFO, f"The job {request.title} is skipped ({self._skipped.reason}).")
            return None
        log(logging.INFO, f"The job {request.title} runs.")
        self._run = PeriodRun(child, request) if "period_start" in request.grant else Run(child, request)
        enter_block(child, request)
        request.outcome = None  # The body starts. Until it ends, a release counts as an interruption.
        return cast("_Run_co", self._run)

    def _set_outcome(self, raised: BaseException | None) -> None:
        self._request.outcome = "succeeded" if raised is None else "failed"
        if isinstance(raised, SystemExit) and raised.code in (None, 0):
            warn_of_exit_in_job(self._request)

    if not TYPE_CHECKING:  # A type checker reports this mistake only if it does not see the method.

        def __bool__(self) -> NoReturn:
            message = "once() alone does not ask whether the job is due. Write '@locks.once(...)' above the job's function."
            raise self._request.named(InvalidRequestError(message))
