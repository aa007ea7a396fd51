"""The entry point: the locks of one store."""

from __future__ import annotations

import inspect
import os
from collections.abc import Callable
from typing import Literal, overload

from ._asyncio import asyncio
from ._campaign import Campaign
from ._child import Child
from ._client import Client
from ._errors import InvalidRequestError, LockBusyError
from ._events import LockEvent
from ._exit import release_at_exit
from ._lease import Lease, PeriodRun, Run
from ._naming import refuse_bare_decorator
from ._once import OnceScope
from ._operations import ConnectRequest, HistoryRequest, StatusRequest
from ._options import Duration, LeadOptions, Name, Names, OnceOptions, Options, PeriodOptions, TryOptions, one_name
from ._program import Program
from ._request import Request
from ._scope import LockScope
from ._status import HoldRecord, LockStatus, record_from, status_from
from ._typing import Self, Unpack

release_at_exit()


class Locks(Client):
    """The locks of one store. Threads, event loops and forks can share one object.

    `url` is a store's URL, a folder, or "local" for the locks of this user on this machine. Without it, or with None,
    `DLOCK_STORE` or `/etc/dlock/store` must name the store; otherwise each request raises InvalidRequestError.

    `dlock` is the path of the program, which starts at the first request as a child process. The default is the one in the
    wheel, or else the one on PATH. If it is older than this client, each request raises DlockError.

    A relative folder, such as "./locks", starts at the working directory in which you create the `Locks`. Each new child
    reads the option `dlock` and the files that a URL names again, so write absolute paths there.

    **Requests.** Those for one name join its queue in the order of the calls, also after a cancellation. Requests for
    several names or a pool are exempt. A job waits for the earlier releases of its name, but later requests can pass it.
    At most 10,000 requests can wait or hold at once, and the last 1,000 are kept for names that have none. A further one
    raises InvalidRequestError. A lease that has reached its `hold_at_most` does not count, even if you never release it.

    **Threads and event loops.** Any of them can release a lease. Each child adds one native thread, which `threading`
    does not list. If an event loop is closed, its pending tasks leave their queues, and lose the locks of their
    `async with` blocks within a second. A lease that `acquire_async` has returned stays held.

    **Signals.** At Ctrl-C or a cancellation, a waiter leaves the queue, and so does a greenlet that is killed or times
    out. A block keeps its lock until its cleanup has ended. Signal handlers and finalizers may call `check()`,
    `release()` and `close()`, but must not acquire.

    **Processes.** After a `fork`, also from C, the new process starts its own child. There, `check()` of an inherited
    lease raises, and its release does nothing. Python 3.12 and later warn of the client's thread if you fork after the
    first request.

    **Copies.** A `Locks` can be pickled, with its `on_event`; a lease cannot. The copy has the original's store, also if
    `DLOCK_STORE` has named it, and so any password in that URL. Its requests raise InvalidRequestError if the original has
    used `/etc/dlock/store` and that file differs, or "local" as another user or on another machine.

    **Failures.** If the child is killed, the program closes the client's descriptors, or the client's thread fails, then
    waits fail, `check()` raises, and the next request starts a new child. After closed descriptors the locks may be free
    at once. After a failure of the thread they stay until their release.

    **At exit.** A program need not call `close()`. Locks stay held while threads, `atexit` handlers and the finalizers
    of modules run. Then the process waits up to 6 s for their release. With a live daemon thread, or after `os._exit`
    or a kill, the locks are released when the process has ended. In a container, the store releases them a second after
    a normal exit, and otherwise at the end of their leases.

    **Events.** `on_event` gets a `LockEvent` at the end of each wait and each hold of a lock, a job or a term. It is
    called a moment later, in order, in a thread or greenlet of its own, with the context variables of the request's
    caller. So it delays no lock. Its first exception is logged. If it is 100,000 events behind, the oldest are dropped.
    A call that is refused before it is sent to dlock has no event.

    **Logging.** Losses, failing renewals and other warnings go to the logger `distributed_locks`. Its handlers run in a
    thread or greenlet of their own too. A record can therefore arrive just after the call that caused it. A uWSGI master
    has no such threads, and there dlock's own warnings go to standard error.
    """

    def __init__(
        self,
        url: str | os.PathLike[str] | None = None,
        *,
        dlock: str | os.PathLike[str] | None = None,
        on_event: Callable[[LockEvent], object] | None = None,
    ) -> None:
        if on_event is not None and (not callable(on_event) or inspect.iscoroutinefunction(on_event)):
            raise InvalidRequestError("on_event must be a plain function, which takes a LockEvent.")
        if isinstance(url, os.PathLike):
            url = os.path.abspath(url)
        if url is not None and (not isinstance(url, str) or not url.strip() or "\0" in url):
            raise InvalidRequestError("The store must be a URL, a folder or 'local'. Omit it to use DLOCK_STORE.")
        super().__init__(Program(None if dlock is None else os.fspath(dlock), url), on_event)

    def lock(self, names: Names | Callable[..., Names], **options: Unpack[Options]) -> LockScope:
        """Holds all of `names` for one `with` or `async with` block, or for each call of a decorated function.

        `names` is a `str`, `bytes`, or a list of them: all are held, or none. Call `lock()` anew for each block. For a
        decorator, it can also be a function of the call's arguments, as `LockScope` shows.

        Locks are not re-entrant. Without a timeout, a request that would wait for an enclosing block of its own task, thread
        or greenlet raises InvalidRequestError. So does a synchronous one in an event loop whose other task holds the lock.
        A task or thread that the block has started waits for its turn, so the block must not wait for it.

        After a loss, leaving the block raises LockLostError. `async with` also cancels the task; synchronous code must
        call `Lease.check()`. Each time is in seconds, or a `timedelta`.

        Args:
            timeout: Seconds to wait. The default is no limit. Then it raises LockTimeoutError, or LockBusyError for 0.
            ttl: Seconds of the lease, which dlock renews; 30 by default. Files have none, and ZooKeeper uses its session
                timeout. On Redis, a holder outlasts at most the URL's `restart-grace` (30 s) without a renewal.
            hold_at_most: Seconds after which the locks are released, even if this program hangs. Without it, a program
                that hangs keeps its locks. The lease counts as lost a third of that time earlier, but at most 5 s: with
                3, the work has to end after 2 s.
            shared: Hold the names as a reader.
            permits: Hold one of this many permits.
            one_of: The resources of the pool with this name.
            count: How many resources of the pool; 1 by default.
            pick: Which free resources of the pool: the "first" ones (the default), or "random" ones.
            label: What `dlock status` shows in place of the script's name.
        """
        refuse_bare_decorator(names, "lock")
        return LockScope(self, names, options)

    def acquire(self, names: Names, **options: Unpack[Options]) -> Lease:
        """Waits for the locks, with the options of `lock`. The caller must release the lease.

        Prefer `lock`. A Ctrl-C just after `acquire` has returned can drop the lease before your `try` begins. That lock
        stays held until the process ends.
        """
        return self._send(Request(names, options), Lease)

    async def acquire_async(self, names: Names, **options: Unpack[Options]) -> Lease:
        """Like `acquire`. A cancellation leaves the queue. A loss cancels no task, unless it is in `async with lease`.

        A cancelled `asyncio.wait_for` around this call can drop the lease, which then stays held. So prefer `lock`.
        """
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

    @overload
    def once(self, name: Name | Callable[..., Name], **options: Unpack[PeriodOptions]) -> OnceScope[PeriodRun]: ...

    @overload
    def once(self, name: Name | Callable[..., Name], **options: Unpack[OnceOptions]) -> OnceScope[Run]: ...

    def once(self, name: Name | Callable[..., Name], **options: Unpack[OnceOptions]) -> OnceScope:
        """Runs a job once in each period, among all processes. Pass one of `each`, `per` and `slot`.

        Use it as a decorator, or pass a function to the result's `run` or `run_async`. A call then runs the function only
        if the job is due, and otherwise returns a `Skipped`. A parameter named `run` gets the `Run`. It starts no timer:
        call the function from a scheduler, or in a loop.

        The name alone identifies the job. Swift, JavaScript and `dlock run` share it if they use its name and period. For
        a job for each customer, pass `lambda customer: f"invoices/{customer}"`. A call raises InvalidRequestError in place
        of a skip if its strings, bytes, integers or UUIDs differ from those of this process's earlier call in that slot.

        An exception counts as a failed run. A return counts as a success, so raise if you stop early. So does
        `sys.exit(0)`, unless a signal has caused it. `history` lists the attempts, and `OnceScope` says how to repeat one.

        A call for a named slot returns only once a run has succeeded, so it waits for a run that is under way. If an
        at-most-once run has failed or was interrupted, it raises JobFailedError. A period is then skipped with `failed`,
        so that a poll goes on.

        A job raises InvalidRequestError inside a lock of the same name: a block, a term, or an enclosing `dlock`.

        Args:
            each: A calendar period: "hour", "day", "week" or "month". Weeks begin on Monday.
            zone: The time zone of `each`, as a name or a `ZoneInfo`; UTC by default.
            per: A period of this length, in seconds or as a `timedelta`.
            start: An aware `datetime` at which one period of `per` begins; 1970 by default.
            slot: A name, such as a version. It is remembered for two years.
            guarantee: "at_most_once" (the default) marks the period before the job, so a failed or interrupted run uses
                it up. "at_least_once" marks it after a job without an exception, so the next call retries a failed run.
            timeout: Seconds to wait for the lock; None and `math.inf` are no limit. By default, a period that is due waits
                for one lease and 5 s, to outlast a holder that has died, and a named slot waits without a limit. Then a
                period is skipped, and a named slot raises LockTimeoutError, or LockBusyError for 0. A call up to 30 s
                before a period also waits for that period.
            ttl, hold_at_most, label: As for `lock`.
        """
        refuse_bare_decorator(name, "once")
        return OnceScope(self, name, options)

    def lead(self, name: Name, *, restart: Literal["on_loss", "always"] | None = None, **options: Unpack[LeadOptions]) -> Campaign:
        """Elects one leader among all processes. Pass the leader's function to the result's `run` or `run_async`.

        Args:
            restart: With "on_loss" (the default), an exception in a valid term ends the campaign. With "always", it is logged,
                and the campaign goes on. As under `dlock lead --restart always`, the time from one campaign to the next
                then doubles from a second to a minute.
            ttl: As for `lock`.
            label: The election's value, such as this process's address.
        """
        return Campaign(self, one_name(name, "lead"), options, restart)

    def status(self, name: Name) -> LockStatus:
        """Reads the holders, the waiters, the last run and the last failure of `name` from the store.

        A status can be outdated when it arrives, so never use it in place of a lock.
        """
        return self._send(StatusRequest(one_name(name, "status"), {}), _status)

    async def status_async(self, name: Name) -> LockStatus:
        """Like `status`."""
        return await self._send_async(StatusRequest(one_name(name, "status"), {}), _status)

    def history(self, name: Name) -> tuple[HoldRecord, ...]:
        """Reads the latest attempts of the job `name`, the oldest first, as `dlock history` does."""
        return self._send(HistoryRequest(one_name(name, "history"), {}), _history)

    async def history_async(self, name: Name) -> tuple[HoldRecord, ...]:
        """Like `history`."""
        return await self._send_async(HistoryRequest(one_name(name, "history"), {}), _history)

    def connect(self, *, timeout: Duration | None = None) -> None:
        """Starts dlock and logs in to the store now, and not at the first request. Raises if that fails.

        It is optional. Without it, the first request spends part of its timeout on connecting.

        `timeout` is in seconds. The default is the store's `connect-wait`.
        """
        self._send(ConnectRequest((), {"timeout": timeout}), _no_result)

    async def connect_async(self, *, timeout: Duration | None = None) -> None:
        """Like `connect`."""
        await self._send_async(ConnectRequest((), {"timeout": timeout}), _no_result)

    def close(self) -> None:
        """Fails all waits, refuses new requests, and tells leaders to end their work, as `Campaign.stop` does.

        Leases stay held; dlock ends after the last release. Leaving `with locks` or `async with locks` does the same, and
        so does dropping the object.

        An idle dlock stays until then. So call this before you wait for all children with `os.wait()`, and create a new
        `Locks` for later requests.
        """
        self._close()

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


def _try_request(names: Names, options: TryOptions) -> Request:
    request = Request(names, {**options, "timeout": 0})
    if options.get("timeout") is not None:
        raise request.named(InvalidRequestError("A try does not wait. Use acquire() with a timeout."))
    return request


def _status(child: Child, request: StatusRequest) -> LockStatus:
    assert request.answer is not None
    return status_from(request.names[0], request.answer["status"])


def _history(child: Child, request: HistoryRequest) -> tuple[HoldRecord, ...]:
    assert request.answer is not None
    return tuple(map(record_from, request.answer["history"]))


def _no_result(child: Child, request: ConnectRequest) -> None:
    pass
