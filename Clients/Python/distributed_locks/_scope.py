"""The result of `Locks.lock`, which holds a lock for one block, and what it shares with the call of a job.

Entering the block sends the request, and leaving it releases the lock. A scope has one request, and so serves one block.
`enter_block` records the block, so that a thread or task cannot wait for its own lock.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, NoReturn, TypeVar

from ._blocks import enter_block
from ._client import Client
from ._decorator import locked
from ._errors import InvalidRequestError
from ._functions import check_decorated
from ._lease import Lease
from ._naming import NameSource
from ._request import Request
from ._rules import check_lock_options
from ._typing import ParamSpec

_Parameters = ParamSpec("_Parameters")
_Result = TypeVar("_Result")


class Scope:
    def __init__(self, client: Client, request: Request) -> None:
        self._client = client
        self._request = request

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

    As a decorator, it holds the lock for each call of a plain or async function. The function gets no lease, so use a
    block if you need the token or `check()`. Generators are refused, since their body would run after the release.
    Returning a generator or an unfinished task gets a warning.

    A decorator's name can be a function. It takes those parameters of the decorated function that it needs, by their names:

    ```python
    @app.post("/orders/{order_id}/pay")
    @locks.lock(lambda order_id: f"orders/{order_id}", timeout=5)
    async def pay(order_id: int, card: Card): ...
    ```

    The definition raises InvalidRequestError for a wrong option, for a fixed name with `{parameter}`, and above a
    decorator that registers the function, as that of a route, a task or a scheduler does.
    """

    _lease: Lease

    def __init__(self, client: Client, names: NameSource, options: Mapping[str, Any]) -> None:
        super().__init__(client, Request(() if callable(names) else names, options))
        self._names = names
        self._unused = [True]

    def _use(self) -> None:
        if callable(self._names):
            raise InvalidRequestError("A block has no arguments for the function that gives its name. Pass the name itself.")
        try:
            self._unused.pop()  # Only one thread can succeed.
        except IndexError:
            raise self._request.named(InvalidRequestError("The result of lock() serves one block. Call lock() again.")) from None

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
        options = self._request.options
        check_lock_options(options)
        check_decorated(function, "lock")
        source = self._names if callable(self._names) else self._request.names
        return locked(function, source, lambda names: LockScope(client, names, options))

    if not TYPE_CHECKING:  # A type checker reports this mistake only if it does not see the method.

        def __bool__(self) -> NoReturn:
            message = "lock() alone takes no lock. Write 'with locks.lock(...):', or 'if lease := locks.try_acquire(...):'."
            raise self._request.named(InvalidRequestError(message))
