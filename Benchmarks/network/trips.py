# SPDX-License-Identifier: Apache-2.0
"""Counts the sequential round trips of dlock and of other clients: trips.py DLOCK PROXY ROUNDS STORE|all.

A heartbeat or a stall can lengthen a chain of requests, so each figure is the lowest of the rounds.
"""

import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial

from Benchmarks.markdown import print_header, print_row
from Benchmarks.servers.processes import TIMEOUT_SECONDS, wait_until

from .proxy import Proxy
from .stores import ENVIRONMENT, STORES, Peer, Store

ROUND_TRIP = 0.05
# For a count that comes from a time: so long that the work of client and server cannot look like a further trip.
TIMED_ROUND_TRIP = 0.2
STAMP = "date +%s.%N"
HOLD = f"echo; read line; {STAMP}"
NAMES = [f"held{number:03}" for number in range(1000)]

# Makes the command line that runs a shell script under a lock.
Locker = Callable[[str], list[str]]


@contextmanager
def started(command: list[str]) -> Iterator[subprocess.Popen[str]]:
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=ENVIRONMENT, stdin=pipe, stdout=pipe, stderr=pipe, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def finish(process: subprocess.Popen[str]) -> str:
    """Ends the input, and returns the output."""
    text, errors = process.communicate(timeout=TIMEOUT_SECONDS)
    if process.returncode != 0:
        sys.exit(f"{process.args!s:.300} ended with {process.returncode}:\n{errors[-2000:]}")
    return text


def output(command: list[str]) -> str:
    with started(command) as process:
        return finish(process)


@contextmanager
def holding(locker: Locker) -> Iterator[subprocess.Popen[str]]:
    """A process that holds its lock until `finish`, and then prints the time."""
    with started(locker(HOLD)) as process:
        assert process.stdout
        if not process.stdout.readline():
            finish(process)
        yield process


class Bench:
    """Counts on one store."""

    def __init__(self, stack: ExitStack, store: Store, dlock: str, proxy: str, rounds: int) -> None:
        self.store = store
        self.program = dlock
        self.rounds = range(rounds)
        self.proxy = Proxy(stack, proxy, store.port, ROUND_TRIP, logs=True)
        self.timed_proxy = Proxy(stack, proxy, store.port, TIMED_ROUND_TRIP)

    def dlock(self, port: int, verb: str, *words: str) -> list[str]:
        return [self.program, verb, "--store", self.store.url(port), *words]

    def locker(self, *words: str) -> Locker:
        return lambda script: self.dlock(self.proxy.port, "run", *words, "--", "sh", "-c", script)

    def cold_run(self, locker: Locker) -> tuple[int, int]:
        """Until the command of a new process starts, and until the process exits."""
        output(locker("true"))  # Loads scripts, installs the schema, and creates the name.
        starts, exits = [], []
        for _ in self.rounds:
            self.proxy.wait_for_silence()
            start = time.time()
            stamp = float(output(locker(STAMP)))
            exits.append(self.proxy.trips(start, time.time()))
            starts.append(self.proxy.trips(start, stamp))
        return min(starts), min(exits)

    def hand_over(self, locker: Locker) -> int:
        """From the end of one command to the start of the next."""
        with holding(locker) as holder:
            self.proxy.wait_for_silence()
            connections = self.proxy.connections()
            with started(locker(STAMP)) as waiter:
                wait_until("the waiter", lambda: self.proxy.connections() > connections, pause=0.1)
                time.sleep(1.5)  # A holder on Redis learns of a waiter within a second.
                self.proxy.wait_for_silence()
                ended = float(finish(holder))
                begun = float(finish(waiter))
        if begun < ended:
            sys.exit("the waiter did not wait for the holder")
        return self.proxy.trips(ended, begun)

    def shortest_hand_over(self, locker: Locker) -> int:
        # The first release that has a waiter may have to load a script.
        self.hand_over(locker)
        return min(self.hand_over(locker) for _ in self.rounds)

    def our_cycle(self) -> int:
        """`dlock bench` does not say when a cycle starts, so this is its median time, in round trips."""
        command = self.dlock(self.timed_proxy.port, "bench", "--json", "--scenario", "cycle", "--duration", "3s")
        seconds: float = json.loads(output(command))["p50_us"] / 1e6
        return round(seconds / TIMED_ROUND_TRIP)

    def peer_cycle(self, peer: Peer) -> int:
        first, second = output(peer.command(self.proxy.port, STAMP, STAMP)).split()
        return self.proxy.trips(float(first), float(second))

    def inspection(self, words: list[str], expected: list[str]) -> int:
        self.proxy.wait_for_silence()
        start = time.time()
        text = output(self.dlock(self.proxy.port, *words))
        end = time.time()
        if not all(word in text for word in expected):
            sys.exit(f"the output of dlock {words[0]} is incomplete")
        return self.proxy.trips(start, end)

    def print_comparison(self) -> None:
        ours = self.locker("job")
        print_row([self.store.title, "**dlock**", *self.cold_run(ours), self.our_cycle(), self.shortest_hand_over(ours)])
        for peer in self.store.peers:
            theirs = partial(peer.command, self.proxy.port)
            cold = self.cold_run(theirs)
            cycle = min(self.peer_cycle(peer) for _ in self.rounds)
            hand_over = "polls" if peer.polls else self.shortest_hand_over(theirs)
            print_row([self.store.title, peer.name, *cold, cycle, hand_over])

    def runs(self) -> dict[str, int]:
        cases = {
            "`run` with five names": "--also b --also c --also d --also e a",
            "`run --one-of`": "--one-of a,b,c one",
            "`run --one-of … --count 8`": "--one-of a,b,c,d,e,f,g,h --count 8 eight",
            "`run --record`": "--record recorded",
        }
        return {title: self.cold_run(self.locker(*line.split()))[0] for title, line in cases.items()}

    def inspections(self) -> dict[str, int]:
        cases = {
            "`status` of a free name": (["status", "idle"], ["free"]),
            "metrics of 20 names": (["status", "--format", "prometheus", *NAMES[:20]], NAMES[:20]),
            "`list` of 1,000 names": (["list"], NAMES),
        }
        others = [f"--also={name}" for name in NAMES[1:]]
        # This holder connects directly, so that its requests do not count.
        command = self.dlock(self.store.port, "run", "--ttl", "30m", *others, NAMES[0], "--", "sh", "-c")
        with holding(lambda script: [*command, script]) as holder:
            counts = {title: min(self.inspection(*case) for _ in self.rounds) for title, case in cases.items()}
            finish(holder)
        return counts


def main(dlock: str, proxy: str, rounds: str, store: str) -> None:
    print_header("Round trips of a lock", ["store", "client"], ["until the command", "until the exit", "cycle", "hand-over"])
    titles = []
    columns = []
    kinds = list(STORES) if store == "all" else [store]
    for kind in kinds:
        with ExitStack() as stack:
            bench = Bench(stack, STORES[kind](stack), dlock, proxy, int(rounds))
            bench.print_comparison()
            titles.append(bench.store.title)
            columns.append(bench.runs() | bench.inspections())
    print_header("Round trips of other commands", ["command"], titles)
    for command in columns[0]:
        print_row([command, *(f"{column[command]:,}" for column in columns)])


if __name__ == "__main__":
    main(*sys.argv[1:])
