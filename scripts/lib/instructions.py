# SPDX-License-Identifier: Apache-2.0
"""Counts the instructions and allocations of dlock for each lock with callgrind, and prints a Markdown table.

    instructions.py DLOCK SLOW_CLOCK_LIBRARY

Each figure is the difference of a long and a short run, divided by the difference of their locks. So the start does not count.
"""

import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

ALLOCATORS = {"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc"}


class Count(NamedTuple):
    locks: int
    instructions: int
    allocations: int


@contextmanager
def redis_server(folder: str) -> Iterator[str]:
    """Runs a server on a free loopback port, and yields its URL."""
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    command = ["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--save", ""]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL) as server:
        try:
            for _ in range(200):
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
                time.sleep(0.05)
            yield f"redis://127.0.0.1:{port}"
        finally:
            server.terminate()


def count(dlock: str, library: str, options: list[str], milliseconds: int, profile: Path) -> Count:
    """Runs `dlock bench` for a time of the slow clock."""
    tool = ["valgrind", "--quiet", "--tool=callgrind", "--compress-strings=no", f"--callgrind-out-file={profile}"]
    command = [*tool, dlock, "bench", "--json", *options, "--duration", f"{milliseconds}ms"]
    output = subprocess.check_output(command, env={**os.environ, "LD_PRELOAD": library}, timeout=600)
    text = profile.read_text(errors="replace")
    calls = re.findall(r"^cfn=(\w+)\S*\ncalls=(\d+)", text, re.MULTILINE)
    allocations = sum(int(number) for name, number in calls if name in ALLOCATORS)
    instructions = int(re.findall(r"^summary: (\d+)", text, re.MULTILINE)[0])
    return Count(json.loads(output)["operations"], instructions, allocations)


def main() -> None:
    dlock, library = sys.argv[1:]
    print("| store | scenario | instructions for each lock | allocations |\n|---|---|---|---|")
    with tempfile.TemporaryDirectory() as folder, redis_server(folder) as url:
        cases = [(url, "parallel"), (url, "scoped"), (url, "fresh"), (url, "cycle"), ("memory:", "cycle")]
        for store, scenario in cases:
            options = ["--store", store, "--scenario", scenario]
            short, long = (count(dlock, library, options, length, Path(folder, "profile")) for length in (20, 140))
            locks, instructions, allocations = (more - less for more, less in zip(long, short, strict=True))
            kind = store.split(":")[0]
            print(f"| {kind} | {scenario} | {instructions / locks:,.0f} | {allocations / locks:.1f} |", flush=True)


if __name__ == "__main__":
    main()
