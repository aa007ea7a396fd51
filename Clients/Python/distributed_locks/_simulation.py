"""The test kit: it points a `Locks` at `dlock serve --simulate`, whose store in memory follows the real rules."""

from __future__ import annotations

import math
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta

from ._errors import InvalidRequestError
from ._events import current_events
from ._locks import Locks
from ._operations import ActionRequest, DateRequest
from ._options import Name, one_name
from ._program import Program
from ._request import Request


@contextmanager
def isolated(locks: Locks, *, now: datetime | None = None) -> Iterator[SimulatedStore]:
    """Gives `locks`, and all that it has decorated, an empty store for the block. It needs no server and no named store.

    ```python
    @pytest.fixture
    def store():
        with testing.isolated(locks, now=datetime(2027, 1, 7, tzinfo=timezone.utc)) as store:
            yield store

    def test_each_day_is_billed_once(store):
        assert send_invoices() and not send_invoices()
        store.advance(days=1)
        assert send_invoices()
    ```

    The store's date stands still at `now`, an aware `datetime`; by default, at the start of the block. A job never waits
    for its period.

    The end of the block closes the store as `Locks.close` does, which ends its campaigns. `locks` then has its own store
    again, even if the test has closed it. Forks and copies of `locks` cannot use the simulated store, and are refused.
    """
    with locks._using(locks._program.simulation()) as program:
        store = SimulatedStore(locks, program)
        store._send(DateRequest((), {"advance": 0} if now is None else {"now": now}))
        yield store
    store.flush_events()


class SimulatedStore:
    """The store of `isolated`. Each method has taken effect when it returns, and may also be called in an event loop."""

    def __init__(self, locks: Locks, program: Program) -> None:
        self._locks = locks
        self._program = program

    def advance(self, *, weeks: float = 0, days: float = 0, hours: float = 0, minutes: float = 0, seconds: float = 0) -> None:
        """Moves the store's date, so that jobs become due. It ends no lease and no timeout, and leaves Python's clocks alone."""
        time = timedelta(weeks=weeks, days=days, hours=hours, minutes=minutes, seconds=seconds)
        self._send(DateRequest((), {"advance": time.total_seconds()}))

    def busy(self, name: Name) -> None:
        """Lets another process hold `name` until `free`. Raises InvalidRequestError if it is held already.

        A wait for it raises LockTimeoutError at once, whatever its timeout, or LockBusyError for 0. A job's period is
        skipped, and a campaign stands by.
        """
        self._act("busy", name)

    def free(self, name: Name) -> None:
        """Ends `busy`."""
        self._act("free", name)

    def lose(self, name: Name) -> None:
        """Releases `name` by force, so that its leases, runs and terms are lost with the reason "revoked".

        Raises InvalidRequestError if nobody holds it. This loss never makes a leader's process exit.
        """
        self._act("lose", name)

    def flush_events(self) -> None:
        """Returns when `on_event` has been called for all that has happened. Call it before you assert on metrics."""
        child = self._locks._child
        if child is not None:
            child.change(lambda: None)  # A step that another thread has begun may be about to add an event.
        current_events().flush(math.inf)

    def _act(self, action: str, name: Name) -> None:
        self._send(ActionRequest(one_name(name, action), {"action": action}))

    def _send(self, request: Request) -> None:
        if self._locks._program is not self._program:
            raise InvalidRequestError("This simulated store is not in use. Call it inside the block of its isolated().")
        self._locks._send(request, lambda child, request: None)
