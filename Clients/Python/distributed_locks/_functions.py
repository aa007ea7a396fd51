"""Checks the functions that a program passes in, so that their work really runs under the lock.

What can never be right is refused. What is only likely to be a mistake gets a warning.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import functools
import gc
import inspect
import sys

from ._errors import InvalidRequestError
from ._signatures import Function, signature_of
from ._warnings import calling_frame, warn_once


def check_decorated(function: Function, method: str) -> None:
    """For the function below `@locks.lock(...)` or `@locks.once(...)`. `method` is the name of that decorator."""
    if isinstance(function, (type, staticmethod, classmethod)) or not callable(function):
        raise InvalidRequestError(
            f"{method}() decorates functions and methods, not a {type(function).__name__}. Put it directly above the 'def'."
        )
    _refuse_generator(function)
    if _is_task_object(function) or _is_scheduled(function):
        warn_once(
            "decorator order",
            f"@locks.{method}(...) seems to be above the decorator of a task queue or scheduler, which would call "
            f"{_name(function)} without it. Put it directly above the 'def'.",
        )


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


def _is_task_object(function: Function) -> bool:
    """Celery, Huey and Dramatiq register the bare function, and return a callable object. `functools` does neither."""
    is_plain = inspect.isroutine(function) or isinstance(function, functools.partial)
    return not is_plain and not hasattr(function, "cache_info")


def _is_scheduled(function: Function) -> bool:
    """APScheduler's decorator returns the bare function, so only the job that refers to it shows the mistake."""
    job_class = getattr(sys.modules.get("apscheduler.job"), "Job", None)
    # The search reads all objects, so it is limited to the decorators that run once, at an import.
    if job_class is None or calling_frame().f_code.co_name != "<module>":
        return False
    return any(type(referrer) is job_class for referrer in gc.get_referrers(function))


def _is_unfinished(result: object) -> bool:
    if isinstance(result, (asyncio.Future, concurrent.futures.Future)):
        return not result.done()
    return inspect.isgenerator(result) or inspect.isasyncgen(result) or inspect.iscoroutine(result)


def _name(function: Function) -> str:
    return repr(getattr(function, "__name__", type(function).__name__))
