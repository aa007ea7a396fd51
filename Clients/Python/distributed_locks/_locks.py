"""The entry point: the locks of one store."""

from __future__ import annotations

import asyncio
import os
from typing import TYPE_CHECKING

from . import _fork
from ._child import Child
from ._errors import DlockError, InvalidRequestError, LockBusyError, LocksClosedError
from ._lease import Lease
from ._options import Names, Options, TryOptions, without_waiting
from ._program import Program
from ._request import Request

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack


class Locks:
    """The locks of one store. Threads, event loops and forks can share one object.

    `url` is a store's URL or a folder; without it, dlock finds the store as for every command. `dlock` is the path of
    the program, which starts at the first request.
    """

    _child: Child | None = None

    def __init__(self, url: str | os.PathLike[str] | None = None, *, dlock: str | os.PathLike[str] | None = None) -> None:
        if isinstance(url, os.PathLike):
            url = os.path.abspath(url)
        if url is not None and (not isinstance(url, str) or not url.strip() or "\0" in url):
            raise InvalidRequestError("The store must be a URL or a folder. Pass None for the default store of dlock.")
        self._program = Program(None if dlock is None else os.fspath(dlock), url)
        self._closed = False

    def lock(self, names: Names, **options: Unpack[Options]) -> LockScope:
        """Holds all of `names` for one `with` or `async with` block. Locks are not re-entrant.

        After a loss, leaving the block raises LockLostError. `async with` also cancels the task; synchronous code must
        call `Lease.check()`.

        Args:
            timeout: Seconds to wait. The default is no limit.
            ttl: Seconds of the lease, which dlock renews; 30 by default.
            hold_at_most: Seconds after which the locks are released, even if this program hangs.
            shared: Hold the names as a reader.
            permits: Hold one of this many permits.
            one_of: Hold `count` of these resources, in the order that `pick` names.
            label: What `dlock status` shows in place of the script's name.
        """
        return LockScope(self, Request(names, options))

    def acquire(self, names: Names, **options: Unpack[Options]) -> Lease:
        """Waits for the locks, with the options of `lock`. The caller must release the lease."""
        return self._acquire(Request(names, options))

    async def acquire_async(self, names: Names, **options: Unpack[Options]) -> Lease:
        """Like `acquire`. A cancellation leaves the queue."""
        return await self._acquire_async(Request(names, options))

    def try_acquire(self, names: Names, **options: Unpack[TryOptions]) -> Lease | None:
        """Like `acquire`, but returns None if it would have to wait for others."""
        try:
            return self._acquire(Request(names, without_waiting(options)))
        except LockBusyError:
            return None

    async def try_acquire_async(self, names: Names, **options: Unpack[TryOptions]) -> Lease | None:
        """Like `acquire_async`, but returns None if it would have to wait for others."""
        try:
            return await self._acquire_async(Request(names, without_waiting(options)))
        except LockBusyError:
            return None

    def close(self) -> None:
        """Fails all waits, and refuses new requests. Leases stay held; dlock ends after the last release."""
        child = self._mark_closed()
        if child is not None and child.close():
            child.join()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        child = self._mark_closed()
        if child is not None and child.close():
            await asyncio.to_thread(child.join)

    def __getstate__(self) -> dict[str, object]:
        """A copy, as multiprocessing makes one, starts its own child."""
        return {**self.__dict__, "_child": None}

    def __del__(self) -> None:
        if self._child is not None:
            self._child.close_soon()

    def _acquire(self, request: Request) -> Lease:
        child = self._running_child()
        try:
            child.acquire(request)
            return Lease(child, request)
        except BaseException:
            child.abandon(request)
            raise

    async def _acquire_async(self, request: Request) -> Lease:
        child = self._running_child()
        try:
            await child.acquire_async(request)
            return Lease(child, request)
        except BaseException:
            child.abandon(request)
            raise

    def _mark_closed(self) -> Child | None:
        with _fork.opening:
            self._closed = True
            return self._child

    def _running_child(self) -> Child:
        known = self._child
        if known is not None and known.is_usable():
            return known
        with _fork.opening:
            if self._closed:
                raise LocksClosedError()
            if self._child is not None and self._child is not known:
                return self._child
            try:
                return self._start_child()
            except (OSError, RuntimeError) as error:
                raise DlockError(f"dlock cannot be started: {error}. See the limits on open files and threads.") from error

    def _start_child(self) -> Child:
        child = Child(self._program)
        try:
            child.start()
            self._child = child
            if self._closed:  # By a signal handler.
                raise LocksClosedError()
        except BaseException:
            child.close_soon()
            raise
        return child


class LockScope:
    """The result of `Locks.lock`, for one `with` or `async with` statement."""

    _request: Request | None = None
    _lease: Lease

    def __init__(self, locks: Locks, request: Request) -> None:
        self._locks = locks
        self._request = request
        self._unused = [request]

    def _take_request(self) -> Request:
        try:
            return self._unused.pop()  # Only one thread can succeed.
        except IndexError:
            raise InvalidRequestError("The result of lock() serves one block. Call lock() again.") from None

    def __enter__(self) -> Lease:
        self._lease = self._locks._acquire(self._take_request())
        return self._lease

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        self._lease.__exit__(kind, raised, traceback)

    async def __aenter__(self) -> Lease:
        self._lease = await self._locks._acquire_async(self._take_request())
        self._lease._cancel_task_on_loss()
        return self._lease

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        await self._lease.__aexit__(kind, raised, traceback)

    def __del__(self) -> None:
        # No `try` can catch a KeyboardInterrupt at the first instruction of __exit__. The keeper then releases.
        if self._request is not None:
            self._request.abandon()
