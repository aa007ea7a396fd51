"""Takes a lock again and again with the Python client: contender.py sync|asyncio DLOCK NAME SECONDS LOGFILE LABEL

It goes on for SECONDS, and until it has held the lock once. Each hold is a line for ContestLog.swift. A hold lasts until the
last moment after which check() passed.
"""

import asyncio
import contextlib
import os
import random
import sys
import time
from collections.abc import Iterator

from distributed_locks import InvalidRequestError, Lease, LockError, Locks

STYLE, DLOCK, NAME, SECONDS, LOGFILE, LABEL = sys.argv[1:]
STEP = 0.005


class Turn:
    def __init__(self) -> None:
        self.asked = time.monotonic_ns()
        self.line = ""

    def steps(self, lease: Lease) -> Iterator[None]:
        start = time.monotonic_ns()
        # Some holds need a renewal, and some outlast the lease of a stopped dlock.
        (seconds,) = random.choices([0.01, 1, 3], weights=[8, 1, 1])
        while (now := time.monotonic_ns()) < start + seconds * 1e9:
            lease.check()
            self.line = f"{start} {now} {LABEL} {os.getpid()} {self.asked} {lease.token}\n"
            yield

    def take(self, locks: Locks) -> None:
        with locks.lock(NAME, ttl=2, timeout=30) as lease:
            for _ in self.steps(lease):
                time.sleep(STEP)

    async def take_async(self, locks: Locks) -> None:
        async with locks.lock(NAME, ttl=2, timeout=30) as lease:
            for _ in self.steps(lease):
                await asyncio.sleep(STEP)


@contextlib.contextmanager
def surviving_faults() -> Iterator[None]:
    try:
        yield
    except InvalidRequestError:
        raise
    except LockError as error:
        print(error, file=sys.stderr)


def main() -> None:
    end = time.monotonic() + float(SECONDS)
    has_held = False
    with Locks(dlock=DLOCK) as locks, open(LOGFILE, "ab", buffering=0) as log:
        while time.monotonic() < end or not has_held:
            turn = Turn()
            with surviving_faults():
                if STYLE == "sync":
                    turn.take(locks)
                else:
                    asyncio.run(turn.take_async(locks))
            if turn.line:
                log.write(turn.line.encode())
                has_held = True
            time.sleep(random.uniform(0, 0.5))


main()
