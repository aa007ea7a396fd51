"""Fair, fenced locks for threads, asyncio and greenlets. A child process, `dlock serve`, holds and renews them."""

from ._campaign import Campaign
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
    RunNotRecordedError,
    StoreError,
)
from ._lease import Lease, Run
from ._locks import Locks
from ._scope import LockScope, OnceScope
from ._status import LastRun, LockStatus, Participant

__all__ = [
    "AccessDeniedError",
    "Campaign",
    "DlockError",
    "InvalidRequestError",
    "LastRun",
    "Lease",
    "LockBusyError",
    "LockError",
    "LockLostError",
    "LockReleasedError",
    "LockScope",
    "LockStatus",
    "LockTimeoutError",
    "Locks",
    "LocksClosedError",
    "OnceScope",
    "Participant",
    "Run",
    "RunNotRecordedError",
    "StoreError",
]
