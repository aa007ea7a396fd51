"""The operations on one child process, for any thread or task."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from ._connection import RECHECK_SECONDS, Connection, clock
from ._errors import InvalidRequestError, LockError, LockLostError, LockReleasedError, LocksClosedError
from ._green import current_scheduler
from ._keeper import Keeper
from ._program import Program
from ._request import CHANNEL_CLOSED, Request
from ._tasks import WaitingTasks, require_asyncio
from ._threads import WaitingThreads

CANNOT_ACQUIRE = "A signal handler or a finalizer cannot acquire a lock. Let other code do it."


class Child:
    _keeper_class: type[Keeper] = Keeper

    def __init__(self, program: Program) -> None:
        self._connection = Connection(program)
        self._threads = WaitingThreads(self._connection)
        self._tasks = WaitingTasks(self._connection)
        self._keeper = self._keeper_class(self._connection, on_close=self._threads.close_empty_lines)

    def start(self) -> None:
        try:
            self._keeper.start()
        except RuntimeError:
            self._connection.channel.close()
            raise

    @property
    def uses_default_store(self) -> bool:
        return self._connection.uses_default_store

    def has_store_of(self, other: Child) -> bool:
        """False in a fork: the parent can leave a block although this process never does."""
        return not self._connection.is_inherited() and self._connection.program.has_store_of(other._connection.program)

    def is_usable(self) -> bool:
        connection = self._connection
        if connection.closing:
            return False
        if not connection.can_lock():
            if connection.is_inherited():
                return False
            raise InvalidRequestError(CANNOT_ACQUIRE)
        return connection.locked(connection.takes_requests)

    def acquire(self, request: Request) -> None:
        """After an exception the caller must call `give_up`."""
        self._connection.locked(self._submit, request, self._threads.flush)
        self._threads.wait(request)
        if not self._connection.is_fresh(request):
            request.raise_error()
            self.check(request)

    async def acquire_async(self, request: Request) -> None:
        """After an exception the caller must call `give_up`."""
        request.bind(asyncio.current_task())
        self._connection.locked(self._submit, request, self._tasks.flush_soon)
        await self._tasks.wait(request)
        if not self._connection.is_fresh(request):
            while not self._verify(request):
                await asyncio.sleep(RECHECK_SECONDS)
            request.raise_error()
        request.bind(None)  # A lease outlives its task and its loop.

    def _submit(self, request: Request, flush: Callable[[], None]) -> None:
        self._connection.submit(request)
        flush()

    def check(self, request: Request) -> None:
        if self._connection.is_inherited():
            message = f"The lock {request.title} belongs to the parent process. Acquire a lock after the fork."
            raise request.named(LockLostError(message, "forked"))
        while request.in_use and not self._verify(request):
            current_scheduler().sleep(RECHECK_SECONDS)
        if not request.in_use and not isinstance(request.error, LockLostError):
            raise request.named(LockReleasedError(f"The lock {request.title} has been released. Acquire it again."))
        request.raise_error()

    def _verify(self, request: Request) -> bool:
        if self._connection.can_lock():
            return self._connection.locked(self._connection.verify, request)
        if not self._connection.channel.is_own():
            request.lose("dlock_ended", CHANNEL_CLOSED)
        elif clock() >= request.deadline:
            request.expire()
        return True

    def release(self, request: Request) -> None:
        try:
            if self._begin_release(request, self._threads.flush):
                self._threads.wait(request)
                request.raise_error()
        except BaseException as error:
            self.give_up(request, error)
            raise

    async def release_async(self, request: Request) -> None:
        try:
            require_asyncio(request)
            if self._begin_release(request, self._tasks.flush_soon):
                await self._tasks.wait(request)
                request.raise_error()
        except BaseException as error:
            self.give_up(request, error)
            raise

    def _begin_release(self, request: Request, flush: Callable[[], None]) -> bool:
        """Returns whether the caller is the one to wait for the result."""
        if self._connection.can_lock():
            return self._connection.locked(self._send_release, request, flush)
        if request.in_use and not self._connection.is_inherited():
            self.abandon(request)
            request.raise_error()
        return False

    def _send_release(self, request: Request, flush: Callable[[], None]) -> bool:
        if not request.in_use:
            return False
        self._connection.release(request)
        flush()
        return True

    def give_up(self, request: Request, error: BaseException) -> None:
        """Ends a request whose step has raised `error`, and adds the names to that."""
        self.abandon(request)
        if isinstance(error, LockError) and not error.names:
            request.named(error)

    def abandon(self, request: Request) -> None:
        """Ends a request without waiting."""
        request.abandon()
        request.bind(None)
        if self._connection.can_lock():
            self._connection.locked(self._withdraw, request)
        else:
            self._connection.call_keeper()

    def _withdraw(self, request: Request) -> None:
        self._threads.leave(request)
        self._connection.withdraw(request)

    def close_soon(self) -> None:
        """Takes no mutex, so a finalizer may call it."""
        self._connection.closing = True
        self._connection.call_keeper()

    def close(self) -> bool:
        """Returns whether the child ends now, and not after a later release."""
        self.close_soon()
        return self._connection.can_lock() and self._connection.locked(self._fail_waits)

    def _fail_waits(self) -> bool:
        """Returns whether no lease is in use."""
        self._connection.fail_waits(LocksClosedError())
        return not any(request.in_use for request in self._connection.requests.values())

    def join(self) -> None:
        self._keeper.join()
