"""Fair, fenced locks for threads, asyncio and greenlets. A child process, `dlock serve`, holds and renews them."""

from ._campaign import Campaign
from ._errors import (
    AccessDeniedError,
    DlockError,
    InvalidRequestError,
    JobFailedError,
    LockBusyError,
    LockError,
    LockLostError,
    LockReleasedError,
    LocksClosedError,
    LockTimeoutError,
    RunNotRecordedError,
    StoreError,
)
from ._events import LockEvent
from ._lease import Lease, PeriodRun, Run
from ._locks import Locks
from ._once import OnceScope
from ._scope import LockScope
from ._status import HoldRecord, LastRun, LockStatus, Participant, Skipped

__all__ = [
    "AccessDeniedError",
    "Campaign",
    "DlockError",
    "HoldRecord",
    "InvalidRequestError",
    "JobFailedError",
    "LastRun",
    "Lease",
    "LockBusyError",
    "LockError",
    "LockEvent",
    "LockLostError",
    "LockReleasedError",
    "LockScope",
    "LockStatus",
    "LockTimeoutError",
    "Locks",
    "LocksClosedError",
    "OnceScope",
    "Participant",
    "PeriodRun",
    "Run",
    "RunNotRecordedError",
    "Skipped",
    "StoreError",
]
