"""The entry point: the locks of one store."""

from __future__ import annotations

import asyncio
import os
import sys
from typing import TYPE_CHECKING, Any

from ._child import CANNOT_ACQUIRE, Child
from ._errors import DlockError, InvalidRequestError, LockBusyError, LockError, LocksClosedError, cannot_open
from ._exit import release_at_exit
from ._lease import Lease
from ._options import Names, Options, TryOptions
from ._process import current_process
from ._program import Program
from ._request import Request
from ._tasks import require_asyncio
from ._uwsgi import MasterChild, in_uwsgi_master
from ._warnings import enter_block, waits_for_own_block, warn_of_default_store, warn_of_own_block

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

_OMITTED: Any = object()

release_at_exit()


class Locks:
    """The locks of one store. Threads, event loops and forks can share one object.

    `url` is a store's URL or a folder; without it, dlock finds the store as for every command. `dlock` is the path of
    the program, which starts at the first request.
    """

    _child: Child | None = None
    _url_is_none = False
    _has_warned_of_nesting = False

    def __init__(self, url: str | os.PathLike[str] | None = _OMITTED, *, dlock: str | os.PathLike[str] | None = None) -> None:
        self._url_is_none = url is None  # Most likely an environment variable that is not set.
        if url is _OMITTED:
            url = None
        if isinstance(url, os.PathLike):
            url = os.path.abspath(url)
        if url is not None and (not isinstance(url, str) or not url.strip() or "\0" in url):
            raise InvalidRequestError("The store must be a URL or a folder. Omit it for the default store of dlock.")
        self._program = Program(None if dlock is None else os.fspath(dlock), url)
        self._closed = False

    def lock(self, names: Names, **options: Unpack[Options]) -> LockScope:
        """Holds all of `names` for one `with` or `async with` block. Locks are not re-entrant.

        After a loss, leaving the block raises LockLostError. `async with` also cancels the task; synchronous code must
        call `Lease.check()`.

        Args:
            timeout: Seconds to wait. The default is no limit.
            ttl: Seconds of the lease, which dlock renews; 30 by default.
            hold_at_most: Seconds after which the locks are released, even if this program hangs. The lease
                counts as lost a third of that time earlier, but at most 5 s.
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
            return self._acquire(_try_request(names, options))
        except LockBusyError:
            return None

    async def try_acquire_async(self, names: Names, **options: Unpack[TryOptions]) -> Lease | None:
        """Like `acquire_async`, but returns None if it would have to wait for others."""
        try:
            return await self._acquire_async(_try_request(names, options))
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
        child = self._child_for(request, blocks_thread=True)
        try:
            child.acquire(request)
            return self._lease(child, request)
        except BaseException as error:
            child.give_up(request, error)
            raise

    async def _acquire_async(self, request: Request) -> Lease:
        require_asyncio(request)
        child = self._child_for(request, blocks_thread=False)
        try:
            await child.acquire_async(request)
            return self._lease(child, request)
        except BaseException as error:
            child.give_up(request, error)
            raise

    def _child_for(self, request: Request, *, blocks_thread: bool) -> Child:
        try:
            child = self._running_child()
        except LockError as error:
            request.named(error)
            raise
        if not self._has_warned_of_nesting and waits_for_own_block(child, request, blocks_thread=blocks_thread):
            self._has_warned_of_nesting = True
            warn_of_own_block(request)
        return child

    def _lease(self, child: Child, request: Request) -> Lease:
        if self._url_is_none and child.uses_default_store:
            warn_of_default_store()
        return Lease(child, request)

    def _mark_closed(self) -> Child | None:
        with current_process().opening:
            self._closed = True
            return self._child

    def _running_child(self) -> Child:
        known = self._child
        if known is not None and known.is_usable():
            return known
        if sys.is_finalizing():  # No thread can start any more.
            raise InvalidRequestError(CANNOT_ACQUIRE)
        with current_process().opening:
            if self._closed:
                raise LocksClosedError()
            if self._child is not None and self._child is not known:
                return self._child
            try:
                return self._start_child()
            except (OSError, RuntimeError) as error:
                raise _start_failure(error) from error

    def _start_child(self) -> Child:
        child = MasterChild(self._program) if in_uwsgi_master() else Child(self._program)
        try:
            child.start()
            self._child = child
            if self._closed:  # By a signal handler.
                raise LocksClosedError()
        except BaseException:
            child.close_soon()
            raise
        return child


def _try_request(names: Names, options: TryOptions) -> Request:
    request = Request(names, {**options, "timeout": 0})
    if options.get("timeout") is not None:
        raise request.named(InvalidRequestError("A try does not wait. Use acquire() with a timeout."))
    return request


def _start_failure(error: OSError | RuntimeError) -> DlockError:
    if "interpreter shutdown" in str(error):
        return DlockError(
            "dlock cannot be started: this version of Python starts no thread once the main thread has ended. "
            "Make a first request before that."
        )
    return cannot_open(error)


class LockScope:
    """The result of `Locks.lock`, for one `with` or `async with` statement."""

    _request: Request
    _lease: Lease

    def __init__(self, locks: Locks, request: Request) -> None:
        self._locks = locks
        self._request = request
        self._unused = [request]

    def _take_request(self) -> Request:
        try:
            return self._unused.pop()  # Only one thread can succeed.
        except IndexError:
            message = "The result of lock() serves one block. Call lock() again."
            raise self._request.named(InvalidRequestError(message)) from None

    def __enter__(self) -> Lease:
        self._lease = self._locks._acquire(self._take_request())
        enter_block(self._lease._child, self._request)
        return self._lease

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        self._lease.__exit__(kind, raised, traceback)

    async def __aenter__(self) -> Lease:
        self._lease = await self._locks._acquire_async(self._take_request())
        enter_block(self._lease._child, self._request)
        self._lease._cancel_task_on_loss()
        return self._lease

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        await self._lease.__aexit__(kind, raised, traceback)

    def __del__(self) -> None:
        # No `try` can catch a KeyboardInterrupt at the first instruction of __exit__. The keeper then releases.
        if hasattr(self, "_request"):  # An interrupt can also end __init__.
            self._request.abandon()
