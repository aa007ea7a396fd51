# SPDX-License-Identifier: Apache-2.0
"""Measures the clients for Python and JavaScript, mostly on Redis, and prints Markdown tables.

    run.py DLOCK PROXY all|cycle|handoff|parallel|crowds|javascript|memory SECONDS ROUNDS LOCKS
"""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial
from statistics import median
from typing import NamedTuple, TypeVar
from urllib.parse import urlsplit

from Benchmarks.markdown import print_header, print_row
from Benchmarks.network.proxy import Proxy
from Benchmarks.servers import postgres, redis, zookeeper
from Benchmarks.servers.processes import TIMEOUT_SECONDS

from . import javascript
from .referee import Hold, Verdict, judge

PROCESSES = 16
WORK_MS = (0, 2)
HELD_LOCKS = 5_000
TITLES = {
    "dlock": "**dlock**, Python",
    "renewing": "python-redis-lock, renewing",
    "expiring": "python-redis-lock, not renewing",
    "asyncio": "redis-py, asyncio",
    "script": "a script on redis-py",
    "advisory": "advisory lock, psycopg",
    "kazoo": "kazoo",
}
# The kind, size, tasks and seconds of work for crowd.py.
CROWDS = {
    "64 readers": ("readers", 64, 64, 0),
    "64 tasks, 100 permits": ("permits", 100, 64, 0),
    "64 tasks, 8 permits": ("permits", 8, 64, 0),
    "32 tasks, a pool of 100, 5 ms of work": ("pool", 100, 32, 0.005),
    "32 tasks, a pool of 8, 5 ms of work": ("pool", 8, 32, 0.005),
    "8 tasks, exclusive": ("lock", 1, 8, 0),
}
# The kinds that each peer is measured with.
CROWD_KINDS = {"script": ("readers", "permits", "pool"), "advisory": ("readers", "lock"), "kazoo": ("readers",)}

Result = TypeVar("Result")


def output_of(worker: subprocess.Popen[str], timeout: float | None) -> str:
    output, _ = worker.communicate(timeout=timeout)
    if worker.returncode != 0:
        sys.exit(f"a worker has failed with status {worker.returncode}")
    return output


class Bench(NamedTuple):
    server: redis.Server
    dlock: str
    proxy: str
    seconds: float
    rounds: int
    locks: int

    @property
    def warm_up(self) -> float:
        return min(1, self.seconds)

    @property
    def timeout(self) -> float:
        return self.seconds + TIMEOUT_SECONDS

    def start(self, stack: ExitStack, scenario: str, client: str, *numbers: float) -> subprocess.Popen[str]:
        return self.start_module(stack, "worker", scenario, client, self.server.url, self.dlock, *numbers)

    def start_module(self, stack: ExitStack, module: str, *arguments: object, venv: str = ".venv") -> subprocess.Popen[str]:
        program = [f"{venv}/bin/python", "-B", "-m", f"Benchmarks.clients.{module}"]
        command = ["setpriv", "--pdeathsig", "SIGKILL", *program, *map(str, arguments)]
        environment = {**os.environ, "PYTHONPATH": "Clients/Python"}
        worker = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        stack.enter_context(worker)
        stack.callback(worker.kill)
        return worker

    def in_turn(self, clients: Sequence[str], measure: Callable[[str], Result]) -> dict[str, list[Result]]:
        """Each client's result of each round. The order rotates, so that no client is always the first."""
        results: dict[str, list[Result]] = {client: [] for client in clients}
        for number in range(self.rounds):
            first = number % len(clients)
            for client in [*clients[first:], *clients[:first]]:
                results[client].append(measure(client))
        return results

    def cycle(self, client: str) -> dict[str, float]:
        with ExitStack() as stack:
            worker = self.start(stack, "cycle", client, self.warm_up, self.seconds, self.server.process.pid)
            figures: dict[str, float] = json.loads(output_of(worker, self.timeout))
            return figures

    def parallel(self, client: str) -> float:
        with ExitStack() as stack:
            worker = self.start(stack, "parallel", client, self.warm_up, self.seconds)
            return float(output_of(worker, self.timeout))

    def crowd(self, url: str, case: Sequence[object], client: str) -> float:
        with ExitStack() as stack:
            venv = ".venv-postgres" if client == "advisory" else ".venv"
            worker = self.start_module(stack, "crowd", client, url, self.dlock, self.warm_up, self.seconds, *case, venv=venv)
            return float(output_of(worker, self.timeout))

    def contended(self, work_ms: int, client: str) -> Verdict:
        with ExitStack() as stack:
            workers = [self.start(stack, "handoff", client, work_ms / 1000) for _ in range(PROCESSES)]
            for worker in workers:
                if not worker.stdout or worker.stdout.readline() != "ready\n":
                    sys.exit(f"{TITLES[client]}: a worker did not start")
            start = time.monotonic() + self.warm_up
            end = start + self.seconds
            for worker in workers:
                print(end, file=worker.stdin, flush=True)
            holds = []
            for worker in workers:
                log = json.loads(output_of(worker, self.timeout))
                holds += [Hold(worker.pid, *times) for times in log]
        verdict = judge(holds, start, end)
        if verdict.overlaps:
            sys.exit(f"{TITLES[client]}: {verdict.overlaps} holds have overlapped")
        if not verdict.hand_overs:
            sys.exit(f"{TITLES[client]}: a round had no hand-over. Measure for longer.")
        return verdict


