"""For the unit tests of programs that use locks."""

from __future__ import annotations

from ._errors import InvalidRequestError
from ._locks import Locks
from ._options import name_bytes, one_name
from ._simulation import SimulatedStore, isolated

__all__ = ["SimulatedStore", "isolated", "simulate_loss"]


def simulate_loss(locks: Locks, name: str | bytes) -> None:
    """Makes the leases that `locks` holds on `name` lost, with the reason "revoked". That includes runs and terms.

    It is for tests on a real store, where `SimulatedStore.lose` is of no use. Only the client is affected: the store keeps
    the lock until the release, and records a job's outcome as usual. This loss never makes a leader's process exit.

    Raises InvalidRequestError if `locks` holds no such lease.
    """
    message = f"The lock {name!r} was lost: simulate_loss() was called."
    wanted = name_bytes(one_name(name, "simulate_loss"))
    child = locks._child
    if child is None or not child.revoke(wanted, message):
        raise InvalidRequestError(f"This Locks object holds no lease of {name!r}. Call simulate_loss() while the lock is held.")
