# SPDX-License-Identifier: Apache-2.0
"""Counts the instructions and allocations of dlock for each lock with callgrind, and prints a Markdown table.

    instructions.py DLOCK SLOW_CLOCK_LIBRARY

Each figure is the difference of a long and a short run, divided by the difference of their locks. So the start does not count.
"""

import json
import os
import re
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from Benchmarks.servers import redis
from Benchmarks.servers.processes import temporary_folder

ALLOCATORS = {"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc"}


class Count(NamedTuple):
    locks: int
    instructions: int
    allocations: int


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
    with ExitStack() as stack:
        folder = temporary_folder(stack)
        url = redis.Server(stack).url
        cases = [(url, scenario) for scenario in ("parallel", "scoped", "yielding", "fresh", "cycle")]
        cases.append(("memory:", "cycle"))
        for store, scenario in cases:
            options = ["--store", store, "--scenario", scenario]
            short, long = (count(dlock, library, options, length, Path(folder, "profile")) for length in (20, 140))
            locks, instructions, allocations = (more - less for more, less in zip(long, short, strict=True))
            kind = store.split(":")[0]
            print(f"| {kind} | {scenario} | {instructions / locks:,.0f} | {allocations / locks:.1f} |", flush=True)


if __name__ == "__main__":
    main()
