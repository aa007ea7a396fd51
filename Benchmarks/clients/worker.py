# SPDX-License-Identifier: Apache-2.0
"""One Python process under measurement. It prints its result as JSON.

    worker.py cycle LIBRARY URL DLOCK WARM_UP_SECONDS SECONDS REDIS_PID
    worker.py parallel LIBRARY URL DLOCK WARM_UP_SECONDS SECONDS
    worker.py handoff LIBRARY URL DLOCK WORK_SECONDS
    worker.py memory dlock URL DLOCK LOCKS...
    worker.py held dlock URL DLOCK LOCKS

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

from Benchmarks.usage import children, cpu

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


def cycle(lock: LockFactory, warm_up: float, seconds: float, redis_pid: int) -> dict[str, float]:
    """The median time of an acquire and release, and its mean CPU time in this process, its children and Redis."""
    time_cycles(lock, warm_up)
    pids = [os.getpid(), redis_pid]
    before = cpu(pids)
    times = time_cycles(lock, seconds)
    used = cpu(pids) - before
    return {"p50_us": median(times) * 1e6, "cpu_us": used / len(times) * 1e6}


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


def memory_of(pid: int) -> dict[str, int]:
    """The sizes in KiB. Fails if the process has ended, so that a replaced `dlock serve` is noticed."""
    fields = re.findall(r"(\w+): +(\d+) kB", Path(f"/proc/{pid}/smaps_rollup").read_text())
    return {name: int(size) for name, size in fields}


async def memory(lock: LockFactory, totals: list[int]) -> list[dict[str, int]]:
    """The memory of `dlock serve` in KiB, after each total. All names differ, so that a leak for each name shows too."""
    async with lock("warm"):
        (serve,) = children(os.getpid())
    samples = []
    done = 0
    for total in totals:
        names = (f"orders/{number:09}" for number in range(done, total))
        await asyncio.gather(*(lock_each(lock, names) for _ in range(TASKS)))
        samples.append(memory_of(serve))
        done = total
    return samples


def held(lock: LockFactory, count: int) -> float:
    """The growth of the anonymous memory of `dlock serve` for each held lock, in KiB."""
    # The warm-up holds one lock at a time, so it leaves little free memory that the held locks could reuse.
    time_cycles(lock, 1)
    (serve,) = children(os.getpid())
    before = memory_of(serve)
    with ExitStack() as stack:
        for number in range(count):
            stack.enter_context(lock(f"orders/{number:09}"))
        # The wait includes what a hold allocates only later, such as for its first check.
        sleep(2)
        after = memory_of(serve)
    return (after["Anonymous"] - before["Anonymous"]) / count


def measure(scenario: str, lock: LockFactory, numbers: list[float]) -> object:
    if scenario == "cycle":
        warm_up, seconds, redis_pid = numbers
        return cycle(lock, warm_up, seconds, int(redis_pid))
    if scenario == "handoff":
        return handoff(lock, *numbers)
    if scenario == "parallel":
        return asyncio.run(parallel(lock, *numbers))
    if scenario == "held":
        return held(lock, int(numbers[0]))
    return asyncio.run(memory(lock, [int(number) for number in numbers]))


def main() -> None:
    scenario, library, url, dlock, *numbers = sys.argv[1:]
    with ExitStack() as stack:
        lock = connect(stack, library, url, dlock)
        result = measure(scenario, lock, [float(number) for number in numbers])
    print(json.dumps(result))


if __name__ == "__main__":
    main()
