"""Checks the functions that a program passes in, so that their work really runs under the lock.

What can never be right is refused. What is only likely to be a mistake gets a warning.
"""

from __future__ import annotations

import inspect
import sys
from typing import Any, cast

from ._errors import InvalidRequestError
from ._order import is_registered
from ._signatures import Function, signature_of
from ._warnings import warn_once


def check_decorated(function: Function, method: str) -> None:
    """For the function below `@locks.lock(...)` or `@locks.once(...)`. `method` is the name of that decorator."""
    if isinstance(function, (type, staticmethod, classmethod)) or not callable(function):
        raise InvalidRequestError(
            f"{method}() decorates functions and methods, not a {type(function).__name__}. Put it directly above the 'def'."
        )
    if is_registered(function):
        raise InvalidRequestError(
            f"@locks.{method}(...) is above a decorator that has registered {_name(function)}, as that of a route or a task does. "
            "Its calls would take no lock. Put it directly above the 'def'."
        )
    _refuse_generator(function)


def check_job(function: Function) -> None:
    """For a function that is passed to a method of `locks.once(...)`."""
    _require_callable(function, "job")
    _refuse_generator(function)


def check_result(function: Function, result: object, method: str) -> None:
    """For the result of a decorated function, while its lock is still held."""
    if inspect.iscoroutine(result) and not inspect.iscoroutinefunction(function):
        result.close()
        raise InvalidRequestError(
            f"{function!r} has returned a coroutine, which would run after the release. "
            f"Put @locks.{method}(...) directly above the 'async def'."
        )
    if _is_unfinished(result):
        warn_once(
            "unfinished result",
            f"{_name(function)} has returned an unfinished {type(result).__name__}, whose work runs after the release. "
            "Finish that work before the function returns.",
        )


def check_leader(function: Function) -> None:
    """Refuses at the call what would otherwise fail only once a standby leads."""
    _require_callable(function, "leader")
    if _is_generator(function):
        raise InvalidRequestError(f"{function!r} is a generator, whose body would never run. Pass a function without 'yield'.")
    signature = signature_of(function, follow_wrapped=False)
    if signature is None:
        return
    try:
        signature.bind(None)
    except TypeError:
        raise InvalidRequestError(f"{_name(function)} must take one argument: the term, which is a Lease.") from None


def _require_callable(function: object, role: str) -> None:
    if not callable(function):
        if inspect.iscoroutine(function):
            function.close()
        raise InvalidRequestError(f"Pass the {role}'s function without calling it; this is a {type(function).__name__}.")


def _refuse_generator(function: Function) -> None:
    if _is_generator(function):
        raise InvalidRequestError(
            f"{function!r} is a generator, whose body would run after the release. Take the lock in its consumer."
        )


def _is_generator(function: Function) -> bool:
    layers = (function, inspect.unwrap(function))  # @contextmanager hides its generator.
    return any(inspect.isgeneratorfunction(layer) or inspect.isasyncgenfunction(layer) for layer in layers)


def _is_unfinished(result: object) -> bool:
    for module in ("asyncio", "concurrent.futures"):
        if isinstance(result, getattr(sys.modules.get(module), "Future", ())):
            return not cast(Any, result).done()
    return inspect.isgenerator(result) or inspect.isasyncgen(result) or inspect.iscoroutine(result)


def _name(function: Function) -> str:
    return repr(getattr(function, "__name__", type(function).__name__))
