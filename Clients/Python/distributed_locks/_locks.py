"""The entry point: the locks of one store."""

from __future__ import annotations

import asyncio
import os
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, TypeVar

from ._campaign import Campaign
from ._child import CANNOT_ACQUIRE, Child
from ._errors import DlockError, InvalidRequestError, LockBusyError, LockError, LocksClosedError, cannot_open
from ._exit import release_at_exit
from ._lease import Lease
from ._operations import ConnectRequest, JobRequest, StatusRequest
from ._options import LeadOptions, Name, Names, OnceOptions, Options, TryOptions, one_name
from ._process import current_process, in_uwsgi_master
from ._program import Program
from ._request import Request
from ._scope import LockScope, OnceScope
from ._status import LockStatus, status_from
from ._tasks import require_asyncio
from ._uwsgi import MasterChild
from ._warnings import waits_for_own_block, warn_of_default_store, warn_of_local_work, warn_of_own_block

if TYPE_CHECKING:
    from typing_extensions import Self, Unpack

_OMITTED: Any = object()
_Request = TypeVar("_Request", bound=Request)
_Result = TypeVar("_Result")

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
        """Holds all of `names` for one `with` or `async with` block, or for each call of a decorated function.

        Locks are not re-entrant. After a loss, leaving the block raises LockLostError. `async with` also cancels the
        task; synchronous code must call `Lease.check()`.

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
        return self._send(Request(names, options), Lease)

    async def acquire_async(self, names: Names, **options: Unpack[Options]) -> Lease:
        """Like `acquire`. A cancellation leaves the queue."""
        return await self._send_async(Request(names, options), Lease)

    def try_acquire(self, names: Names, **options: Unpack[TryOptions]) -> Lease | None:
        """Like `acquire`, but returns None if it would have to wait for others."""
        try:
            return self._send(_try_request(names, options), Lease)
        except LockBusyError:
            return None

    async def try_acquire_async(self, names: Names, **options: Unpack[TryOptions]) -> Lease | None:
        """Like `acquire_async`, but returns None if it would have to wait for others."""
        try:
            return await self._send_async(_try_request(names, options), Lease)
        except LockBusyError:
            return None

    def once(self, name: Name, **options: Unpack[OnceOptions]) -> OnceScope:
        """Runs a job once in each period, among all processes. Pass one of `each`, `per` and `slot`.

        `with` and `async with` give a `Run` if the job is due. They give None if it has run, or if another has the
        lock. The block runs in both cases, so do the work under `if run:`. An exception counts as a failed run.

        Args:
            each: A calendar period, in UTC or in `zone`. Weeks begin on Monday.
            per: A period of this many seconds, counted from 1970 or from `start`.
            slot: A name, such as a version. Only the last 13 are remembered, so it is no idempotency key.
            guarantee: "at_most_once" (the default) marks the period before the block. "at_least_once" marks it after
                a block without an exception, so the next call retries a failed run.
            timeout: Seconds to wait for the lock; 0 by default. A call up to 30 s before a period also waits for that
                period, whatever its timeout.
            ttl, hold_at_most, label: As for `lock`.
        """
        if options.get("timeout") is None:
            options["timeout"] = 0
        return OnceScope(self, JobRequest(one_name(name, "once"), options))

    def lead(self, name: Name, **options: Unpack[LeadOptions]) -> Campaign:
        """Elects one leader among all processes. `for` and `async for` wait to lead, and give a lease for each term.

        When the body ends, the term is released, and the loop campaigns again. `break`, `return` and exceptions also
        release it. A loss does not interrupt the body: it must watch `wait_lost()`, and then stop its work.

        Args:
            ttl: As for `lock`.
            label: The election's value, such as this process's address.
        """
        return Campaign(self, one_name(name, "lead"), options)

    def status(self, name: Name) -> LockStatus:
        """Reads the holders, the waiters and the last run of `name` from the store."""
        return self._send(StatusRequest(one_name(name, "status"), {}), _status)

    async def status_async(self, name: Name) -> LockStatus:
        """Like `status`."""
        return await self._send_async(StatusRequest(one_name(name, "status"), {}), _status)

    def connect(self, *, timeout: float | None = None) -> None:
        """Starts dlock and logs in to the store now, and not at the first request. Raises if that fails.

        `timeout` is in seconds. The default is the store's `connect-wait`.
        """
        self._send(ConnectRequest((), {"timeout": timeout}), _no_result)

    async def connect_async(self, *, timeout: float | None = None) -> None:
        """Like `connect`."""
        await self._send_async(ConnectRequest((), {"timeout": timeout}), _no_result)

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

    def _send(self, request: _Request, result: Callable[[Child, _Request], _Result]) -> _Result:
        """Waits for the grant or the answer. `result` runs where an interrupt still withdraws the request."""
        child = self._child_for(request, blocks_thread=True)
        try:
            child.acquire(request)
            self._warn_of_store(child, request)
            return result(child, request)
        except BaseException as error:
            child.give_up(request, error)
            raise

    async def _send_async(self, request: _Request, result: Callable[[Child, _Request], _Result]) -> _Result:
        require_asyncio(request)
        child = self._child_for(request, blocks_thread=False)
        try:
            await child.acquire_async(request)
            self._warn_of_store(child, request)
            return result(child, request)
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

    def _warn_of_store(self, child: Child, request: Request) -> None:
        if not child.uses_default_store:
            return
        if self._url_is_none:
            warn_of_default_store()
        elif request.is_for_all_machines:
            warn_of_local_work(request)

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


def _status(child: Child, request: StatusRequest) -> LockStatus:
    assert request.answer is not None
    return status_from(request.names[0], request.answer["status"])


def _no_result(child: Child, request: ConnectRequest) -> None:
    pass


def _start_failure(error: OSError | RuntimeError) -> DlockError:
    if "interpreter shutdown" in str(error):
        return DlockError(
            "dlock cannot be started: this version of Python starts no thread once the main thread has ended. "
            "Make a first request before that."
        )
    return cannot_open(error)
