"""Lines to and from the child, without blocking.

A KeyboardInterrupt can come between a system call and the assignment of its result. So results are stored with
`list.extend(map(call, ...))`, which runs no bytecode in between.
"""

from __future__ import annotations

import _socket
from collections.abc import Callable

from ._descriptor import Descriptor, DescriptorLost, socket_pair

_NO_SIGPIPE = getattr(_socket, "MSG_NOSIGNAL", 0)
_MAX_LINE_BYTES = 2**24


class Channel:
    """The caller holds the connection's mutex. Each use may raise DescriptorLost.

    It uses socket pairs, not pipes: a shutdown reaches the child even if another process has a copy of the descriptor.
    """

    def __init__(self) -> None:
        self._input, self.child_input = socket_pair(far_end_blocks=True)
        try:
            self._output, self.child_output = socket_pair(far_end_blocks=True)
        except BaseException:
            self._input.close()
            self.child_input.close()
            raise
        self._unsent: tuple[bytearray, list[int]] = (bytearray(), [])  # With the size of its part that was just sent.
        self._received: list[bytes] = []
        self.bytes_read = 0

    @property
    def unsent_bytes(self) -> int:
        return len(self._unsent[0])

    def is_own(self) -> bool:
        """Needs no mutex."""
        return self._input.is_own() and self._output.is_own()

    def queue(self, line: bytes) -> None:
        self._unsent[0].extend(line)

    def flush(self) -> None:
        """Drops the lines if the child cannot get them. `receive` reports why."""
        try:
            while self._unsent[0]:
                lines, sent = self._unsent
                if not sent:
                    sent.extend(map(self._input.socket().send, [lines], [_NO_SIGPIPE]))
                self._unsent = (lines[sent[0] :], [])
        except BlockingIOError:
            pass
        except (ConnectionError, DescriptorLost):
            self.drop_unsent()
        except OSError:
            if self._input.is_own():
                raise
            self.drop_unsent()

    def drop_unsent(self) -> None:
        self._unsent = (bytearray(), [])

    def receive(self, handle: Callable[[bytes], None]) -> bool:
        """Handles all waiting lines; after an interrupt, some of them again. Returns False at the end of the output."""
        if not self._input.is_own():  # The child releases all locks before its output ends.
            raise DescriptorLost
        while True:
            if self._received:
                *lines, rest = b"".join(self._received).split(b"\n")
                for line in lines:
                    handle(line)
                if len(rest) > _MAX_LINE_BYTES:
                    raise ValueError("The line has no end.")
                self._received = [rest] if rest else []
            try:
                self._received.extend(map(self._output.socket().recv, [65536]))
            except BlockingIOError:
                return True
            except OSError:
                if self._output.is_own():
                    raise
                raise DescriptorLost from None
            if not self._received[-1]:
                return False
            self.bytes_read += len(self._received[-1])

    def copy_output(self) -> Descriptor:
        """For those who wait: the keeper cannot take a descriptor out of their `poll` before it closes it."""
        return Descriptor(self._output.socket())

    def close_child_ends(self) -> None:
        self.child_input.close()
        self.child_output.close()

    def shut_down(self) -> None:
        """Makes the child release all locks, and exit."""
        self._input.shut_down()
        self._output.shut_down()

    def close(self) -> None:
        self.shut_down()
        self._input.close()
        self._output.close()
        self.close_child_ends()
