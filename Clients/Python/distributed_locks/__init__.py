"""Fair, fenced locks for threads, asyncio and greenlets. A child process, `dlock serve`, holds and renews them."""

from ._errors import (
    AccessDeniedError,
    DlockError,
    InvalidRequestError,
    LockBusyError,
    LockError,
    LockLostError,
    LockReleasedError,
    LocksClosedError,
    LockTimeoutError,
    StoreError,
)
from ._lease import Lease
from ._locks import Locks, LockScope

__all__ = [
    "AccessDeniedError",
    "DlockError",
    "InvalidRequestError",
    "Lease",
    "LockBusyError",
    "LockError",
    "LockLostError",
    "LockReleasedError",
    "LockScope",
    "LockTimeoutError",
    "Locks",
    "LocksClosedError",
    "StoreError",
]
