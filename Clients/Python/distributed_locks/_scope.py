"""The result of `Locks.lock`, which holds a lock for one block, and what it shares with that of `Locks.once`.

Entering the block sends the request, and leaving it releases the lock. A scope has one request, and so serves one block.
`enter_block` records the block, so that a thread or task cannot wait for its own lock.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from ._blocks import enter_block
from ._client import Client
from ._decorator import locked
from ._errors import InvalidRequestError
from ._lease import Lease
from ._request import Request
from ._typing import ParamSpec

_Parameters = ParamSpec("_Parameters")
_Result = TypeVar("_Result")


class Scope:
    _method: str

    def __init__(self, client: Client, request: Request) -> None:
        self._client = client
        self._request = request
        self._unused = [True]

    def _use(self) -> None:
        try:
            self._unused.pop()  # Only one thread can succeed.
        except IndexError:
            message = f"The result of {self._method}() serves one block. Call {self._method}() again."
            raise self._request.named(InvalidRequestError(message)) from None

    def __del__(self) -> None:
        # No `try` can catch a KeyboardInterrupt at the first instruction of __exit__. The monitor thread then releases.
        if hasattr(self, "_request"):  # An interrupt can also end __init__.
            self._request.abandon()


class LockScope(Scope):
    """The result of `Locks.lock`, for one `with` or `async with` statement, or as a decorator.

    To hold a lock beyond one block, use `Locks.acquire` or an `ExitStack`. Never write `lock(...).__enter__()`: the lock
    is released as soon as this object is garbage collected.

    Do not `yield` inside a block, except in a context manager. A generator keeps its lock until it is closed or
    collected. And a loss in an async generator cancels the consumer's task, which gets no LockLostError.

    As a decorator, it holds the lock for each call of a plain or async function. The function gets no lease. Use a block
    if you need the token or `check()`, or if the name depends on the arguments. Generators are refused, since their body
    would run after the release. Returning a generator or an unfinished task gets a warning.

    Put the decorator directly above the `def`. A task queue, a scheduler or a web framework registers the function below
    its own decorator, and would call that without the lock. The client warns of this order for task queues and
    APScheduler, but cannot detect it for a route.
    """

    _method = "lock"
    _lease: Lease

    def __enter__(self) -> Lease:
        self._use()
        self._lease = self._client._send(self._request, Lease)
        enter_block(self._lease._child, self._request)
        return self._lease

    def __exit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        self._lease.__exit__(kind, raised, traceback)

    async def __aenter__(self) -> Lease:
        self._use()
        self._lease = await self._client._send_async(self._request, Lease)
        enter_block(self._lease._child, self._request)
        self._lease._cancel_task_on_loss()
        return self._lease

    async def __aexit__(self, kind: object, raised: BaseException | None, traceback: object) -> None:
        await self._lease.__aexit__(kind, raised, traceback)

    def __call__(self, function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
        """Runs each call of a plain or async function in a block of its own."""
        client = self._client
        names = self._request.names
        options = self._request.options
        return locked(function, lambda: LockScope(client, Request(names, options)))
