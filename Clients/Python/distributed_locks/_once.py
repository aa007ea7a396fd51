"""The result of `Locks.once`, which runs a function as a job: at once, or in the calls of a decorated function."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Coroutine, Mapping
from typing import TYPE_CHECKING, Any, Generic, NoReturn, Protocol, TypeVar, overload

from ._client import Client
from ._errors import InvalidRequestError
from ._functions import check_decorated, check_job
from ._job import as_job
from ._lease import Run
from ._naming import NameSource
from ._operations import JobRequest, RerunRequest
from ._options import Period, one_name
from ._rules import check_job_options
from ._status import Skipped
from ._typing import ParamSpec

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


class OnceScope(Generic[_Run_co]):
    """The result of `Locks.once`: a decorator, or a job for `run` and `run_async`. It can be used any number of times.

    The function gets the `Run` in an optional parameter `run`, which comes first, or after `self`. Callers leave it out.
    The options are evaluated once, so a `slot` that changes needs `locks.once(...).run(function)`. The rules of
    `LockScope` for a decorator apply too, and its name can be a function in the same way.

    The decorated function has the attribute `rerun(period=None, *arguments, **options)`, which is `OnceScope.rerun` for
    that function. Await it if the function is async. It passes through no decorator above this one. For a method, pass the
    instance as the first of `arguments`.

    ```python
    @locks.once("invoices", each="day", zone="Europe/Berlin")
    def send_invoices(run, dry=False): ...

    send_invoices.rerun(period=date(2027, 1, 7), dry=True)
    ```
    """

    def __init__(self, client: Client, name: NameSource, options: Mapping[str, Any]) -> None:
        self._client = client
        self._name = name
        # The request refuses an option of the wrong name or type.
        self._options = JobRequest(() if callable(name) else one_name(name, "once"), options).options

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
        check_job_options(self._options)
        check_decorated(function, "once")
        return self._decorate(function)

    @overload
    def run(
        self, function: _Function[_Run_co, _Parameters, _Result], /, *arguments: _Parameters.args, **options: _Parameters.kwargs
    ) -> _Result | Skipped: ...

    @overload
    def run(
        self, function: Callable[_Parameters, _Result], /, *arguments: _Parameters.args, **options: _Parameters.kwargs
    ) -> _Result | Skipped: ...

    def run(self, function: Callable[..., Any], /, *arguments: Any, **options: Any) -> Any:
        """Calls `function` with these arguments if the job is due, and returns its result. Otherwise returns a `Skipped`.

        A parameter named `run` gets the `Run`, as under the decorator.
        """
        _check_plain(function, "run")
        return self._as_job(function)(*arguments, **options)

    @overload
    async def run_async(
        self, function: _Function[_Run_co, _Parameters, _Async[_Result]], /, *arguments: _Parameters.args, **options: _Parameters.kwargs
    ) -> _Result | Skipped: ...

    @overload
    async def run_async(
        self, function: Callable[_Parameters, _Async[_Result]], /, *arguments: _Parameters.args, **options: _Parameters.kwargs
    ) -> _Result | Skipped: ...

    async def run_async(self, function: Callable[..., Any], /, *arguments: Any, **options: Any) -> Any:
        """Like `run`, for an async function. A loss cancels it."""
        _check_async(function, "run")
        return await self._as_job(function)(*arguments, **options)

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
        _check_plain(function, "rerun")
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
        _check_async(function, "rerun")
        return await self._as_rerun(function, period)(*arguments, **options)

    def _decorate(self, function: Callable[..., Any]) -> Any:
        def rerun(period: Period | None = None, *arguments: object, **options: object) -> object:
            return self._as_rerun(function, period)(*arguments, **options)

        job: Any = self._as_job(function)
        job.rerun = rerun
        return job

    def _as_job(self, function: Callable[..., Any]) -> Callable[..., Any]:
        return as_job(function, self._client, self._name, lambda name: JobRequest(name, self._options))

    def _as_rerun(self, function: Callable[..., Any], period: Period | None) -> Callable[..., Any]:
        options = {**self._options, "period": period}
        return as_job(function, self._client, self._name, lambda name: RerunRequest(name, options))

    if not TYPE_CHECKING:  # A type checker reports these mistakes only if it does not see the methods.

        def _refuse(self, *arguments: object) -> NoReturn:
            raise InvalidRequestError(
                "once() is no block and no condition. Write 'locks.once(...).run(function)' or 'run_async', "
                "or '@locks.once(...)' above the job's function."
            )

        __bool__ = __enter__ = __exit__ = __aenter__ = __aexit__ = _refuse


def _check_plain(function: Callable[..., Any], method: str) -> None:
    check_job(function)
    if inspect.iscoroutinefunction(function):
        raise InvalidRequestError(f"{method}() cannot await an async function. Write 'await locks.once(...).{method}_async(...)'.")


def _check_async(function: Callable[..., Any], method: str) -> None:
    check_job(function)
    if not inspect.iscoroutinefunction(function):
        raise InvalidRequestError(f"{method}_async() needs an 'async def'. Pass a plain function to {method}(), in a thread.")