def compare(figures: dict[str, list[float]], client: str, peer: str) -> list[str]:
    """Two cells: the client's median, and the median and range of its ratios to the peer within a round."""
    figure = f"{median(figures[client]):,.0f}"
    if client == peer:
        return [figure, "1"]
    ratios = [own / other for own, other in zip(figures[client], figures[peer], strict=True)]
    return [figure, f"{median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"]


def print_cycle(bench: Bench) -> None:
    results = bench.in_turn(["dlock", "renewing", "expiring"], bench.cycle)
    times = {client: [one["p50_us"] for one in rounds] for client, rounds in results.items()}
    cpu_times = {client: [one["cpu_us"] for one in rounds] for client, rounds in results.items()}
    columns = ["cycle p50, µs", "relative time", "CPU time of all processes, µs", "relative CPU time"]
    print_header("A free lock", ["client"], columns)
    for client in results:
        print_row([TITLES[client], *compare(times, client, "renewing"), *compare(cpu_times, client, "renewing")])


def fairness(verdicts: list[Verdict]) -> list[str]:
    """Cells for all rounds together: a median would hide a rare overtake."""
    holds = sum(verdict.holds for verdict in verdicts)
    overtakes = sum(verdict.overtakes for verdict in verdicts)
    out_of_order = sum(verdict.out_of_order for verdict in verdicts)
    longest_wait = max(verdict.longest_wait for verdict in verdicts)
    return [f"{figure:,.0f}" for figure in (holds, overtakes, out_of_order, longest_wait * 1000)]


def print_handoff(bench: Bench) -> None:
    columns = ["work, ms", "hand-overs per second", "relative rate", "holds", "overtakes", "out of order", "longest wait, ms"]
    print_header(f"{PROCESSES} processes on one name", ["client"], columns)
    for work_ms in WORK_MS:
        verdicts = bench.in_turn(["dlock", "renewing", "expiring"], partial(bench.contended, work_ms))
        rates = {client: [one.hand_overs / bench.seconds for one in rounds] for client, rounds in verdicts.items()}
        for client, rounds in verdicts.items():
            print_row([TITLES[client], work_ms, *compare(rates, client, "renewing"), *fairness(rounds)])


def print_parallel(bench: Bench) -> None:
    rates = bench.in_turn(["dlock", "asyncio"], bench.parallel)
    print_header("64 names from asyncio", ["client"], ["locks per second", "relative rate"])
    for client in rates:
        print_row([TITLES[client], *compare(rates, client, "asyncio")])


