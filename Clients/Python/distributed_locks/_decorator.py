"""Wraps a function in a lock."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from functools import wraps
from typing import TYPE_CHECKING, Any

from ._errors import InvalidRequestError

if TYPE_CHECKING:
    from ._scope import LockScope

_Function = Callable[..., Any]


def locked(function: _Function, new_scope: Callable[[], LockScope]) -> _Function:
    _require_function(function)
    if inspect.iscoroutinefunction(function):
        return _locked_async(function, new_scope)

    @wraps(function)
    def call(*arguments: object, **options: object) -> object:
        with new_scope():
            result = function(*arguments, **options)
        if inspect.iscoroutine(result):
            result.close()
            raise InvalidRequestError(
                f"{function!r} has returned a coroutine, which would run after the release. "
                "Put @locks.lock(...) directly above the 'async def'."
            )
        return result

    return call


def _locked_async(function: _Function, new_scope: Callable[[], LockScope]) -> _Function:
    @wraps(function)
    async def call(*arguments: object, **options: object) -> object:
        async with new_scope():
            return await function(*arguments, **options)

    return call


def _require_function(function: _Function) -> None:
    if isinstance(function, (type, staticmethod, classmethod)) or not callable(function):
        raise InvalidRequestError(
            f"lock() decorates functions and methods, not a {type(function).__name__}. Put it directly above the 'def'."
        )
    for layer in (function, inspect.unwrap(function)):  # @contextmanager hides its generator.
        if inspect.isgeneratorfunction(layer) or inspect.isasyncgenfunction(layer):
            raise InvalidRequestError(
                f"{layer!r} is a generator, whose body would run after the release. Take the lock in its consumer."
            )
