"""How asyncio tasks wait for an answer of the child process, `dlock serve`: their event loop reads its output.

Other threads and loops read the same output, under the connection's mutex. So a task can be woken from any thread. It waits
for a `Request` (an acquire or release), or for a `Watch` (the loss of a lease).
"""

from __future__ import annotations

import weakref
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from ._asyncio import asyncio, running_loop
from ._connection import Connection
from ._descriptor import DescriptorLost
from ._errors import cannot_open, unsupported
from ._request import Request
from ._watch import Watch

_BATCH_BYTES = 512  # With larger batches, dlock and the loop would take turns instead of working at the same time.


def require_asyncio(request: Request) -> None:
    if running_loop() is None:
        message = "The async methods need asyncio; trio is not supported. Use the synchronous methods in a thread."
        raise request.named(unsupported(message))


class WaitingTasks:
    """The tasks that wait for one child. Each event loop that has waited once reads from then on."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._readers: weakref.WeakValueDictionary[int, _LoopReader] = weakref.WeakValueDictionary()
        self._flushing_loop: asyncio.AbstractEventLoop | None = None
        self._reading_loop: asyncio.AbstractEventLoop | None = None

    def flush_soon(self) -> None:
        """The requests of one turn of the loop share writes. The caller holds the mutex, and waits next."""
        connection = self._connection
        loop = asyncio.get_running_loop()
        if loop is self._flushing_loop:
            if connection.channel.unsent_bytes >= _BATCH_BYTES:
                connection.flush()
            return
        self.read_in(loop)
        if len(connection.requests) == 1:  # Most likely no other line follows.
            connection.flush()
            return
        loop.call_soon(self._flush)
        self._flushing_loop = loop

    def read_in(self, loop: asyncio.AbstractEventLoop) -> None:
        """Makes `loop` read the child's output, unless it does already. The caller holds the mutex."""
        if id(loop) in self._readers or self._connection.output_ended:
            return
        try:
            self._readers[id(loop)] = _LoopReader(loop, self._connection, self._read_once)
        except DescriptorLost:
            self._connection.read()  # Fails all requests.
        except OSError as error:
            raise cannot_open(error) from error

    def _read_once(self, loop: asyncio.AbstractEventLoop) -> None:
        """The caller holds the mutex."""
        try:
            self._reading_loop = loop
            self._connection.read(once=True)
        finally:
            self._reading_loop = None

    def _flush(self) -> None:
        self._flushing_loop = None
        if not self._connection.is_inherited():
            self._connection.locked(self._connection.flush)

    async def wait(self, request: Request | Watch) -> None:
        while not request.answered:
            woken = asyncio.get_running_loop().create_future()
            request.on_change(partial(self._wake_task, woken))
            if not request.answered:  # Another thread may have read the answer before `on_change`.
                await woken

    def _wake_task(self, woken: asyncio.Future[None]) -> None:
        if woken.done():
            return
        loop = woken.get_loop()
        if self._is_awake(loop):
            _set_result(woken)
        else:
            call_in_loop(loop, partial(_set_result, woken))

    def _is_awake(self, loop: asyncio.AbstractEventLoop) -> bool:
        """Whether the caller runs in a step of `loop`, which then needs no system call to wake it.

        The thread alone does not tell: a signal handler runs there too, and the loop goes back to sleep after it.
        """
        if running_loop() is not loop:
            return False
        return self._reading_loop is loop or asyncio.current_task(loop) is not None


class _LoopReader:
    """Reads a copy of the output's descriptor in one loop. Only that loop keeps the reader alive, and so the copy open."""

    def __init__(
        self, loop: asyncio.AbstractEventLoop, connection: Connection, read_once: Callable[[asyncio.AbstractEventLoop], None]
    ) -> None:
        self._loop = loop
        self._connection = connection
        self._read_once = read_once
        self._output = connection.channel.copy_output()
        self._fd = self._output.socket().fileno()
        weakref.finalize(self, self._output.close).atexit = False
        loop.add_reader(self._fd, self._read)

    def _read(self) -> None:
        if self._connection.is_inherited():
            return
        self._connection.locked(self._read_once, self._loop)
        # Removing is safe even if the fd was reused: had the program added its own reader, the loop would not have
        # called this one.
        if self._connection.output_ended or not self._output.is_own():
            self._loop.remove_reader(self._fd)


def _set_result(woken: asyncio.Future[None]) -> None:
    try:
        woken.set_result(None)
    except asyncio.InvalidStateError:  # The wait was cancelled, or another caller has woken it.
        return


def call_in_loop(loop: asyncio.AbstractEventLoop, callback: Callable[[], None]) -> None:
    with suppress(RuntimeError):  # The loop is closed.
        loop.call_soon_threadsafe(callback)
