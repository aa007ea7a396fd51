"""Keeps a forked process away from its parent's locks.

A fork from C, as in uWSGI, runs no hook. So each step begins with a comparison of the pid.
"""

from __future__ import annotations

import sys
import weakref
from os import getpid, register_at_fork
from typing import TYPE_CHECKING, Protocol

from ._green import native_mutex

if TYPE_CHECKING:
    import mmap

_MADV_WIPEONFORK = 18  # Linux: each fork finds the memory filled with zeros.
_INVALID_ADVICE = -1
_NO_MARK = b"\0"


class _Inheritable(Protocol):
    def close_in_fork(self) -> None: ...


class Process:
    """What belongs to one process. In a fork, its mutexes may be locked for ever."""

    # eventlet's patch replaces each mutex that it finds in a `__dict__`.
    __slots__ = ("_is_parent", "_mark", "_pid", "descriptors", "opening", "spawning")

    def __init__(self) -> None:
        self._pid = getpid()
        self._is_parent = False
        self._mark = _mark_until_fork()
        self.descriptors: weakref.WeakSet[_Inheritable] = weakref.WeakSet()
        # Both delay a fork. They are two, so that an event loop never waits while a program loads.
        self.opening = native_mutex()
        self.spawning = native_mutex()

    def is_parent(self) -> bool:
        """Whether the caller runs in a fork of this process."""
        if self._pid == getpid():
            return self._is_parent  # In a new pid namespace, a fork can have its parent's pid.
        current_process()
        return True

    def has_become_parent(self) -> bool:
        """Like `is_parent`, for a second look within one step. With a mark, it needs no system call."""
        if self._mark[0]:
            return self._is_parent
        return self.is_parent()

    def leave_to_parent(self) -> None:
        self._is_parent = True
        for descriptor in list(self.descriptors):
            descriptor.close_in_fork()


def _mark_until_fork() -> mmap.mmap | bytes:
    """Returns a byte that is 1 in this process, and 0 in its forks. Where the kernel cannot do that, it is always 0."""
    if sys.platform != "linux":
        return _NO_MARK
    try:
        import mmap

        mark = mmap.mmap(-1, 1, mmap.MAP_PRIVATE)
        mark.madvise(_MADV_WIPEONFORK)
    except (ImportError, AttributeError, OSError, RuntimeError):  # A small build of Python, a kernel or an audit hook.
        return _NO_MARK
    try:
        mark.madvise(_INVALID_ADVICE)  # An emulator that accepts this may ignore all advice.
    except OSError:
        mark[0] = 1
    return mark


_processes: dict[int, Process] = {}


def current_process() -> Process:
    pid = getpid()
    process = _processes.get(pid)
    if process is None:
        process = _processes.setdefault(pid, Process())  # All threads get the same one.
        _leave_all(except_pid=pid)
    return process


def in_uwsgi_master() -> bool:
    """Without a master, the first process forks the other workers before it becomes one. A mule is no worker either."""
    uwsgi = sys.modules.get("uwsgi")
    if uwsgi is None or not hasattr(uwsgi, "masterpid"):
        return False
    return uwsgi.worker_id() == 0 and uwsgi.masterpid() in (0, getpid())


def _leave_all(except_pid: int | None = None) -> None:
    for pid in list(_processes):
        parent = None if pid == except_pid else _processes.pop(pid, None)
        if parent is not None:
            parent.leave_to_parent()


# One hook for each mutex: if a signal interrupts one, the other is still released.
register_at_fork(
    before=lambda: current_process().opening.acquire(),
    after_in_parent=lambda: current_process().opening.release(),
)
register_at_fork(
    before=lambda: current_process().spawning.acquire(),
    after_in_parent=lambda: current_process().spawning.release(),
)
register_at_fork(after_in_child=_leave_all)
