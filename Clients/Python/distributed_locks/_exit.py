"""Releases all locks at a normal exit, but only after the last code that could still work under them.

The child process that holds the locks, `dlock serve`, also releases them when this process has ended. But in a container,
the kernel kills the child at that moment. So two finalizers close its input: the first follows all exit handlers, and
installs the second, which follows the teardown of the modules. In a container, dlock then has the store release a second
later, when this program's subprocesses have been killed too.
"""

from __future__ import annotations

import atexit
import os
import sys
import time
from types import FrameType

from ._channel import Channel
from ._events import current_events
from ._green import native_sleep, native_waitpid
from ._log import current_log
from ._monitor import MonitorThread, running_monitors

_WAIT_SECONDS = 6.0  # dlock gives the store 5 s to confirm a release.


def release_at_exit() -> None:
    # Handlers that were registered earlier run later. But `atexit` drops the arguments only after the last one.
    atexit.register(id, _AfterExitHandlers())
    atexit.register(_finish_deliveries)


def _finish_deliveries() -> None:
    current_events().finish()
    current_log().finish()


class _AfterExitHandlers:
    def __del__(self) -> None:
        if sys._getframe().f_back is not None:  # The program has cleared the handlers, and goes on.
            return
        children = [child for monitor in list(running_monitors) if (child := monitor.own_child()) is not None]
        if children and not _other_threads_live():
            # `sys` is cleared after all other modules, whose files and finalizers may still write under a lock.
            vars(sys)["_distributed_locks_exit"] = _AfterModules(children)


class _AfterModules:
    """Makes the children release and exit, and waits for them. The finalizer can use no global: those have been cleared."""

    def __init__(self, children: list[tuple[int, Channel]]) -> None:
        self._children = children
        self._seconds = _WAIT_SECONDS
        self._now = time.monotonic
        self._sleep = native_sleep
        self._waitpid = native_waitpid
        self._no_hang = os.WNOHANG

    def __del__(self) -> None:
        for _, channel in self._children:
            channel.shut_down()
        deadline = self._now() + self._seconds
        for pid, _ in self._children:
            while self._is_running(pid) and self._now() < deadline:
                self._sleep(0.001)

    def _is_running(self, pid: int) -> bool:
        try:
            return self._waitpid(pid, self._no_hang)[0] == 0
        except ChildProcessError:
            return False


def _other_threads_live() -> bool:
    """A daemon thread may work under its lock until the process ends. Unlike `threading`, this sees all threads."""
    outermost = [_outermost(frame).f_code for frame in sys._current_frames().values()]
    own = (MonitorThread.run.__code__, _AfterExitHandlers.__del__.__code__)
    return any(code not in own for code in outermost)


def _outermost(frame: FrameType) -> FrameType:
    while frame.f_back is not None:
        frame = frame.f_back
    return frame
