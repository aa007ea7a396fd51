# SPDX-License-Identifier: Apache-2.0
"""One Python process under measurement. It prints its result as JSON.

    worker.py cycle|parallel LIBRARY URL DLOCK WARM_UP_SECONDS SECONDS
    worker.py handoff LIBRARY URL DLOCK WORK_SECONDS
    worker.py memory dlock URL DLOCK LOCKS...

LIBRARY is dlock, renewing or expiring (python-redis-lock), or asyncio (redis-py).
"""

import asyncio
import json
import os
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from time import monotonic, sleep
from typing import Any

import redis  # type: ignore[import-not-found, unused-ignore]
import redis.asyncio  # type: ignore[import-not-found, unused-ignore]
import redis_lock  # type: ignore[import-not-found]
from distributed_locks import Locks  # type: ignore[import-not-found, unused-ignore]

# dlock's default.
LEASE_SECONDS = 30
TASKS = 64

# Returns the lock of a name, for `with` or `async with`.
LockFactory = Callable[[str], Any]


def connect(stack: ExitStack, library: str, url: str, dlock: str) -> LockFactory:
    if library == "dlock":
        lock: LockFactory = stack.enter_context(Locks(url, dlock=dlock)).lock
        return lock
    # A socket timeout would end long waits, and costs asyncio a timer for each request.
    if library == "asyncio":
        pool = redis.asyncio.Redis.from_url(url, socket_timeout=None)
        return lambda name: pool.lock(name, timeout=LEASE_SECONDS, thread_local=False)
    client = redis.Redis.from_url(url, socket_timeout=None)
    renews = library == "renewing"
    return lambda name: redis_lock.Lock(client, name, expire=LEASE_SECONDS, auto_renewal=renews)


def time_cycles(lock: LockFactory, seconds: float) -> list[float]:
    times = []
    end = monotonic() + seconds
    while (start := monotonic()) < end:
        with lock("bench"):
            pass
        times.append(monotonic() - start)
    return times


def cycle(lock: LockFactory, warm_up: float, seconds: float) -> float:
    """The median time of an acquire and release, in µs."""
    time_cycles(lock, warm_up)
    return median(time_cycles(lock, seconds)) * 1e6


def handoff(lock: LockFactory, work: float) -> list[tuple[float, float, float]]:
    """Says that it has connected, reads the time at which to stop, and contends until then."""
    with lock(f"warm-{os.getpid()}"):
        pass
    print("ready", flush=True)
    end = float(input())
    holds = []
    while (asked := monotonic()) < end:
        with lock("bench"):
            began = monotonic()
            if work:
                sleep(work)
            ended = monotonic()
        holds.append((asked, began, ended))
    return holds


async def lock_each(lock: LockFactory, names: Iterator[str]) -> int:
    count = 0
    for name in names:
        async with lock(name):
            count += 1
    return count


def repeat_until(end: float, name: str) -> Iterator[str]:
    while monotonic() < end:
        yield name


async def rate(lock: LockFactory, seconds: float) -> float:
    start = monotonic()
    tasks = [lock_each(lock, repeat_until(start + seconds, f"bench-{task}")) for task in range(TASKS)]
    counts = await asyncio.gather(*tasks)
    return sum(counts) / (monotonic() - start)


async def parallel(lock: LockFactory, warm_up: float, seconds: float) -> float:
    """Locks per second."""
    await rate(lock, warm_up)
    return await rate(lock, seconds)


def only_child() -> str:
    (child,) = [pid for file in Path("/proc/self/task").glob("*/children") for pid in file.read_text().split()]
    return child


async def memory(lock: LockFactory, totals: list[int]) -> list[dict[str, int]]:
    """The memory of `dlock serve` in KiB, after each total. All names differ, so that a leak for each name shows too."""
    async with lock("warm"):
        # If the child is replaced, reading this fails.
        file = Path("/proc", only_child(), "smaps_rollup")
    samples = []
    done = 0
    for total in totals:
        names = (f"orders/{number:09}" for number in range(done, total))
        await asyncio.gather(*(lock_each(lock, names) for _ in range(TASKS)))
        fields = re.findall(r"(\w+): +(\d+) kB", file.read_text())
        samples.append({name: int(size) for name, size in fields})
        done = total
    return samples


def measure(scenario: str, lock: LockFactory, numbers: list[float]) -> object:
    if scenario == "cycle":
        return cycle(lock, *numbers)
    if scenario == "handoff":
        return handoff(lock, *numbers)
    if scenario == "parallel":
        return asyncio.run(parallel(lock, *numbers))
    return asyncio.run(memory(lock, [int(number) for number in numbers]))


def main() -> None:
    scenario, library, url, dlock, *numbers = sys.argv[1:]
    with ExitStack() as stack:
        lock = connect(stack, library, url, dlock)
        result = measure(scenario, lock, [float(number) for number in numbers])
    print(json.dumps(result))


if __name__ == "__main__":
    main()
