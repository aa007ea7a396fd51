# SPDX-License-Identifier: Apache-2.0
"""Measures locks on Redis at a round-trip time of 1 ms: rates.py DLOCK PROXY HIREDIS_CLIENT SECONDS ROUNDS."""

import json
import subprocess
import sys
import time
from collections import defaultdict
from contextlib import ExitStack
from statistics import median
from typing import NamedTuple

from Benchmarks.markdown import print_header, print_row
from Benchmarks.servers import redis
from Benchmarks.servers.processes import TIMEOUT_SECONDS

from .proxy import Proxy

ROUND_TRIP = 0.001
TOLERANCE = 0.1
# The proxy must be able to carry this multiple of the fastest lock's rate.
HEADROOM = 1.5

HIREDIS = "hiredis"
DLOCK = "**dlock**"
WITH_LOCK = "**dlock**, `withLock`"
DENO = "Deno script"
PYTHON = "python-redis-lock"
LOCKS = (DLOCK, WITH_LOCK, DENO, PYTHON)


class Case(NamedTuple):
    title: str
    scenario: str
    tasks: int


HAND_OVERS = [Case(f"hand-overs, {clients} clients", "handoff", clients) for clients in (2, 10, 100)]
PARALLEL = Case("64 names at a time", "parallel", 64)
CASES = [*HAND_OVERS, PARALLEL]
CYCLE = Case("one name", "cycle", 1)
FLOOD = Case("640 names at a time", "parallel", 640)


class Result(NamedTuple):
    rate: float
    latency: float
    proxy_load: float


# One result for each round, by client and case.
Results = dict[tuple[str, Case], list[Result]]


class Bench(NamedTuple):
    server: redis.Server
    dlock: str
    hiredis: str
    seconds: str

    def command(self, client: str, case: Case, port: int) -> list[str]:
        if client == HIREDIS:
            mode = {"cycle": "batch", "parallel": "slide", "handoff": "pass"}[case.scenario]
            return [self.hiredis, str(port), case.scenario, self.seconds, str(case.tasks), mode]
        arguments = [str(port), case.scenario, str(case.tasks), self.seconds]
        if client == DENO:
            return [".venv/bin/deno", "run", "--allow-net", "--no-config", "Benchmarks/redis/peer.ts", *arguments]
        if client == PYTHON:
            return [".venv/bin/python", "Benchmarks/redis/peers.py", "python_redis_lock", *arguments]
        scenario = "scoped" if client == WITH_LOCK else case.scenario
        options = ["--scenario", scenario, "--clients", str(case.tasks), "--duration", f"{self.seconds}s"]
        return [self.dlock, "bench", "--json", "--store", f"redis://127.0.0.1:{port}", *options]

    def measure(self, client: str, case: Case, proxy: Proxy) -> Result:
        # The peers exit with locks held, and their last requests may still be in the proxy.
        time.sleep(0.1)
        self.server.empty()
        before = proxy.cpu_seconds()
        command = self.command(client, case, proxy.port)
        timeout = float(self.seconds) + TIMEOUT_SECONDS
        line = json.loads(subprocess.check_output(command, env={"DENO_NO_UPDATE_CHECK": "1"}, timeout=timeout))
        used = proxy.cpu_seconds() - before
        if line["violations"]:
            sys.exit(f"{client} had violations with {case.title}")
        # A holder that acquires its lock again has handed nothing over.
        count = line.get("handovers", line["operations"])
        return Result(count / line["seconds"], line["p50_us"] / 1e6, used / line["seconds"])

    def calibrated_delay(self, program: str) -> float:
        """Loopback, the server and the proxy's wake-ups are part of a round trip, so the proxy adds only the rest."""
        with ExitStack() as stack:
            proxy = Proxy(stack, program, self.server.port, ROUND_TRIP)
            measured = median(self.measure(HIREDIS, CYCLE, proxy).latency for _ in range(3)) / 2
        overhead = measured - ROUND_TRIP
        return max(0, ROUND_TRIP - overhead)


def rate(results: list[Result]) -> float:
    return median(result.rate for result in results)


def print_rates(results: Results) -> None:
    print_header("Per second, at 1 ms", ["client"], [case.title for case in CASES])
    for client in (HIREDIS, *LOCKS):
        cells = [f"{rate(results[client, case]):,.0f}" if (client, case) in results else "–" for case in CASES]
        print_row([client, *cells])


def print_ratios(results: Results) -> None:
    print_header("Ratios of the rates within a round", ["scenario", "client", "relative to"], ["median", "lowest", "highest"])
    comparisons = [(case, DLOCK, PYTHON) for case in HAND_OVERS]
    comparisons += [(PARALLEL, DLOCK, DENO), (PARALLEL, WITH_LOCK, DENO)]
    for case, client, peer in comparisons:
        pairs = zip(results[client, case], results[peer, case], strict=True)
        ratios = [ours.rate / theirs.rate if theirs.rate else float("inf") for ours, theirs in pairs]
        print_row([case.title, client, peer, *(f"{pick:.2f}" for pick in (median(ratios), min(ratios), max(ratios)))])


def check_proxy(results: Results) -> None:
    round_trip = median(result.latency for result in results[HIREDIS, CYCLE]) / 2
    capacity = rate(results[HIREDIS, FLOOD])
    loads = [median(result.proxy_load for result in rounds) for rounds in results.values()]
    print_header("The proxy", ["check"], ["result"])
    print_row(["round-trip time of hiredis, µs", f"{round_trip * 1e6:,.0f}"])
    print_row([f"hiredis with {FLOOD.title}, per second", f"{capacity:,.0f}"])
    print_row(["the proxy's highest load, % of a core", f"{max(loads) * 100:.0f}"])
    if abs(round_trip / ROUND_TRIP - 1) > TOLERANCE:
        sys.exit("the round-trip time is not 1 ms: measure again on an idle machine")
    if capacity < HEADROOM * max(rate(results[client, PARALLEL]) for client in LOCKS):
        sys.exit("the proxy may have limited the rates: measure again on an idle machine")


def main(dlock: str, proxy_program: str, hiredis: str, seconds: str, rounds: str) -> None:
    runs = [(HIREDIS, CYCLE), (HIREDIS, FLOOD)]
    runs += [(client, PARALLEL) for client in (HIREDIS, *LOCKS)]
    for case in HAND_OVERS:
        runs += [(client, case) for client in (HIREDIS, DLOCK, PYTHON, DENO)]
    results: Results = defaultdict(list)
    with ExitStack() as stack:
        bench = Bench(redis.Server(stack), dlock, hiredis, seconds)
        proxy = Proxy(stack, proxy_program, bench.server.port, bench.calibrated_delay(proxy_program))
        for _ in range(int(rounds)):
            for client, case in runs:
                results[client, case].append(bench.measure(client, case, proxy))
    print_rates(results)
    print_ratios(results)
    check_proxy(results)


if __name__ == "__main__":
    main(*sys.argv[1:])
