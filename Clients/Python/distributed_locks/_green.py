"""Keeps the client independent of the patches of gevent and eventlet, which may come before or after the import.

The monitor thread is always a native thread, and the mutexes are native too: no greenlet yields while it holds one. Only a
caller's wait goes through the hub: the event loop in which these libraries run the greenlets of one thread.

"Native" means unpatched, and "green" patched. The monitor thread is the client's background thread.
"""

from __future__ import annotations

import functools
import importlib
import importlib.util
import subprocess
import sys
import types
from _queue import SimpleQueue
from collections.abc import Callable, Container
from select import POLLIN
from threading import Thread, get_native_id
from typing import Any


def _gevent_has_patched() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.saved)


def _eventlet_has_patched() -> bool:
    patcher = sys.modules.get("eventlet.patcher")
    return patcher is not None and bool(patcher.already_patched)


def is_patched() -> bool:
    return _gevent_has_patched() or _eventlet_has_patched()


def start_in_background(function: Callable[[], None]) -> Thread | None:
    """Runs code of the program, such as log handlers. After a patch its mutexes are green, so it runs in a greenlet.

    Returns the thread, if it has started one.
    """
    if _gevent_has_patched():
        sys.modules["gevent"].spawn(function)
    elif _eventlet_has_patched():
        sys.modules["eventlet"].spawn_n(function)
    else:
        thread = Thread(target=function, name="distributed_locks", daemon=True)
        thread.start()
        return thread
    return None


def _original(module: str, name: str) -> Any:
    """A function of the standard library, as it was before any patch."""
    if _gevent_has_patched():
        return sys.modules["gevent.monkey"].get_original(module, name)
    if _eventlet_has_patched():
        return getattr(sys.modules["eventlet.patcher"].original(module), name)
    return getattr(importlib.import_module(module), name)


start_native_thread: Callable[[Callable[[], None], tuple[()]], int] = _original("_thread", "start_new_thread")
# If eventlet patches after the first request, it logs that RLocks "were not greened". For these that is harmless: they
# must stay native.
native_mutex: Callable[[], Any] = _original("_thread", "RLock")
native_sleep: Callable[[float], None] = _original("time", "sleep")
native_waitpid: Callable[[int, int], tuple[int, int]] = _original("os", "waitpid")
native_write: Callable[[int, bytes], int] = _original("os", "write")
native_poll: Callable[[], Any] = _original("select", "poll")


def native_popen() -> type[subprocess.Popen[bytes]]:
    """The unpatched Popen. gevent's works only in the main thread, and runs the hooks of a fork."""
    if is_patched():
        return _unpatched_popen()
    return subprocess.Popen


@functools.cache
def _unpatched_popen() -> type[subprocess.Popen[bytes]]:
    # Loads a second copy of `subprocess`. The original class is of no use, since gevent also removes what that class
    # needs from its module.
    spec: Any = importlib.util.find_spec("subprocess")
    module: Any = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    module.os = types.SimpleNamespace(**vars(module.os))
    for name in ("read", "close", "waitpid"):
        setattr(module.os, name, _original("os", name))
    popen: type[subprocess.Popen[bytes]] = module.Popen
    return popen


class Scheduler:
    """How a native thread waits. The subclasses let other greenlets run meanwhile."""

    thread: int | None = None
    """The only native thread that may use its queues, or None if all may."""

    def new_queue(self) -> SimpleQueue[None]:
        return SimpleQueue()

    def sleep(self, seconds: float) -> None:
        native_sleep(seconds)

    def wait_readable(self, descriptors: list[int], seconds: float) -> Container[int]:
        """Returns those that are readable."""
        return _poll(native_poll(), descriptors, seconds)


class _GreenScheduler(Scheduler):
    def __init__(self, library: str) -> None:
        self.thread = get_native_id()
        self._library = library

    def new_queue(self) -> Any:
        return importlib.import_module(f"{self._library}.queue").Queue()

    def sleep(self, seconds: float) -> None:
        sys.modules[self._library].sleep(seconds)


class _GeventScheduler(_GreenScheduler):
    def wait_readable(self, descriptors: list[int], seconds: float) -> Container[int]:
        return _poll(importlib.import_module("gevent.select").poll(), descriptors, seconds)


class _EventletScheduler(_GreenScheduler):
    def wait_readable(self, descriptors: list[int], seconds: float) -> Container[int]:
        readable, _, _ = importlib.import_module("eventlet.green.select").select(descriptors, [], [], seconds)
        return set(readable)


_NATIVE = Scheduler()


def current_scheduler() -> Scheduler:
    """How the caller has to wait. A signal handler can run in the hub, which cannot yield, and so waits natively."""
    if "greenlet" not in sys.modules:
        return _NATIVE
    if _gevent_has_patched():
        gevent = sys.modules["gevent"]
        if gevent.getcurrent() is not gevent.get_hub():
            return _GeventScheduler("gevent")
    elif _eventlet_has_patched():
        eventlet = sys.modules["eventlet"]
        if eventlet.getcurrent() is not eventlet.hubs.get_hub().greenlet:
            return _EventletScheduler("eventlet")
    return _NATIVE


def _poll(poll: Any, descriptors: list[int], seconds: float) -> Container[int]:
    for descriptor in descriptors:
        poll.register(descriptor, POLLIN)
    return dict(poll.poll(seconds * 1000))
