# SPDX-License-Identifier: Apache-2.0
"""Many asyncio tasks of one process on one name. Prints their holds per second.

    crowd.py dlock|script|advisory|kazoo URL DLOCK WARM_UP_SECONDS SECONDS lock|readers|permits|pool SIZE TASKS WORK_SECONDS

The script is what people write on redis-py: a sorted set for readers and permits, and a list for a pool. It has no
token and no renewal, and only its pool has a queue. The advisory lock has a connection for each task, and kazoo a
thread. Each peer imports its own library, since they are in different environments.
"""

import asyncio
import sys
import uuid
from collections.abc import AsyncIterator, Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager
from functools import partial
from time import monotonic
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from distributed_locks import Locks  # type: ignore[import-not-found, unused-ignore]

Block = Callable[[], AbstractAsyncContextManager[object]]

TAKE_PERMIT = """
local now = redis.call('TIME')[1]
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', now)
if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[2]) then return 0 end
return redis.call('ZADD', KEYS[1], now + 30, ARGV[1])
"""
POLL_SECONDS = 0.001
NAME = f"crowd-{uuid.uuid4().hex}"


class Crowd(NamedTuple):
    url: str
    dlock: str
    kind: str
    size: int
    tasks: int

    @property
    def resources(self) -> list[str]:
        return [f"r{number}" for number in range(self.size)]


@asynccontextmanager
async def script_permit(client: Any, take: Any, name: str, size: int) -> AsyncIterator[None]:
    owner = uuid.uuid4().hex
    while not await take(keys=[name], args=[owner, size]):
        await asyncio.sleep(POLL_SECONDS)
    try:
        yield
    finally:
        await client.zrem(name, owner)


@asynccontextmanager
async def script_resource(client: Any, name: str) -> AsyncIterator[None]:
    _, resource = await client.blpop(name)
    try:
        yield
    finally:
        await client.lpush(name, resource)


@asynccontextmanager
async def advisory_lock(idle: list[Any], suffix: str) -> AsyncIterator[None]:
    connection = idle.pop()
    await connection.execute(f"SELECT pg_advisory_lock{suffix}(1)")
    try:
        yield
    finally:
        await connection.execute(f"SELECT pg_advisory_unlock{suffix}(1)")
        idle.append(connection)


@asynccontextmanager
async def kazoo_lock(make: Callable[[], Any], threads: ThreadPoolExecutor) -> AsyncIterator[None]:
    lock = make()
    loop = asyncio.get_running_loop()
    await loop.run_in_executor(threads, lock.acquire)
    try:
        yield
    finally:
        await loop.run_in_executor(threads, lock.release)


async def connect_dlock(stack: AsyncExitStack, crowd: Crowd) -> Block:
    locks = await stack.enter_async_context(Locks(crowd.url, dlock=crowd.dlock))
    options: dict[str, Any] = {
        "lock": {},
        "readers": {"shared": True},
        "permits": {"permits": crowd.size},
        "pool": {"one_of": crowd.resources},
    }
    return partial(locks.lock, NAME, **options[crowd.kind])


async def connect_script(stack: AsyncExitStack, crowd: Crowd) -> Block:
    import redis.asyncio  # type: ignore[import-not-found, unused-ignore]

    client = await stack.enter_async_context(redis.asyncio.Redis.from_url(crowd.url, socket_timeout=None))
    if crowd.kind == "pool":
        await client.rpush(NAME, *crowd.resources)
        return partial(script_resource, client, NAME)
    return partial(script_permit, client, client.register_script(TAKE_PERMIT), NAME, crowd.size)


async def connect_advisory(stack: AsyncExitStack, crowd: Crowd) -> Block:
    import psycopg  # type: ignore[import-not-found, unused-ignore]

    idle = []
    for _ in range(crowd.tasks):
        connection = await psycopg.AsyncConnection.connect(crowd.url, autocommit=True)
        idle.append(await stack.enter_async_context(connection))
    return partial(advisory_lock, idle, "_shared" if crowd.kind == "readers" else "")


async def connect_kazoo(stack: AsyncExitStack, crowd: Crowd) -> Block:
    from kazoo.client import KazooClient  # type: ignore[import-not-found, unused-ignore]

    client = KazooClient(urlsplit(crowd.url).netloc)
    client.start()
    stack.callback(client.stop)
    kind = client.ReadLock if crowd.kind == "readers" else client.Lock
    return partial(kazoo_lock, partial(kind, f"/{NAME}"), stack.enter_context(ThreadPoolExecutor(crowd.tasks)))


LIBRARIES = {"dlock": connect_dlock, "script": connect_script, "advisory": connect_advisory, "kazoo": connect_kazoo}


async def rate(block: Block, tasks: int, size: int, work: float, seconds: float) -> float:
    start = monotonic()
    holds = holders = 0

    async def repeat() -> None:
        nonlocal holds, holders
        while monotonic() < start + seconds:
            async with block():
                holders += 1
                if holders > size:
                    sys.exit(f"{holders} tasks hold {size} places")
                if work:
                    await asyncio.sleep(work)
                holders -= 1
                holds += 1

    await asyncio.gather(*(repeat() for _ in range(tasks)))
    return holds / (monotonic() - start)


async def main() -> None:
    library, url, dlock, warm_up, seconds, kind, size, tasks, work = sys.argv[1:]
    async with AsyncExitStack() as stack:
        block = await LIBRARIES[library](stack, Crowd(url, dlock, kind, int(size), int(tasks)))
        measure = partial(rate, block, int(tasks), int(size), float(work))
        await measure(float(warm_up))
        print(await measure(float(seconds)))


if __name__ == "__main__":
    asyncio.run(main())
