"""Wraps a function in a lock or in a job. Each call enters a new scope."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Any, Protocol

from ._functions import check_decorated, check_result
from ._lease import Lease
from ._signatures import Function, position_of, signature_of, wrapper_of
from ._status import Skipped

_RUN = "run"


class _Scope(Protocol):
    def __enter__(self) -> Lease | None: ...
    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None: ...
    async def __aenter__(self) -> Lease | None: ...
    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None: ...


class _JobScope(_Scope, Protocol):
    _skipped: Skipped | None


def locked(function: Function, new_scope: Callable[[], _Scope]) -> Function:
    check_decorated(function, "lock")

    def call(*arguments: object, **options: object) -> object:
        with new_scope():
            result = function(*arguments, **options)
            check_result(function, result, "lock")
            return result

    async def call_async(*arguments: object, **options: object) -> object:
        async with new_scope():
            result = await function(*arguments, **options)
            check_result(function, result, "lock")
            return result

    wrapper = wrapper_of(function, call_async if inspect.iscoroutinefunction(function) else call)
    vars(wrapper).pop("rerun", None)  # Copied from a job below, it would run without this lock.
    return wrapper


def as_job(function: Function, new_scope: Callable[[], _JobScope]) -> Function:
    call_with_run = _passing_run(function)

    def call(*arguments: object, **options: object) -> object:
        scope = new_scope()
        with scope as run:
            if run is None:
                return scope._skipped
            result = call_with_run(run, arguments, options)
            check_result(function, result, "once")
            return result

    async def call_async(*arguments: object, **options: object) -> object:
        scope = new_scope()
        async with scope as run:
            if run is None:
                return scope._skipped
            result = await call_with_run(run, arguments, options)
            check_result(function, result, "once")
            return result

    return wrapper_of(function, call_async if inspect.iscoroutinefunction(function) else call, hiding=_RUN)


def _passing_run(function: Function) -> Callable[[Lease, tuple[object, ...], dict[str, object]], Any]:
    """Returns a function that calls `function` with the caller's arguments, and with the run if it has that parameter."""
    signature = signature_of(function)
    if signature is None or _RUN not in signature.parameters:
        return lambda run, arguments, options: function(*arguments, **options)
    position = position_of(_RUN, signature)

    def call(run: Lease, arguments: tuple[object, ...], options: dict[str, object]) -> object:
        if position is None or position > len(arguments):
            return function(*arguments, run=run, **options)
        return function(*arguments[:position], run, *arguments[position:], **options)

    return call
