"""How threads and tasks wait for an answer."""

from __future__ import annotations

import asyncio
import weakref
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from queue import Empty, SimpleQueue

from ._connection import Connection
from ._errors import DlockError
from ._keeper import TICK_SECONDS
from ._request import Request, nothing

_BATCH_BYTES = 512  # With larger batches, dlock and the loop would take turns instead of working at the same time.


class WaitingThreads:
    """The thread that has waited longest reads for all. The others sleep until their answer or their turn comes."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._queue: dict[Request, None] = {}
        self._rung = False

    def wait(self, request: Request) -> None:
        """After an exception the caller must call `leave`."""
        connection = self._connection
        while True:
            if connection.inherited:
                raise DlockError("The process has forked during a wait. Request the lock again.")
            with connection.mutex:
                if request.answered:
                    self.leave(request)
                    return
                sleep = self._prepare_sleep(request)
            sleep(TICK_SECONDS)
            if not connection.inherited:
                with connection.mutex:
                    request.on_change(nothing)
                    connection.read()

    def leave(self, request: Request) -> None:
        """The caller holds the mutex."""
        was_first = self._first() is request
        self._queue.pop(request, None)
        successor = self._first()
        if was_first and successor is not None:
            successor.wake()

    def _first(self) -> Request | None:
        return next(iter(self._queue), None)

    def _prepare_sleep(self, request: Request) -> Callable[[float], None]:
        self._queue[request] = None
        if self._first() is not request or self._connection.output_ended:
            calls: SimpleQueue[None] = SimpleQueue()
            request.on_change(partial(calls.put, None))
            return partial(_wait_for_call, calls)
        if self._rung:
            self._connection.channel.silence_bell()
            self._rung = False
        request.on_change(self._ring)
        return self._connection.channel.wait_for_output

    def _ring(self) -> None:
        if not self._connection.output_ended:
            self._rung = True
            self._connection.channel.ring()


def _wait_for_call(calls: SimpleQueue[None], seconds: float) -> None:
    with suppress(Empty):
        calls.get(timeout=seconds)


class WaitingTasks:
    """Each event loop that has waited once reads from then on."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._readers: weakref.WeakValueDictionary[int, _LoopReader] = weakref.WeakValueDictionary()
        self._flushing_loop: asyncio.AbstractEventLoop | None = None

    def flush_soon(self) -> None:
        """The requests of one turn of the loop share writes. The caller holds the mutex, and waits next."""
        connection = self._connection
        loop = asyncio.get_running_loop()
        if loop is self._flushing_loop:
            if connection.channel.unsent_bytes >= _BATCH_BYTES:
                connection.flush()
            return
        if id(loop) not in self._readers and not connection.output_ended:
            self._readers[id(loop)] = _LoopReader(loop, connection)
        loop.call_soon(self._flush)
        self._flushing_loop = loop

    def _flush(self) -> None:
        self._flushing_loop = None
        if not self._connection.inherited:
            with self._connection.mutex:
                self._connection.flush()

    async def wait(self, request: Request) -> None:
        connection = self._connection
        loop = asyncio.get_running_loop()
        while not request.answered:
            woken = loop.create_future()
            with connection.mutex:
                if request.answered:
                    return
                request.on_change(partial(_wake_task, woken))
            await woken


class _LoopReader:
    """Only its loop keeps it alive. It has its own descriptor, since the keeper cannot take one out of a loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop, connection: Connection) -> None:
        self._loop = loop
        self._connection = connection
        output = connection.channel.copy_output()
        self._descriptor = output.fileno()
        weakref.finalize(self, output.close).atexit = False
        loop.add_reader(self._descriptor, self._read)

    def _read(self) -> None:
        if self._connection.inherited:
            return
        with self._connection.mutex:
            self._connection.read()
        if self._connection.output_ended:
            self._loop.remove_reader(self._descriptor)


def _wake_task(woken: asyncio.Future[None]) -> None:
    if woken.done():
        return
    loop = woken.get_loop()
    if asyncio._get_running_loop() is loop:
        woken.set_result(None)
    else:
        call_in_loop(loop, partial(_wake_task, woken))


def call_in_loop(loop: asyncio.AbstractEventLoop, callback: Callable[[], None]) -> None:
    with suppress(RuntimeError):  # The loop is closed.
        loop.call_soon_threadsafe(callback)
