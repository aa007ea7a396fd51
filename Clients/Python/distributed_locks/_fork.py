"""Keeps a forked process away from its parent's locks."""

from __future__ import annotations

import os
import socket
import threading
import weakref

generation = 0
"""Grows in the new process. Objects of an earlier generation belong to the parent, and their mutexes may be locked."""

_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def _mutex_that_delays_forks() -> threading.RLock:
    mutex = threading.RLock()
    os.register_at_fork(before=mutex.acquire, after_in_parent=mutex.release, after_in_child=mutex.release)
    return mutex


# Two mutexes, so that an event loop never waits while a program loads.
opening = _mutex_that_delays_forks()
spawning = _mutex_that_delays_forks()


def close_in_forks(*sockets: socket.socket) -> None:
    _sockets.update(sockets)


def _after_fork() -> None:
    global generation
    generation += 1
    for inherited in list(_sockets):
        inherited.close()


os.register_at_fork(after_in_child=_after_fork)
