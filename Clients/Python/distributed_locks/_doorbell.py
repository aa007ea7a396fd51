"""Lets a thread or greenlet sleep until the child writes, or another thread rings."""

from __future__ import annotations

from contextlib import suppress

from ._channel import Channel
from ._descriptor import DescriptorLost, socket_pair
from ._green import Scheduler


class Doorbell:
    """The caller holds the connection's mutex, except in `wait`."""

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
        self._rung = True
        try:
            self._button.socket().send(b"!")
        except BlockingIOError:
            pass
        except (ConnectionError, DescriptorLost):
            self.broken = True

    def silence(self) -> None:
        if self._rung:
            with suppress(BlockingIOError, DescriptorLost):
                self._bell.socket().recv(4096)
            self._rung = False

    def wait(self, scheduler: Scheduler, for_output: bool, seconds: float) -> None:
        watched = [self._bell, self._output] if for_output else [self._bell]
        try:
            self._button.socket()  # Without it, the bell would stay readable.
            numbers = [descriptor.socket().fileno() for descriptor in watched]
            self._set_watched(scheduler.thread is not None)
            scheduler.wait_readable(numbers, seconds)
        except DescriptorLost:
            self.broken = True
        finally:
            self._set_watched(False)

    def close(self) -> None:
        self.broken = True
        for descriptor in (self._button, self._bell, self._output):
            descriptor.close()

    def close_in_fork(self) -> None:
        for descriptor in (self._button, self._bell, self._output):
            descriptor.close_in_fork()

    def _set_watched(self, by_hub: bool) -> None:
        self._bell.watched_by_hub = by_hub
        self._output.watched_by_hub = by_hub
