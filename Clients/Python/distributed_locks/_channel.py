"""Lines to and from the child, without blocking.

A KeyboardInterrupt can come between a system call and the assignment of its result. So results are stored with
`list.extend(map(call, ...))`, which runs no bytecode in between.
"""

from __future__ import annotations

import select
import socket
from collections.abc import Callable
from contextlib import ExitStack, suppress

from . import _fork

_NO_SIGPIPE = getattr(socket, "MSG_NOSIGNAL", 0)
_MAX_LINE_BYTES = 2**24


class Channel:
    """The caller holds the connection's mutex, except in the methods that wait.

    It uses socket pairs, not pipes: a shutdown reaches the child even if another process has a copy of the descriptor.
    """

    def __init__(self) -> None:
        self._sockets = ExitStack()
        self._input, self.child_input = self._pair()
        self._output, self.child_output = self._pair()
        self._bell, self._bell_button = self._pair()
        self._bell_button.setblocking(False)
        self._readable = select.poll()
        self._readable.register(self._output, select.POLLIN)
        self._unsent: tuple[bytearray, list[int]] = (bytearray(), [])  # With the size of its part that was just sent.
        self._received: list[bytes] = []
        self.bytes_read = 0

    def _pair(self) -> tuple[socket.socket, socket.socket]:
        near, far = socket.socketpair()
        self._sockets.enter_context(near)
        self._sockets.enter_context(far)
        _fork.close_in_forks(near, far)
        near.setblocking(False)
        far.setblocking(True)
        return near, far

    @property
    def unsent_bytes(self) -> int:
        return len(self._unsent[0])

    def queue(self, line: bytes) -> None:
        self._unsent[0].extend(line)

    def flush(self) -> None:
        try:
            while self._unsent[0]:
                lines, sent = self._unsent
                if not sent:
                    sent.extend(map(self._input.send, [lines], [_NO_SIGPIPE]))
                self._unsent = (lines[sent[0] :], [])
        except BlockingIOError:
            pass
        except ConnectionError:
            self._unsent = (bytearray(), [])  # The end of the output reports the child's death.

    def receive(self, handle: Callable[[bytes], None]) -> bool:
        """Handles all waiting lines; after an interrupt, some of them again. Returns False at the end of the output."""
        while True:
            if self._received:
                *lines, rest = b"".join(self._received).split(b"\n")
                for line in lines:
                    handle(line)
                if len(rest) > _MAX_LINE_BYTES:
                    raise ValueError("The line has no end.")
                self._received = [rest] if rest else []
            if not self._readable.poll(0):
                return True
            self._received.extend(map(self._output.recv, [65536]))
            if not self._received[-1]:
                return False
            self.bytes_read += len(self._received[-1])

    def wait_for_output(self, seconds: float) -> None:
        """Also returns after `ring`."""
        _wait([self._output, self._bell], select.POLLIN, seconds)

    def wait_for_room(self, seconds: float) -> None:
        _wait([self._input], select.POLLOUT, seconds)

    def ring(self) -> None:
        with suppress(BlockingIOError):
            self._bell_button.send(b"!")

    def silence_bell(self) -> None:
        with suppress(BlockingIOError):
            self._bell.recv(4096)

    def copy_output(self) -> socket.socket:
        copy = self._output.dup()
        _fork.close_in_forks(copy)
        return copy

    def close(self) -> None:
        for end in (self._input, self._output):
            with suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        self._sockets.close()


def _wait(ends: list[socket.socket], event: int, seconds: float) -> None:
    poll = select.poll()
    for end in ends:
        descriptor = end.fileno()
        if descriptor < 0:  # The keeper has closed the channel.
            return
        poll.register(descriptor, event)
    poll.poll(seconds * 1000)
