# SPDX-License-Identifier: Apache-2.0
"""Runs shell commands under the lock of a Python library, which it acquires anew for each of them.

    peer.py redis-py|python-redis-lock|kazoo ADDRESS NAME COMMAND...
"""

import subprocess
import sys
from contextlib import AbstractContextManager, ExitStack
from importlib import import_module
from typing import cast

LEASE_SECONDS = 30


def make_lock(stack: ExitStack, library: str, address: str, name: str) -> AbstractContextManager[object]:
    if library == "kazoo":
        client = import_module("kazoo.client").KazooClient(address)
        client.start()
        stack.callback(client.stop)
        lock = client.Lock(f"/{name}")
    elif library == "redis-py":
        client = import_module("redis").from_url(address)
        lock = client.lock(name, timeout=LEASE_SECONDS)
    else:
        client = import_module("redis").from_url(address)
        lock = import_module("redis_lock").Lock(client, name, expire=LEASE_SECONDS)
    return cast(AbstractContextManager[object], lock)


def main(library: str, address: str, name: str, *commands: str) -> None:
    with ExitStack() as stack:
        lock = make_lock(stack, library, address, name)
        for command in commands:
            with lock:
                subprocess.check_call(["sh", "-c", command])


if __name__ == "__main__":
    main(*sys.argv[1:])
