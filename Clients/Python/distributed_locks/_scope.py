"""The results of `Locks.lock` and `Locks.once`, which hold a lock for one block.

Entering the block sends the request, and leaving it releases the lock. A scope has one request, and so serves one block.
`enter_block` records the block, for the warning that a thread or task waits for its own lock.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Generic, NoReturn, TypeVar

from ._decorator import locked
from ._errors import InvalidRequestError
from ._lease import Lease, Run
from ._operations import JobRequest
from ._request import Request
from ._warnings import enter_block

if TYPE_CHECKING:
    from typing_extensions import ParamSpec

    from ._child import Child
    from ._locks import Locks

    _Parameters = ParamSpec("_Parameters")

_Request = TypeVar("_Request", bound=Request)
_Result = TypeVar("_Result")
_USE_A_BLOCK = "Write 'with locks.once(...) as run:', and do the work under 'if run:'."


class _Scope(Generic[_Request]):
    _method: str
    _request: _Request

    def __init__(self, locks: Locks, request: _Request) -> None:
        self._locks = locks
        self._request = request
        self._unused = [request]

    def _take_request(self) -> _Request:
        try:
            return self._unused.pop()  # Only one thread can succeed.
        except IndexError:
            message = f"The result of {self._method}() serves one block. Call {self._method}() again."
            raise self._request.named(InvalidRequestError(message)) from None

    def __del__(self) -> None:
        # No `try` can catch a KeyboardInterrupt at the first instruction of __exit__. The monitor thread then releases.
        if hasattr(self, "_request"):  # An interrupt can also end __init__.
            self._request.abandon()


class LockScope(_Scope[Request]):
    """The result of `Locks.lock`, for one `with` or `async with` statement, or as a decorator."""

    _method = "lock"
    _lease: Lease

    def __enter__(self) -> Lease:
        self._lease = self._locks._send(self._take_request(), Lease)
        enter_block(self._lease._child, self._request)
        return self._lease

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        self._lease.__exit__(kind, raised, traceback)

    async def __aenter__(self) -> Lease:
        self._lease = await self._locks._send_async(self._take_request(), Lease)
        enter_block(self._lease._child, self._request)
        self._lease._cancel_task_on_loss()
        return self._lease

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        await self._lease.__aexit__(kind, raised, traceback)

    def __call__(self, function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
        """Runs each call of a plain or async function in a block of its own."""
        return locked(function, partial(self._locks.lock, self._request.names, **self._request.options))


class OnceScope(_Scope[JobRequest]):
    """The result of `Locks.once`, for one `with` or `async with` statement.

    Entering gives a `Run` if the job is due, and None if it is done or its lock is busy. Leaving reports how the run has
    ended.
    """

    _method = "once"
    _run: Run | None = None

    def __enter__(self) -> Run | None:
        return self._locks._send(self._take_request(), self._begin)

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if self._run is not None:
            self._set_outcome(raised)
            self._run.__exit__(kind, raised, traceback)

    async def __aenter__(self) -> Run | None:
        run = await self._locks._send_async(self._take_request(), self._begin)
        if run is not None:
            run._cancel_task_on_loss()
        return run

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        if self._run is not None:
            self._set_outcome(raised)
            await self._run.__aexit__(kind, raised, traceback)

    def _begin(self, child: Child, request: JobRequest) -> Run | None:
        if request.answer is not None:  # An answer without a grant: there is nothing to run.
            return None
        self._run = Run(child, request)
        enter_block(child, request)
        request.outcome = None  # The body starts. Until it ends, a release counts as an interruption.
        return self._run

    def _set_outcome(self, raised: BaseException | None) -> None:
        self._request.outcome = "succeeded" if raised is None else "failed"

    if not TYPE_CHECKING:  # A type checker reports these mistakes only if it does not see the methods.

        def __call__(self, *arguments: object, **options: object) -> NoReturn:
            raise self._request.named(InvalidRequestError(f"once() is no decorator. {_USE_A_BLOCK}"))

        def __bool__(self) -> NoReturn:
            raise self._request.named(InvalidRequestError(f"once() alone does not ask whether the job is due. {_USE_A_BLOCK}"))
