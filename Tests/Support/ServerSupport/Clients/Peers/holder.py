"""Holds a lock with the Python client, and obeys one order a line: holder.py sync|asyncio DLOCK NAME TTL

ClientHolder.swift lists the orders and the answers. The store is that of DLOCK_STORE.
"""

import asyncio
import ctypes
import os
import signal
import subprocess
import sys

from distributed_locks import Lease, LockLostError, Locks


def say(line: str) -> None:
    os.write(1, f"{line}\n".encode())


def read_order() -> str:
    """Leaves later orders in the pipe."""
    line = b""
    while (byte := os.read(0, 1)) not in (b"\n", b""):
        line += byte
    return line.decode() or "leave"


async def read_order_async() -> str:
    loop = asyncio.get_running_loop()
    readable = asyncio.Event()
    loop.add_reader(0, readable.set)
    try:
        await readable.wait()
    finally:
        loop.remove_reader(0)
    return read_order()


def check(lease: Lease) -> None:
    try:
        lease.check()
        say("checked valid")
    except LockLostError as error:
        say(f"checked lost {error.reason}")


def block() -> None:
    """Keeps the GIL until a byte arrives. No other thread runs before the caller has to wait."""
    sys.setswitchinterval(60)
    library = ctypes.PyDLL(None)
    library.write(1, b"blocked\n", 8)
    library.read(0, ctypes.create_string_buffer(1), 1)


def fork() -> None:
    pid = os.fork()
    if pid == 0:
        read_order()
        os._exit(0)
    say(f"forked {pid}")


def obey(order: str, lease: Lease) -> None:
    verb, *words = order.split()
    if verb == "check":
        check(lease)
    elif verb == "block":
        block()
        check(lease)
    elif verb == "fork":
        fork()
    elif verb == "run":
        subprocess.run([*words, str(lease.token)], stdin=subprocess.DEVNULL, check=True)
    else:
        sys.exit(f"unknown order: {order}")


def hold(locks: Locks, name: str, ttl: float) -> None:
    with locks.lock(name, ttl=ttl) as lease:
        say(f"held {lease.token}")
        while (order := read_order()) != "leave":
            obey(order, lease)


async def obey_async(lease: Lease) -> None:
    while (order := await read_order_async()) != "leave":
        obey(order, lease)


async def hold_async(locks: Locks, name: str, ttl: float) -> None:
    async with locks.lock(name, ttl=ttl) as lease:
        say(f"held {lease.token}")
        try:
            await obey_async(lease)
        except asyncio.CancelledError:
            say("interrupted")
            await obey_async(lease)
            raise


def main() -> None:
    style, dlock, name, ttl = sys.argv[1:]
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, _: say(f"signal {received}"))
    locks = Locks(dlock=dlock)
    try:
        if style == "sync":
            hold(locks, name, float(ttl))
        else:
            asyncio.run(hold_async(locks, name, float(ttl)))
        say("left released")
    except LockLostError as error:
        say(f"left lost {error.reason}")
    read_order()


main()
