"""Finds out whether a decorator below ours has registered the function, and would call it without the lock.

The caller's bytecode shows whether there is a decorator below at all. Only then is the heap searched.
"""

from __future__ import annotations

import dis
import gc
import inspect
import sys
import weakref
from collections.abc import Iterator
from types import CodeType, FrameType, FunctionType, ModuleType

from ._warnings import calling_frame

_PADDING = ("CACHE", "EXTENDED_ARG", "NOP", "PRECALL")
_CALLS = ("CALL", "CALL_FUNCTION")
_DEFINITIONS = ("MAKE_FUNCTION", "SET_FUNCTION_ATTRIBUTE")
_TASK_METHODS = ("apply_async", "call_local", "send_with_options")  # Of Celery, Huey and Dramatiq.
_MAX_LAYERS = 100

# The definitions that have passed. One inside a function runs again and again, and a search takes about 20 ms.
_accepted: set[tuple[CodeType, int]] = set()


def decorator_position() -> int:
    """1 if the program has called this package as the decorator directly above a `def`, 2 for the next, and 0 for none."""
    frame = calling_frame()
    code = frame.f_code.co_code
    calls = 0
    for offset in range(frame.f_lasti, -1, -2):
        operation = dis.opname[code[offset]]
        if operation in _CALLS:
            calls += 1
        elif operation not in _PADDING:
            return calls if operation in _DEFINITIONS else 0
    return 0


def is_registered(function: object) -> bool:
    """`function` is what our decorator was given. No caller may have it in a closure or a container yet."""
    frame = calling_frame()
    definition = (frame.f_code, frame.f_lasti)
    if decorator_position() < 2 or definition in _accepted:
        return False
    layers = _layers(function)
    if any(map(_is_task, layers)):
        return True
    if _is_kept(layers):
        gc.collect()  # Only garbage may have kept it.
        if _is_kept(layers):
            return True
    _accepted.add(definition)
    return False


def _layers(function: object) -> list[object]:
    """The function, and those that it wraps."""
    layers = [function]
    while len(layers) < _MAX_LAYERS and (inner := getattr(layers[-1], "__wrapped__", None)) is not None:
        layers.append(inner)
    return layers


def _is_task(layer: object) -> bool:
    """A task refers to its application, so that the search would take the registry for a part of the task."""
    return not inspect.isroutine(layer) and any(hasattr(layer, method) for method in _TASK_METHODS)


def _is_kept(layers: list[object]) -> bool:
    """Whether something other than the outermost layer leads to a layer. Its name is not bound yet."""
    arguments = tuple(layers)
    holders = [*gc.get_referrers(*arguments), *weakref.getweakrefs(layers[0])]
    parts = _parts(layers)
    own = {id(layers), id(arguments), *map(id, _own_variables())}
    for holder in holders:
        is_call = isinstance(holder, FrameType) or (type(holder) is tuple and len(holder) == 1 and holder[0] is layers[0])
        if not is_call and id(holder) not in parts and id(holder) not in own:
            return True
    return False


def _own_variables() -> Iterator[object]:
    """Under a debugger or a coverage tool, the variables of this package's frames are copied into dictionaries."""
    frame: FrameType | None = sys._getframe(2)
    while frame is not None and frame.f_globals.get("__package__") == __package__:
        yield frame.f_locals
        frame = frame.f_back


def _parts(layers: list[object]) -> dict[int, object]:
    """What the wrappers consist of, by id: their closures and attributes, but nothing that only a module leads to."""
    parts: dict[int, object] = {}
    pending = list(layers)
    own_globals = calling_frame().f_globals
    while pending:
        part = pending.pop()
        if id(part) in parts or issubclass(type(part), (ModuleType, type, FrameType)):
            continue
        parts[id(part)] = part
        if type(part) is not FunctionType:
            pending.extend(gc.get_referents(part))
        elif part is layers[-1]:  # The closure of the program's own function may lead to its application.
            pending.append(part.__dict__)
        else:
            pending.extend((part.__dict__, part.__closure__, part.__defaults__, part.__kwdefaults__))
            if part.__globals__ is not own_globals and part.__globals__.get("__spec__") is None:
                # A generated wrapper has globals of its own in place of a closure.
                parts[id(part.__globals__)] = part.__globals__
                pending.extend(value for name, value in part.__globals__.items() if name != "__builtins__")
    return parts
