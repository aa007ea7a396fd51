"""The operations on one child process, `dlock serve`, for any thread or task: acquire, check, wait for a loss, release.

A caller changes requests under the mutex of the `Connection`. A signal handler or a finalizer that cannot take the mutex
only marks its request as abandoned, and leaves the release to the background thread, `MonitorThread`.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from functools import partial

from ._arguments import EarlierCalls
from ._asyncio import asyncio
from ._connection import RECHECK_SECONDS, Connection, clock
from ._errors import DlockError, InvalidRequestError, LockError, LockLostError, LockReleasedError
from ._events import EventCallback
from ._green import current_scheduler
from ._monitor import MonitorThread
from ._program import Program
from ._request import CHANNEL_CLOSED, Request
from ._tasks import WaitingTasks, require_asyncio
from ._threads import WaitingThreads
from ._watch import Watch

CANNOT_ACQUIRE = "A signal handler or a finalizer cannot acquire a lock. Let other code do it."


class Child:
    """One child process, which holds and renews the locks. A `Request` is one call to it; a `Watch` is a wait for a loss.

    A request whose step raises is withdrawn, so that no lock stays held without a lease. In a fork, the child belongs to
    the parent process ("inherited"): its leases count as lost, and nothing is released.
    """

    _monitor_class: type[MonitorThread] = MonitorThread

    def __init__(self, program: Program, on_event: EventCallback | None) -> None:
        self.store = program.current_store()
        self.earlier_calls = EarlierCalls()
        self._connection = Connection(program, on_event)
        self._threads = WaitingThreads(self._connection)
        self._tasks = WaitingTasks(self._connection)
        self._monitor = self._monitor_class(self._connection, on_close=self._threads.close_empty_lines)

    def start(self) -> None:
        try:
            self._monitor.start()
        except RuntimeError:
            self._connection.channel.close()
            raise

    @property
    def has_died(self) -> bool:
        """Whether the child had started well, and is gone now."""
        connection = self._connection
        return connection.received_hello and connection.failure is not None and not connection.is_inherited()

    def has_store_of(self, other: Child) -> bool:
        """Whether both use the same store. False in a fork: the parent can leave a block although this process never does."""
        return not self._connection.is_inherited() and self.store == other.store

    def held_requests(self) -> list[Request]:
        return [request for request in self._connection.requests.copy().values() if request.held]

    def held_terms(self) -> list[Request]:
        return [request for request in self._connection.terms.copy().values() if request.held]

    def is_usable(self, *, sends_at_once: bool) -> bool:
        """Whether the child takes new requests. Raises in a signal handler or finalizer that cannot take the mutex."""
        connection = self._connection
        if connection.closing:
            return False
        if not connection.can_lock():
            if connection.is_inherited():
                return False
            raise InvalidRequestError(CANNOT_ACQUIRE)
        return connection.locked(connection.takes_requests, sends_at_once)

    def acquire(self, request: Request) -> None:
        """Waits for the grant, and checks it unless it has only just been read.

        After an exception, call `give_up`. After NotSentError, the request may go to another child instead.
        """
        self._connection.locked(self._submit_from_thread, request)
        self._threads.wait(request)
        if request.answer is None and not self._connection.is_fresh(request):
            request.raise_error()
            self.check(request)

    async def acquire_async(self, request: Request) -> None:
        """After an exception the caller must call `give_up`."""
        request.bind(asyncio.current_task())
        self._connection.locked(self._submit_from_task, request)
        await self._tasks.wait(request)
        if request.answer is None and not self._connection.is_fresh(request):
            while not self._verify(request, self._connection.can_lock()):
                await asyncio.sleep(RECHECK_SECONDS)
            request.raise_error()
        request.bind(None)  # A lease outlives its task and its loop.

    def _submit_from_thread(self, request: Request) -> None:
        self._connection.send_request(request)
        self._threads.wait_briefly()

    def _submit_from_task(self, request: Request) -> None:
        self._connection.submit(request)
        self._tasks.flush_soon()

    def check(self, request: Request) -> None:
        """Raises unless the lock is still held."""
        can_lock = self._connection.can_lock()
        if not can_lock and self._connection.is_inherited():
            message = f"The lock {request.title} belongs to the parent process. Acquire a lock after the fork."
            raise request.named(LockLostError(message, "forked"))
        while request.in_use and not self._verify(request, can_lock):
            current_scheduler().sleep(RECHECK_SECONDS)
            can_lock = self._connection.can_lock()  # The process may have forked during the sleep.
        if not request.in_use and not isinstance(request.error, LockLostError):
            raise request.named(LockReleasedError(f"The lock {request.title} has been released. Acquire it again."))
        request.raise_error()

    def _verify(self, request: Request, can_lock: bool) -> bool:
        """Brings `request.error` up to date. Returns False if a renewal may still arrive, and the caller must ask again."""
        if can_lock:
            return self._connection.locked(self._connection.verify, request)
        if not self._connection.channel.is_own():
            request.lose("dlock_ended", CHANNEL_CLOSED)
        elif clock() >= request.deadline:
            request.expire()
        return True

    def wait_lost(self, request: Request, timeout: float) -> bool:
        """Returns True at a loss, and False at the timeout or a release. The monitor thread enforces the deadline meanwhile."""
        watch = Watch(request)
        try:
            if self._must_wait(watch):
                self._connection.locked(self._begin_watch, watch)
                self._threads.wait(watch, until=clock() + timeout)
            self._end_watch(watch)
        except BaseException as error:  # Not `finally`, which an interrupt could end before it has done anything.
            self._end_watch(watch)
            if not (isinstance(error, DlockError) and self._connection.is_inherited()):  # A fork is a loss.
                raise
        return self._is_lost(request)

    async def wait_lost_async(self, request: Request, timeout: float) -> bool:
        require_asyncio(request)
        watch = Watch(request)
        if self._must_wait(watch):
            loop = asyncio.get_running_loop()
            timer = None if timeout == math.inf else loop.call_later(timeout, watch.time_out)
            try:
                self._connection.locked(self._tasks.read_in, loop)
                self._connection.locked(self._begin_watch, watch)
                await self._tasks.wait(watch)
            finally:
                self._end_watch(watch)
                if timer is not None:
                    timer.cancel()
        return self._is_lost(request)

    def _must_wait(self, watch: Watch) -> bool:
        if watch.answered or self._connection.is_inherited():
            return False
        if not self._connection.can_lock():
            raise watch.request.named(InvalidRequestError("A signal handler or a finalizer cannot wait. Use check() there."))
        return True

    def _begin_watch(self, watch: Watch) -> None:
        """The child of a uWSGI master also resumes its monitor thread here."""
        watch.begin()

    def _end_watch(self, watch: Watch) -> None:
        watch.end()
        if self._connection.can_lock():
            self._connection.locked(self._threads.leave, watch)

    def _is_lost(self, request: Request) -> bool:
        try:
            self.check(request)
        except LockLostError:
            return True
        except LockReleasedError:
            pass
        return False

    def change(self, step: Callable[[], None]) -> None:
        """Runs a step of a request that a signal handler may run without the mutex. In a fork it does nothing."""
        if self._connection.can_lock():
            self._connection.locked(step)
        elif not self._connection.is_inherited():
            step()

    def revoke(self, name: bytes, message: str) -> bool:
        """Acts as if dlock had reported the loss of the leases of `name`. Returns whether there were any."""
        if self._connection.is_inherited():
            return False
        held = [request for request in self.held_requests() if name in request.name_bytes]
        for request in held:
            request.is_loss_simulated = True
            self.change(partial(request.apply, {"event": "lost", "reason": "revoked", "message": message}))
        return bool(held)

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
        """Ends a request whose step has raised `error`, and adds the names of its locks to the error."""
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
            self._connection.wake_monitor()

    def _withdraw(self, request: Request) -> None:
        self._threads.leave(request)
        self._connection.withdraw(request)

    def close_soon(self) -> None:
        """Takes no mutex, so a finalizer may call it."""
        self._connection.closing = True
        self._connection.wake_monitor()

    def close(self) -> bool:
        """Returns whether the child ends now, and not after a later release."""
        self.close_soon()
        return self._connection.can_lock() and self._connection.locked(self._fail_waits)

    def _fail_waits(self) -> bool:
        """Returns whether no lease is in use."""
        self._connection.handle_close()
        return not any(request.in_use or request.is_outlasted for request in self._connection.requests.values())

    def join(self) -> None:
        self._monitor.join()
