"""A socket that is used only while its file descriptor still refers to it.

A program can close all descriptors, as a daemon does, and the kernel then reuses them for the program's own files. So
each use first checks the identity of the socket.
"""

from __future__ import annotations

import _socket
import errno
import fcntl
import os
import sys
from collections.abc import Callable
from functools import partial

from ._process import current_process

_SO_COOKIE = 57  # Linux: an ID that no other socket has.
_LOWEST_FD = 3  # A program that has closed its standard streams may still write to them.


class DescriptorLost(Exception):
    """The program has closed a descriptor of the client."""


class _Socket(_socket.socket):
    """gevent and eventlet do not patch `_socket`."""

    def __del__(self) -> None:
        self.detach()  # The inherited finalizer would close the fd, even if it has been reused for another file.


class Descriptor:
    """A socket with a check of its identity. Only `close` closes it; garbage collection does not.

    `is_own` and `shut_down` use no global, so they also work at the interpreter's end.
    """

    _CLOSED = (errno.EBADF, errno.ENOTSOCK)
    _LOST = DescriptorLost
    _BOTH_WAYS = _socket.SHUT_RDWR

    def __init__(self, source: _socket.socket, *, blocking: bool = False) -> None:
        """Duplicates `source`."""
        self._socket = _Socket(fileno=fcntl.fcntl(source, fcntl.F_DUPFD_CLOEXEC, _LOWEST_FD))
        self._socket.setblocking(blocking)
        self._identify = _identifier(self._socket)
        self._identity = self._identify()
        # True while the hub, the event loop of gevent or eventlet, waits on this descriptor.
        self.watched_by_hub = False
        current_process().descriptors.add(self)

    def socket(self) -> _socket.socket:
        """Returns the socket, or raises DescriptorLost. Use the result for one call, at once: the check does not last."""
        try:
            if self._identify() == self._identity:
                return self._socket
        except OSError as error:
            if error.errno not in self._CLOSED:  # A signal handler may have raised it.
                raise
        self._socket.detach()
        raise self._LOST

    def is_own(self) -> bool:
        try:
            self.socket()
        except self._LOST:
            return False
        return True

    def shut_down(self) -> None:
        """Also ends all copies, in all processes."""
        try:
            if self.is_own():
                self._socket.shutdown(self._BOTH_WAYS)
        except OSError:
            pass  # macOS refuses it if the other end is closed.

    def close(self) -> None:
        if self.is_own():
            self._socket.close()

    def close_in_fork(self) -> None:
        """Closes a fork's copy. A waiting greenlet survives a fork, and closes its own once the hub has let go of them."""
        if not self.watched_by_hub:
            self.close()


def socket_pair(*, far_end_blocks: bool = False) -> tuple[Descriptor, Descriptor]:
    """Returns the near and the far end."""
    near, far = _socket.socketpair()
    try:
        near_copy = Descriptor(near)
        try:
            return near_copy, Descriptor(far, blocking=far_end_blocks)
        except BaseException:
            near_copy.close()
            raise
    finally:
        near.close()
        far.close()


def _identifier(socket: _socket.socket) -> Callable[[], object]:
    """Returns a function that identifies what the fd refers to. The cookie is faster than `fstat`, and keeps the GIL."""
    if sys.platform == "linux":
        cookie = partial(socket.getsockopt, _socket.SOL_SOCKET, _SO_COOKIE, 8)
        try:
            cookie()
            return cookie
        except OSError:
            pass  # Linux before 4.12, or a sandbox.
    return partial(_inode, os.fstat, socket)


def _inode(fstat: Callable[[int], os.stat_result], socket: _socket.socket) -> tuple[int, int]:
    status = fstat(socket.fileno())
    return status.st_dev, status.st_ino
