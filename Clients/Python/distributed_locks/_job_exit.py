"""Tells a job that ends with `sys.exit(0)`, as each click command does, from one that a signal has interrupted."""

from __future__ import annotations

import signal
import traceback
from types import FrameType


def is_successful_exit(raised: BaseException | None) -> bool:
    if not isinstance(raised, SystemExit) or raised.code not in (None, 0):
        return False
    seen: set[int] = set()
    while raised is not None and id(raised) not in seen:  # The program may have caught the interruption, and then exited.
        if isinstance(raised, KeyboardInterrupt) or _comes_from_signal(raised):
            return False
        seen.add(id(raised))
        raised = raised.__context__
    return True


def _comes_from_signal(raised: BaseException) -> bool:
    frames = [frame for frame, _ in traceback.walk_tb(raised.__traceback__)]
    if isinstance(raised, SystemExit) and (any(map(_is_of_hub, frames)) or _has_interrupted_loop(raised, frames)):
        return True
    return any(map(_is_handler, frames[1:], frames))


def _is_handler(frame: FrameType, previous: FrameType) -> bool:
    """A handler gets the interrupted frame as an argument. It may have deleted that, or have installed another handler."""
    for value in list(frame.f_locals.values()):
        if value is previous or (type(value) is tuple and any(item is previous for item in value)):
            return True
    return any(getattr(signal.getsignal(number), "__code__", None) is frame.f_code for number in signal.valid_signals())


def _is_of_hub(frame: FrameType) -> bool:
    """gevent and eventlet run handlers in their hub, which throws the exit into a greenlet that waits."""
    return str(frame.f_globals.get("__name__")).partition(".")[0] in ("gevent", "eventlet")


def _has_interrupted_loop(raised: SystemExit, frames: list[FrameType]) -> bool:
    """An asyncio handler is a plain callback, which may start a task. So only the exit of the loop's main task is the job's own."""
    calls = {frame.f_code.co_name: frame for frame in frames if frame.f_globals.get("__name__") == "asyncio.base_events"}
    if "run_forever" not in calls:
        return False
    main = calls["run_until_complete"].f_locals.get("future") if "run_until_complete" in calls else None
    return main is None or not main.done() or main.cancelled() or main.exception() is not raised
