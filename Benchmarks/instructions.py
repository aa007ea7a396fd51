# SPDX-License-Identifier: Apache-2.0
"""Counts the instructions and allocations of dlock for each lock with callgrind, and prints a Markdown table.

    instructions.py DLOCK SLOW_CLOCK_LIBRARY

Each figure is the difference of a long and a short run, divided by the difference of their locks. So the start does not count.
"""

import json
import re
import subprocess
import sys
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import NamedTuple

from Benchmarks.servers import redis
from Benchmarks.servers.processes import temporary_folder

ALLOCATORS = {"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc"}
# As many as the scenario `scoped` has, so that its row compares with that of `dlock serve`.
NAMES = 64
# The short and the long run. The time is that of the slow clock.
BENCH_MILLISECONDS = (20, 140)
SERVE_BATCHES = (5, 45)
# The owner's clock, with as many digits as a client sends.
CLOCK = 1234.5678901234567


class Count(NamedTuple):
    locks: int
    instructions: int
    allocations: int


class Callgrind(NamedTuple):
    dlock: str
    slow_clock: str
    profile: Path

    def command(self, store: str, *words: str) -> list[str]:
        limit = ["timeout", "--foreground", "--signal=KILL", "600"]
        environment = ["env", f"LD_PRELOAD={self.slow_clock}", f"DLOCK_STORE={store}"]
        tool = ["valgrind", "--quiet", "--tool=callgrind", "--compress-strings=no", f"--callgrind-out-file={self.profile}"]
        return [*limit, *environment, *tool, self.dlock, *words]

    def read(self, locks: int) -> Count:
        """The counts of the last run. Callgrind adds up all threads in one profile."""
        text = self.profile.read_text(errors="replace")
        calls = re.findall(r"^cfn=(\w+)\S*\ncalls=(\d+)", text, re.MULTILINE)
        allocations = sum(int(number) for name, number in calls if name in ALLOCATORS)
        instructions = int(re.findall(r"^summary: (\d+)", text, re.MULTILINE)[0])
        return Count(locks, instructions, allocations)


def count_bench(callgrind: Callgrind, store: str, scenario: str, milliseconds: int) -> Count:
    command = callgrind.command(store, "bench", "--json", "--scenario", scenario, "--duration", f"{milliseconds}ms")
    result = json.loads(subprocess.check_output(command))
    return callgrind.read(result["operations"])


def expect(serve: subprocess.Popen[str], event: str) -> None:
    assert serve.stdout
    line = serve.stdout.readline()
    if not line:
        sys.exit(f"dlock serve has ended before `{event}`")
    answer = json.loads(line)
    if answer["event"] != event or "error" in answer:
        sys.exit(f"dlock serve has sent this instead of a plain `{event}`: {line}")


def exchange(serve: subprocess.Popen[str], requests: Sequence[object], event: str) -> None:
    """Sends all requests in one write, and waits for the event of each."""
    assert serve.stdin
    serve.stdin.write("".join(json.dumps(request, separators=(",", ":")) + "\n" for request in requests))
    serve.stdin.flush()
    for _ in requests:
        expect(serve, event)


def count_serve(callgrind: Callgrind, store: str, batches: int) -> Count:
    """Each batch acquires all names, and then releases them."""
    command = callgrind.command(store, "serve")
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as serve:
        expect(serve, "hello")
        for batch in range(batches):
            ids = range(batch * NAMES, (batch + 1) * NAMES)
            acquires = [{"op": "acquire", "id": id, "names": [f"bench-{id % NAMES}"], "clock": CLOCK} for id in ids]
            exchange(serve, acquires, "held")
            releases = [{"op": "release", "id": id} for id in ids]
            exchange(serve, releases, "ended")
        serve.communicate()
    if serve.returncode != 0:
        sys.exit(f"dlock serve has ended with {serve.returncode}")
    return callgrind.read(batches * NAMES)


def print_difference(store: str, scenario: str, count: Callable[[int], Count], lengths: tuple[int, int]) -> None:
    # A warm-up loads the scripts into Redis. Otherwise only the short run would do so, and the difference would be too low.
    count(lengths[0])
    short, long = (count(length) for length in lengths)
    locks, instructions, allocations = (more - less for more, less in zip(long, short, strict=True))
    print(f"| {store} | {scenario} | {instructions / locks:,.0f} | {allocations / locks:.1f} |", flush=True)


def main() -> None:
    dlock, slow_clock = sys.argv[1:]
    print("| store | scenario | instructions for each lock | allocations |\n|---|---|---|---|")
    with ExitStack() as stack:
        callgrind = Callgrind(dlock, slow_clock, temporary_folder(stack) / "profile")
        url = redis.Server(stack).url
        for scenario in ("parallel", "scoped", "yielding", "fresh", "cycle"):
            print_difference("redis", scenario, partial(count_bench, callgrind, url, scenario), BENCH_MILLISECONDS)
        print_difference("redis", "`dlock serve`", partial(count_serve, callgrind, url), SERVE_BATCHES)
        print_difference("memory", "cycle", partial(count_bench, callgrind, "memory:", "cycle"), BENCH_MILLISECONDS)


if __name__ == "__main__":
    main()
