# SPDX-License-Identifier: Apache-2.0
"""Many asyncio tasks of one process on one name. Prints their holds per second.

    crowd.py dlock|script URL DLOCK WARM_UP_SECONDS SECONDS readers|permits|pool SIZE TASKS WORK_SECONDS

The script is what people write on redis-py: a sorted set for readers and permits, and a list for a pool. It has no
token and no renewal, and only its pool has a queue.
"""

import asyncio
import sys
import uuid
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager
from functools import partial
from time import monotonic
from typing import Any

import redis.asyncio  # type: ignore[import-not-found, unused-ignore]
from distributed_locks import Locks  # type: ignore[import-not-found, unused-ignore]

Block = Callable[[], AbstractAsyncContextManager[object]]

TAKE_PERMIT = """
local now = redis.call('TIME')[1]
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', now)
if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[2]) then return 0 end
return redis.call('ZADD', KEYS[1], now + 30, ARGV[1])
"""
POLL_SECONDS = 0.001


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


async def connect(stack: AsyncExitStack, library: str, url: str, dlock: str, kind: str, size: int) -> Block:
    name = f"crowd-{uuid.uuid4().hex}"
    resources = [f"r{number}" for number in range(size)]
    if library == "dlock":
        locks = await stack.enter_async_context(Locks(url, dlock=dlock))
        options: dict[str, Any] = {"readers": {"shared": True}, "permits": {"permits": size}, "pool": {"one_of": resources}}
        return partial(locks.lock, name, **options[kind])
    client = await stack.enter_async_context(redis.asyncio.Redis.from_url(url, socket_timeout=None))
    if kind == "pool":
        await client.rpush(name, *resources)
        return partial(script_resource, client, name)
    return partial(script_permit, client, client.register_script(TAKE_PERMIT), name, size)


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
        block = await connect(stack, library, url, dlock, kind, int(size))
        measure = partial(rate, block, int(tasks), int(size), float(work))
        await measure(float(warm_up))
        print(await measure(float(seconds)))


if __name__ == "__main__":
    asyncio.run(main())
