"""The operations on one child process, for any thread or task."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Callable

from ._connection import RECHECK_SECONDS, Connection, clock
from ._errors import InvalidRequestError, LockLostError, LockReleasedError, LocksClosedError
from ._keeper import Keeper
from ._program import Program
from ._request import ANSWER_TIMEOUT, Request
from ._waiting import WaitingTasks, WaitingThreads


class Child:
    def __init__(self, program: Program) -> None:
        self._connection = Connection(program)
        self._threads = WaitingThreads(self._connection)
        self._tasks = WaitingTasks(self._connection)
        self._keeper = Keeper(self._connection)

    def start(self) -> None:
        self._keeper.start()

    def is_usable(self) -> bool:
        connection = self._connection
        if connection.inherited or connection.closing:
            return False
        if not connection.can_lock():
            raise InvalidRequestError("A signal handler or a finalizer cannot acquire a lock. Let other code do it.")
        with connection.mutex:
            connection.read()
            return connection.failure is None

    def acquire(self, request: Request) -> None:
        """After an exception the caller must call `abandon`."""
        with self._connection.mutex:
            self._connection.submit(request)
            self._connection.flush()
        self._threads.wait(request)
        request.raise_error()
        self.check(request)

    async def acquire_async(self, request: Request) -> None:
        """After an exception the caller must call `abandon`."""
        with self._connection.mutex:
            self._connection.submit(request)
            self._tasks.flush_soon()
        await self._tasks.wait(request)
        while not self._verify(request):
            await asyncio.sleep(RECHECK_SECONDS)
        request.raise_error()

    def check(self, request: Request) -> None:
        if self._connection.inherited:
            raise LockLostError("This lease belongs to the parent process. Acquire a lock after the fork.", "forked")
        while request.in_use and not self._verify(request):
            time.sleep(RECHECK_SECONDS)
        if not request.in_use and not isinstance(request.error, LockLostError):
            raise LockReleasedError(f"The lock {request.names!r} has been released. Acquire it again.")
        request.raise_error()

    def _verify(self, request: Request) -> bool:
        if self._connection.can_lock():
            with self._connection.mutex:
                return self._connection.verify(request)
        if clock() >= request.deadline:
            request.expire()
        return True

    def release(self, request: Request) -> None:
        try:
            if self._begin_release(request, self._connection.flush):
                self._threads.wait(request)
                request.raise_error()
        except BaseException:
            self.abandon(request)
            raise

    async def release_async(self, request: Request) -> None:
        try:
            if self._begin_release(request, self._tasks.flush_soon):
                await self._tasks.wait(request)
                request.raise_error()
        except BaseException:
            self.abandon(request)
            raise

    def _begin_release(self, request: Request, flush: Callable[[], None]) -> bool:
        """Returns whether the caller is the one to wait for the result."""
        if not request.in_use or self._connection.inherited:
            return False
        if not self._connection.can_lock():
            self.abandon(request)
            request.raise_error()
            return False
        with self._connection.mutex:
            if not request.in_use:
                return False
            self._connection.release(request)
            flush()
            return True

    def abandon(self, request: Request) -> None:
        """Ends a request without waiting."""
        request.abandon()
        if self._connection.can_lock():
            with self._connection.mutex:
                self._threads.leave(request)
                self._connection.withdraw(request)
        else:
            self._connection.call_keeper()

    def close_soon(self) -> None:
        """Takes no mutex, so a finalizer may call it."""
        self._connection.closing = True
        self._connection.call_keeper()

    def close(self) -> bool:
        """Returns whether the child ends now, and not after a later release."""
        connection = self._connection
        self.close_soon()
        if not connection.can_lock():
            return False
        with connection.mutex:
            connection.fail_waits(LocksClosedError())
            return not any(request.in_use for request in connection.requests.values())

    def join(self) -> None:
        if self._keeper.is_alive() and self._keeper is not threading.current_thread():
            self._keeper.join(ANSWER_TIMEOUT)
