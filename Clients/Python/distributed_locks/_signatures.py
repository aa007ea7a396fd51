"""Gives the wrapper of a decorator the parameters of the function that it wraps.

`functools.wraps` is not enough: Celery checks the arguments of `delay()` against the wrapper's own parameters. With them,
a wrong call also fails before it takes the lock, or uses up the period of a job.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable
from functools import update_wrapper
from inspect import Parameter, Signature
from typing import Any

if sys.version_info >= (3, 14):
    from annotationlib import Format

Function = Callable[..., Any]

_CALL = "_distributed_locks_call"
_POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)


def signature_of(function: Function, *, follow_wrapped: bool = True) -> Signature | None:
    """Returns None for a callable that does not tell, such as some built-in functions."""
    try:
        if sys.version_info >= (3, 14):  # By default, it would evaluate names that only a type checker imports.
            return inspect.signature(function, follow_wrapped=follow_wrapped, annotation_format=Format.FORWARDREF)
        return inspect.signature(function, follow_wrapped=follow_wrapped)
    except (TypeError, ValueError):
        return None


def wrapper_of(function: Function, call: Function, *, hiding: str | None = None) -> Function:
    """Returns a function that looks like `function` without its parameter `hiding`, and passes its arguments to `call`."""
    own = signature_of(function, follow_wrapped=False)
    # A `__signature__` need not be what the function really takes. `update_wrapper` copies it.
    if own is not None and inspect.isfunction(function) and not hasattr(function, "__signature__"):
        call = _forwarder(without(hiding, own), call)
    wrapper: Any = update_wrapper(call, function)
    shown = signature_of(function)
    if shown is not None and hiding in shown.parameters:
        wrapper.__signature__ = without(hiding, shown)
    return call


def without(name: str | None, signature: Signature) -> Signature:
    return signature.replace(parameters=[each for each in signature.parameters.values() if each.name != name])


def _forwarder(signature: Signature, call: Function) -> Function:
    """Compiles a function with these parameters, as `dataclasses` does. Only their names become part of its source.

    Setting `__signature__` would be shorter. But the decorators above would copy it, also those that add an argument.
    """
    parameters = signature.parameters.values()
    bare = Signature([Parameter(each.name, each.kind) for each in parameters])
    arguments = ", ".join(map(_as_argument, parameters))
    if inspect.iscoroutinefunction(call):
        source = f"async def forward{bare}: return await {_CALL}({arguments})"
    else:
        source = f"def forward{bare}: return {_CALL}({arguments})"
    namespace: dict[str, Any] = {_CALL: call, "__package__": __package__}
    exec(compile(source, "<distributed_locks>", "exec"), namespace)  # noqa: S102 (the names are identifiers)

    forward: Function = namespace["forward"]
    optional = [each for each in parameters if each.default is not Parameter.empty]
    forward.__defaults__ = tuple(each.default for each in optional if each.kind in _POSITIONAL) or None
    forward.__kwdefaults__ = {each.name: each.default for each in optional if each.kind not in _POSITIONAL} or None
    return forward


def _as_argument(parameter: Parameter) -> str:
    if parameter.kind is Parameter.VAR_POSITIONAL:
        return f"*{parameter.name}"
    if parameter.kind is Parameter.VAR_KEYWORD:
        return f"**{parameter.name}"
    if parameter.kind is Parameter.KEYWORD_ONLY:
        return f"{parameter.name}={parameter.name}"
    return parameter.name


def position_of(name: str, signature: Signature) -> int | None:
    """The index of the argument for this parameter, or None if it can only be passed by keyword."""
    positional = [each.name for each in signature.parameters.values() if each.kind in _POSITIONAL]
    return positional.index(name) if name in positional else None
