"""Lets a thread or greenlet sleep until the child process (`dlock serve`) writes, or another thread rings.

A doorbell is a socket pair: `ring` writes a byte to one end (the button), and `wait` polls the other end (the bell)
together with the child's output. The byte stays until `silence`, so a ring before the wait is not missed.
"""

from __future__ import annotations

from contextlib import suppress

from ._channel import Channel
from ._descriptor import DescriptorLost, socket_pair
from ._green import Scheduler


class Doorbell:
    """The caller holds the connection's mutex, except in `wait`.

    A doorbell is `broken` once it is closed, or the program has closed one of its descriptors. Its user then makes a new
    one.
    """

    def __init__(self, channel: Channel) -> None:
        self._output = channel.copy_output()
        try:
            self._bell, self._button = socket_pair()
        except BaseException:
            self._output.close()
            raise
        self._rung = False
        self.broken = False

    def ring(self) -> None:
        try:
            self._button.socket().send(b"!")
        except BlockingIOError:  # The socket is full of earlier rings.
            pass
        except (ConnectionError, DescriptorLost):
            self.broken = True

    def silence(self) -> None:
        """Consumes the rings, if the last `wait` has seen any."""
        if not self._rung:
            return
        with suppress(BlockingIOError, DescriptorLost):
            if not self._bell.socket().recv(4096):  # The button was closed.
                self.broken = True

    def wait(self, scheduler: Scheduler, for_output: bool, seconds: float) -> None:
        """Sleeps until a ring, or `for_output` until the child writes, for `seconds` at most."""
        try:
            bell = self._bell.socket().fileno()
            fds = [bell, self._output.socket().fileno()] if for_output else [bell]
            # A greenlet waits in the hub, the event loop of gevent or eventlet. A fork must not close what the hub watches.
            self._bell.watched_by_hub = self._output.watched_by_hub = scheduler.thread is not None
            self._rung = bell in scheduler.wait_readable(fds, seconds)
        except DescriptorLost:
            self.broken = True
        finally:
            self._bell.watched_by_hub = self._output.watched_by_hub = False

    def close(self) -> None:
        self.broken = True
        for descriptor in (self._button, self._bell, self._output):
            descriptor.close()

    def close_in_fork(self) -> None:
        for descriptor in (self._button, self._bell, self._output):
            descriptor.close_in_fork()
