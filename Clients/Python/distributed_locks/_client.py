"""Starts the child process, `dlock serve`, and sends requests to it. `Locks` adds the public methods."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TypeVar

from ._blocks import refuse_own_lock
from ._child import CANNOT_ACQUIRE, Child
from ._errors import DlockError, InvalidRequestError, LockError, LocksClosedError, NotSentError, cannot_open
from ._events import EventCallback
from ._process import current_process, in_uwsgi_master
from ._program import Program
from ._request import Request
from ._tasks import require_asyncio
from ._uwsgi import MasterChild

_Request = TypeVar("_Request", bound=Request)
_Result = TypeVar("_Result")


class Client:
    """Has one child at a time: a new one replaces a child that has died, or that belongs to the parent process.

    Its members are private, since `Locks` inherits them. Scopes and campaigns use them too.
    """

    _child: Child | None = None

    def __init__(self, program: Program, on_event: EventCallback | None) -> None:
        self._program = program
        self._on_event = on_event
        self._closed = False

    def __getstate__(self) -> dict[str, object]:
        """A copy, as multiprocessing makes one, starts its own child on the same store."""
        store = self._program.current_store() if self._child is None else self._child.store
        return {**self.__dict__, "_child": None, "_program": self._program.for_copy(store)}

    def __del__(self) -> None:
        if self._child is not None:
            self._child.close_soon()

    def _send(self, request: _Request, result: Callable[[Child, _Request], _Result]) -> _Result:
        """Waits for the grant or the answer. `result` runs where an interrupt still withdraws the request."""
        child = self._child_for(request, blocks_thread=True)
        try:
            if not _try_child(child, request):
                child = self._child_for(request, blocks_thread=True)
                child.acquire(request)
            return result(child, request)
        except BaseException as error:
            child.give_up(request, error)
            raise

    async def _send_async(self, request: _Request, result: Callable[[Child, _Request], _Result]) -> _Result:
        require_asyncio(request)
        child = self._child_for(request, blocks_thread=False)
        try:
            await child.acquire_async(request)
            return result(child, request)
        except BaseException as error:
            child.give_up(request, error)
            raise

    def _child_for(self, request: Request, *, blocks_thread: bool) -> Child:
        try:
            child = self._running_child(sends_at_once=blocks_thread)
            refuse_own_lock(child, request, blocks_thread=blocks_thread)
        except LockError as error:
            request.named(error)
            raise
        return child

    @contextmanager
    def _using(self, program: Program) -> Iterator[Program]:
        """Sends the requests of the block to a child of `program`. The former child keeps its leases and waits."""
        with current_process().opening:
            former = (self._program, self._child, self._closed)
            self._program, self._child, self._closed = program, None, False
        try:
            yield program
        finally:
            try:
                self._close()
            finally:
                with current_process().opening:
                    self._program, self._child, self._closed = former

    def _close(self) -> None:
        child = self._mark_closed()
        if child is not None and child.close():
            child.join()

    def _mark_closed(self) -> Child | None:
        with current_process().opening:
            self._closed = True
            return self._child

    def _running_child(self, *, sends_at_once: bool) -> Child:
        known = self._child
        if known is not None and known.is_usable(sends_at_once=sends_at_once):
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
        self._program.check_process()
        child_class = MasterChild if in_uwsgi_master() else Child
        child = child_class(self._program, self._on_event)
        try:
            child.start()
            self._child = child
            if self._closed:  # By a signal handler.
                raise LocksClosedError()
        except BaseException:
            child.close_soon()
            raise
        return child


def _try_child(child: Child, request: Request) -> bool:
    """Returns False if the request needs a new child. A retry inside `except` would give its errors a private cause."""
    try:
        child.acquire(request)
    except NotSentError:
        return False
    return True


def _start_failure(error: OSError | RuntimeError) -> DlockError:
    if "interpreter shutdown" in str(error):  # Python 3.12.1 starts no thread after its main thread has ended.
        return DlockError(
            "dlock cannot be started: this version of Python starts no thread once the main thread has ended. "
            "Make a first request before that."
        )
    return cannot_open(error)
