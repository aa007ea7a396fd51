"""The result of `Locks.once`, which runs a job in one block, or in the calls of a decorated function."""

from __future__ import annotations

import inspect
import logging
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any, Generic, NoReturn, Protocol, TypeVar, cast, overload

from ._blocks import enter_block
from ._child import Child
from ._decorator import as_job
from ._errors import InvalidRequestError
from ._functions import check_decorated, check_job
from ._lease import PeriodRun, Run
from ._log import log
from ._operations import JobRequest, RerunRequest
from ._options import Period, check_schedule
from ._scope import Scope
from ._status import Skipped, SkipReason, skipped_from
from ._typing import ParamSpec
from ._warnings import warn_of_exit_in_job

if TYPE_CHECKING:
    import typing_extensions

    # The default keeps `OnceScope` a complete annotation.
    _Run_co = typing_extensions.TypeVar("_Run_co", bound=Run, covariant=True, default=Run)
    _Run_contra = TypeVar("_Run_contra", contravariant=True)
    _Owner_contra = TypeVar("_Owner_contra", contravariant=True)
    _Result_co = TypeVar("_Result_co", covariant=True)
    _Call_co = TypeVar("_Call_co", covariant=True)
    _Owner = TypeVar("_Owner")
    _Result = TypeVar("_Result")
    _Parameters = ParamSpec("_Parameters")
    _Rest = ParamSpec("_Rest")
    _Async = Coroutine[Any, Any, _Result]

    # Unlike a `Callable`, these match only a parameter that is named `run`.

    class _Function(Protocol[_Run_contra, _Parameters, _Result_co]):
        def __call__(self, run: _Run_contra, *arguments: _Parameters.args, **options: _Parameters.kwargs) -> _Result_co: ...

    class _Method(Protocol[_Owner_contra, _Run_contra, _Parameters, _Result_co]):
        def __call__(
            self, owner: _Owner_contra, /, run: _Run_contra, *arguments: _Parameters.args, **options: _Parameters.kwargs
        ) -> _Result_co: ...

    class _Job(Protocol[_Parameters, _Call_co, _Result_co]):
        """A decorated function. It is a plain function, so an instance binds the call, but not `rerun`."""

        __name__: str

        def __call__(self, *arguments: _Parameters.args, **options: _Parameters.kwargs) -> _Call_co: ...

        def rerun(
            self, period: Period | None = None, *arguments: _Parameters.args, **options: _Parameters.kwargs
        ) -> _Result_co: ...

        @overload
        def __get__(self, instance: None, owner: type, /) -> typing_extensions.Self: ...

        @overload
        def __get__(
            self: _Job[typing_extensions.Concatenate[Any, _Rest], _Call_co, _Result_co], instance: object, owner: type, /
        ) -> Callable[_Rest, _Call_co]: ...

    _PlainJob = _Job[_Parameters, _Result | Skipped, _Result]
    _AsyncJob = _Job[_Parameters, _Async[_Result | Skipped], _Async[_Result]]

else:
    _Run_co = TypeVar("_Run_co", bound=Run, covariant=True)


