"""Finds the threads of `asyncio.to_thread` that go on although their caller was cancelled.

asyncio has no interface for that, so this reads the frames of `concurrent.futures`. If a later Python changes them, it
finds nothing, and its tests fail.
"""

from __future__ import annotations

import gc
import sys
from collections.abc import Iterator
from contextvars import Context
from types import CodeType, FrameType
from typing import TYPE_CHECKING, Any

from ._asyncio import asyncio
from ._blocks import is_inside
from ._request import Request

if TYPE_CHECKING:
    from concurrent.futures import Future


def abandoned_calls(request: Request) -> list[Future[object]]:
    """The calls that the block of `request` has started and no longer awaits.

    A call that some task still awaits does not count: that task may be one that outlives the block on purpose.
    """
    work_item = getattr(sys.modules.get("concurrent.futures.thread"), "_WorkItem", None)
    if work_item is None:
        return []
    items = _running_items(work_item.run.__code__)
    return [item.future for item in items if _is_awaited_no_more(item.future) and _was_started_in(request, item)]


def _running_items(run: CodeType) -> Iterator[Any]:
    for innermost in _current_frames():
        frame: FrameType | None = innermost
        while frame is not None:
            if frame.f_code is run and (item := frame.f_locals.get("self")) is not None:
                yield item
            frame = frame.f_back


def _current_frames() -> list[FrameType]:
    """Before Python 3.12, a garbage collection inside `_current_frames` can deadlock."""
    must_pause = sys.version_info < (3, 12) and gc.isenabled()
    try:
        if must_pause:
            gc.disable()
        return list(sys._current_frames().values())
    finally:
        if must_pause:
            gc.enable()


def _was_started_in(request: Request, item: Any) -> bool:
    """`to_thread` submits `partial(context.run, ...)`, with a copy of its caller's context."""
    call = item.task[0] if hasattr(item, "task") else getattr(item, "fn", None)  # `task` is new in Python 3.14.
    context = getattr(getattr(call, "func", None), "__self__", None)
    return isinstance(context, Context) and is_inside(request, context)


def _is_awaited_no_more(future: Any) -> bool:
    """The callback that passes the result on to the event loop has the awaited future in its closure."""
    for callback in list(getattr(future, "_done_callbacks", ())):
        if getattr(callback, "__module__", None) == "asyncio.futures":
            values = (cell.cell_contents for cell in callback.__closure__ or ())
            return any(asyncio.isfuture(value) and value.cancelled() for value in values)
    return False