def print_crowds_beside(bench: Bench, peer: str, url: str) -> None:
    port = urlsplit(url).port or 0
    with ExitStack() as stack:
        url = url.replace(f":{port}", f":{Proxy(stack, bench.proxy, port, 0.001).port}")
        for title, case in CROWDS.items():
            if case[0] in CROWD_KINDS[peer]:
                rates = bench.in_turn(["dlock", peer], partial(bench.crowd, url, case))
                own, ratio = compare(rates, "dlock", peer)
                print_row([title, TITLES[peer], own, compare(rates, peer, peer)[0], ratio])


def print_crowds(bench: Bench) -> None:
    print_header("Holds of one name per second, from asyncio at 1 ms", ["case", "peer"], ["dlock", "peer", "relative rate"])
    print_crowds_beside(bench, "script", bench.server.url)
    with ExitStack() as stack:
        print_crowds_beside(bench, "advisory", postgres.start(stack))
    with ExitStack() as stack:
        url = f"zookeeper://{zookeeper.Ensemble(stack, 1, forced_sync=False).hosts}/locks"
        # A JVM warms up slowly.
        bench._replace(seconds=10 * bench.warm_up).crowd(url, CROWDS["64 readers"], "dlock")
        print_crowds_beside(bench, "kazoo", url)


def print_javascript(bench: Bench) -> None:
    for case in javascript.CASES:
        with ExitStack() as stack:
            port = bench.server.port
            if case.round_trip:
                port = Proxy(stack, bench.proxy, port, case.round_trip).port
            measure = partial(javascript.measure, case, port, bench.dlock, bench.warm_up, bench.seconds)
            figures = bench.in_turn(list(javascript.SUBJECTS), measure)
        print_header(case.title, ["client"], [case.unit, "of the script's", "of the bare pipe's"])
        for title, subject in javascript.SUBJECTS.items():
            figure, of_script = compare(figures, title, javascript.SCRIPT)
            of_pipe = compare(figures, title, subject.pipe)[1] if subject.pipe else ""
            print_row([title, figure, of_script, of_pipe])


def print_memory_after_locks(bench: Bench) -> None:
    # The sample in the middle tells a steady leak from one step.
    totals = [bench.locks // 10, bench.locks // 2, bench.locks]
    with ExitStack() as stack:
        worker = bench.start(stack, "memory", "dlock", *totals)
        samples = json.loads(output_of(worker, timeout=None))
    print_header("Memory of `dlock serve`", [], ["after locks", "resident, KiB", "of that anonymous, KiB"])
    for total, sample in zip(totals, samples, strict=True):
        print_row(f"{figure:,}" for figure in (total, sample["Rss"], sample["Anonymous"]))


def print_memory_of_held_locks(bench: Bench) -> None:
    with ExitStack() as stack:
        worker = bench.start(stack, "held", "dlock", HELD_LOCKS)
        growth = float(output_of(worker, bench.timeout))
    print_header("Memory of held locks in `dlock serve`", [], ["held locks", "anonymous for each lock, KiB"])
    print_row([f"{HELD_LOCKS:,}", f"{growth:.1f}"])


def print_memory(bench: Bench) -> None:
    print_memory_after_locks(bench)
    print_memory_of_held_locks(bench)


PARTS = {
    "cycle": print_cycle,
    "handoff": print_handoff,
    "parallel": print_parallel,
    "crowds": print_crowds,
    "javascript": print_javascript,
    "memory": print_memory,
}


def main(dlock: str, proxy: str, wanted: str, seconds: float, rounds: int, locks: int) -> None:
    if min(seconds, rounds, locks) <= 0:
        sys.exit("SECONDS, ROUNDS and LOCKS must be positive")
    for name, print_part in PARTS.items():
        if wanted in ("all", name):
            with ExitStack() as stack:
                print_part(Bench(redis.Server(stack), dlock, proxy, seconds, rounds, locks))


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], sys.argv[3], float(sys.argv[4]), int(sys.argv[5]), int(sys.argv[6]))
