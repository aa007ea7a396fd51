"""Wraps a function in a lock. Each call enters a new scope."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from typing import Protocol

from ._functions import check_result
from ._naming import NameSource, namer
from ._options import Names
from ._signatures import Function, wrapper_of


class _Scope(Protocol):
    def __enter__(self) -> object: ...
    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None: ...
    async def __aenter__(self) -> object: ...
    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None: ...


def locked(function: Function, names: NameSource, new_scope: Callable[[Names], _Scope]) -> Function:
    names_of = namer(names, function)

    def call(*arguments: object, **options: object) -> object:
        with new_scope(names_of(arguments, options)):
            result = function(*arguments, **options)
            check_result(function, result, "lock")
            return result

    async def call_async(*arguments: object, **options: object) -> object:
        async with new_scope(names_of(arguments, options)):
            result = await function(*arguments, **options)
            check_result(function, result, "lock")
            return result

    wrapper = wrapper_of(function, call_async if inspect.iscoroutinefunction(function) else call)
    vars(wrapper).pop("rerun", None)  # Copied from a job below, it would run without this lock.
    return wrapper