class OnceScope(Scope, Generic[_Run_co]):
    """The result of `Locks.once`, as a decorator, or for one `with` or `async with` statement.

    The decorator passes the `Run` to an optional parameter `run`, which comes first, or after `self`. Callers leave it
    out. The options are evaluated once, so a `slot` stays the same for all calls. The rules of `LockScope` apply too: put
    `@app.task` or `@scheduler.scheduled_job` above it.

    The decorated function has the attribute `rerun(period=None, *arguments, **options)`, which is `OnceScope.rerun` for
    that function. Await it if the function is async. It passes through no decorator above this one. For a method, pass the
    instance as the first of `arguments`.

    ```python
    @locks.once("invoices", each="day", zone="Europe/Berlin")
    def send_invoices(run, dry=False): ...

    send_invoices.rerun(period=date(2027, 1, 7), dry=True)
    ```

    Entering gives a `Run` if the job is due, and None if it is skipped. The block runs in both cases. Leaving reports how
    the run has ended.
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
    def __call__(self, function: _Function[_Run_co, _Parameters, _Async[_Result]]) -> _AsyncJob[_Parameters, _Result]: ...

    @overload
    def __call__(self, function: _Function[_Run_co, _Parameters, _Result]) -> _PlainJob[_Parameters, _Result]: ...

    @overload
    def __call__(
        self, function: _Method[_Owner, _Run_co, _Parameters, _Async[_Result]]
    ) -> _AsyncJob[typing_extensions.Concatenate[_Owner, _Parameters], _Result]: ...

    @overload
    def __call__(
        self, function: _Method[_Owner, _Run_co, _Parameters, _Result]
    ) -> _PlainJob[typing_extensions.Concatenate[_Owner, _Parameters], _Result]: ...

    @overload
    def __call__(self, function: Callable[_Parameters, _Async[_Result]]) -> _AsyncJob[_Parameters, _Result]: ...

    @overload
    def __call__(self, function: Callable[_Parameters, _Result]) -> _PlainJob[_Parameters, _Result]: ...

    def __call__(self, function: Callable[..., Any]) -> Any:
        """Lets a call of a plain or async function run it only if the job is due, and return a `Skipped` otherwise.

        If the first parameter, or that after `self`, is named `run`, it gets the `Run`. Callers leave it out.
        """
        check_schedule(self._request.options)
        check_decorated(function, "once")

        def rerun(period: Period | None = None, *arguments: object, **options: object) -> object:
            return self._as_rerun(function, period)(*arguments, **options)

        job: Any = as_job(function, lambda: OnceScope(self._client, JobRequest(self._request.names, self._request.options)))
        job.rerun = rerun
        return job

    @overload
    def rerun(
        self,
        function: _Function[_Run_co, _Parameters, _Result],
        /,
        period: Period | None = None,
        *arguments: _Parameters.args,
        **options: _Parameters.kwargs,
    ) -> _Result: ...

    @overload
    def rerun(
        self,
        function: Callable[_Parameters, _Result],
        /,
        period: Period | None = None,
        *arguments: _Parameters.args,
        **options: _Parameters.kwargs,
    ) -> _Result: ...

    def rerun(self, function: Callable[..., Any], /, period: Period | None = None, *arguments: Any, **options: Any) -> Any:
        """Calls `function` under the job's lock, even if its slot has had its run, and returns its result.

        A parameter named `run` gets the `Run`, as under the decorator. The run is recorded as the slot's, unless a later
        period has run. So repeating yesterday leaves today due.

        By default it waits for the lock without a limit. After the job's `timeout`, it raises as `Locks.lock` does.

        Args:
            function: The job's work. Pass an async function to `rerun_async`.
            period: A time in a past or present period: a `date`, a `datetime`, or text such as "2027-01-07" or
                "2027-01-07T03:00". Without an offset, it is in the job's zone. A date prefers the period that begins on that
                day. A future period raises InvalidRequestError. None repeats a named slot, or the present period; that
                period must have had a run.
            arguments: Passed to `function`.
            options: Passed to `function`.
        """
        check_job(function)
        if inspect.iscoroutinefunction(function):
            raise InvalidRequestError("rerun() cannot await an async function. Write 'await locks.once(...).rerun_async(...)'.")
        return self._as_rerun(function, period)(*arguments, **options)

    @overload
    async def rerun_async(
        self,
        function: _Function[_Run_co, _Parameters, _Async[_Result]],
        /,
        period: Period | None = None,
        *arguments: _Parameters.args,
        **options: _Parameters.kwargs,
    ) -> _Result: ...

    @overload
    async def rerun_async(
        self,
        function: Callable[_Parameters, _Async[_Result]],
        /,
        period: Period | None = None,
        *arguments: _Parameters.args,
        **options: _Parameters.kwargs,
    ) -> _Result: ...

    async def rerun_async(
        self, function: Callable[..., Any], /, period: Period | None = None, *arguments: Any, **options: Any
    ) -> Any:
        """Like `rerun`, for an async function. A loss cancels it."""
        check_job(function)
        if not inspect.iscoroutinefunction(function):
            raise InvalidRequestError("rerun_async() needs an async function. Pass a plain one to rerun(), in a thread.")
        return await self._as_rerun(function, period)(*arguments, **options)

    def _as_rerun(self, function: Callable[..., Any], period: Period | None) -> Callable[..., Any]:
        options = {**self._request.options, "period": period}
        return as_job(function, lambda: OnceScope(self._client, RerunRequest(self._request.names, options)))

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
