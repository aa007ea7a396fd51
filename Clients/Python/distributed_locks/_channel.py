"""Lines to and from the child process, `dlock serve`, without blocking unless asked to.

A KeyboardInterrupt can come between a system call and the assignment of its result. So results are stored with
`list.extend(map(call, ...))`, which runs no bytecode in between.
"""

from __future__ import annotations

import _socket
from collections.abc import Callable
from select import POLLIN

from ._descriptor import Descriptor, socket_pair
from ._green import native_poll

_NO_SIGPIPE = getattr(_socket, "MSG_NOSIGNAL", 0)
_CHUNK_BYTES = 2**16
# Only a program that is not dlock exceeds this. Later lines have no limit here, since a status grows with its queue.
_MAX_FIRST_LINE_BYTES = 2**24


class Channel:
    """The child's standard input and output. No byte is lost or sent twice, even after an interrupt.

    The caller holds the connection's mutex. Each use may raise DescriptorLost: the program has closed our descriptors.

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
        self._readable = native_poll()
        self._readable.register(self._output.socket(), POLLIN)
        self._unsent: tuple[bytearray, list[int]] = (bytearray(), [])  # With the size of its part that was just sent.
        self._received: list[bytes] = []
        self._has_lines = False
        self.bytes_read = 0

    @property
    def unsent_bytes(self) -> int:
        return len(self._unsent[0])

    def check_input(self) -> None:
        """Raises DescriptorLost if the program has closed the descriptor of the child's input."""
        self._input.socket()

    def check_output(self) -> None:
        """Raises DescriptorLost if the program has closed the descriptor of the child's output."""
        self._output.socket()

    def is_own(self) -> bool:
        """Whether both descriptors still refer to the channel's sockets. Needs no mutex."""
        return self._input.is_own() and self._output.is_own()

    def queue(self, line: bytes) -> None:
        self._unsent[0].extend(line)

    def flush(self) -> bool:
        """Returns whether nothing is left to send."""
        try:
            while self._unsent[0]:
                lines, sent = self._unsent
                # `sent` has a count already if an interrupt came between the send and the removal of its bytes.
                if not sent:
                    sent.extend(map(self._input.socket().send, [lines], [_NO_SIGPIPE]))
                self._unsent = (lines[sent[0] :], [])
        except BlockingIOError:
            return False
        except ConnectionError:
            self.drop_unsent()  # The end of the output reports the child's death.
        except OSError:
            self.check_input()  # Another thread may have closed it just now.
            raise
        return True

    def drop_unsent(self) -> None:
        self._unsent = (bytearray(), [])

    def wait_for_output(self, milliseconds: int) -> bool:
        """Takes no byte, so it is harmless on a reused fd. Call `receive` or `check_output` next: they check the descriptor."""
        return bool(self._readable.poll(milliseconds))

    def receive(self, handle: Callable[[bytes], None], *, once: bool) -> bool:
        """Handles the waiting lines; after an interrupt, some of them again. Returns False at the end of the output.

        With `once`, it stops after a short read. That saves one more read, which would find nothing or the end.
        """
        if self._received:
            self._handle_lines(handle)
        while True:
            try:
                self._received.extend(map(self._output.socket().recv, [_CHUNK_BYTES]))
            except BlockingIOError:
                return True
            except OSError:
                self.check_output()  # Another thread may have closed it just now.
                raise
            size = len(self._received[-1])
            if size == 0:
                return False
            self.bytes_read += size
            self._handle_lines(handle)
            if once and size < _CHUNK_BYTES:
                return True

    def _handle_lines(self, handle: Callable[[bytes], None]) -> None:
        if self._has_lines and b"\n" not in self._received[-1]:
            return  # Joining a long line after each chunk would take quadratic time.
        *lines, rest = b"".join(self._received).split(b"\n")
        for line in lines:
            self._has_lines = True
            handle(line)
        if not self._has_lines and len(rest) > _MAX_FIRST_LINE_BYTES:
            raise ValueError("The line has no end.")
        self._received = [rest] if rest else []

    def copy_output(self) -> Descriptor:
        """Each waiter polls a copy: the monitor thread closes the original, and cannot remove it from their `poll` first."""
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
