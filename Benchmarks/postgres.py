# SPDX-License-Identifier: Apache-2.0
"""Measures the PostgreSQL store beside a row lock and advisory locks, and prints Markdown tables.

    postgres.py DLOCK SECONDS ROUNDS    the comparison
    postgres.py DLOCK CYCLES            so many cycles, and what they leave in the tables

The server is the system's, with its default settings: commits are durable.
"""

import json
import multiprocessing
import os
import re
import signal
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from contextlib import ExitStack
from itertools import pairwise

import psycopg

from Benchmarks.servers import postgres

TAKE_ROW = """INSERT INTO row_locks VALUES (%s, 'me', now() + '30 s') ON CONFLICT (name)
              DO UPDATE SET owner = excluded.owner, expires = excluded.expires WHERE row_locks.expires <= now()"""
FREE_ROW = "UPDATE row_locks SET expires = now() WHERE name = %s AND owner = 'me'"


def ours(dlock: str, url: str, scenario: str, clients: int, seconds: float) -> dict[str, float]:
    options = ["--store", url, "--scenario", scenario, "--clients", str(clients), "--duration", f"{seconds * 1000:.0f}ms"]
    result: dict[str, float] = json.loads(subprocess.check_output([dlock, "bench", "--json", *options]))
    if result["overtakes"] or result["violations"]:
        sys.exit(f"a promise was broken: {result}")
    return result


def row_lock(url: str, names: int, seconds: float) -> float:
    """Takes and frees some names on one connection. Returns the median for each name, in microseconds."""
    times, end = [], time.monotonic() + seconds
    with psycopg.connect(url, autocommit=True, prepare_threshold=0) as database:
        database.execute("CREATE TABLE IF NOT EXISTS row_locks (name text PRIMARY KEY, owner text, expires timestamptz)")
        cursor = database.cursor()
        while (start := time.monotonic()) < end:
            for statement in (TAKE_ROW, FREE_ROW):
                for name in range(names):
                    if cursor.execute(statement, (str(name),)).rowcount != 1:
                        sys.exit("the row lock was not free")
            times.append(time.monotonic() - start)
    return statistics.median(times) / names * 1e6


def row_lock_in_c(url: str, seconds: float) -> float:
    """The mean cycle without Python's share."""
    script = f"{TAKE_ROW};\n{FREE_ROW};\n".replace("%s", "'c'")
    command = [postgres.program("pgbench"), "-n", "-M", "prepared", "-T", str(max(1, round(seconds))), "-f", "-", url]
    return 1e6 / float(re.findall(r"tps = ([\d.]+)", subprocess.check_output(command, input=script, text=True))[0])


def contend(url: str, end: float) -> list[tuple[float, int]]:
    """The moments at which this process had the advisory lock. Its release begins at once."""
    holds = []
    with psycopg.connect(url, autocommit=True, prepare_threshold=0) as database:
        cursor = database.cursor()
        while time.monotonic() < end:
            cursor.execute("SELECT pg_advisory_lock(1)")
            holds.append((time.monotonic(), os.getpid()))
            cursor.execute("SELECT pg_advisory_unlock(1)")
    return holds


def advisory_hand_over(url: str, clients: int, seconds: float) -> float:
    # The pool ends its workers with SIGTERM, so they must not inherit our handler.
    with multiprocessing.Pool(clients, signal.signal, (signal.SIGTERM, signal.SIG_DFL)) as pool:
        runs = pool.starmap(contend, [(url, time.monotonic() + seconds)] * clients)
    holds = sorted(hold for run in runs for hold in run)
    return statistics.median(late - early for (early, one), (late, other) in pairwise(holds) if one != other) * 1e6


def compare(dlock: str, url: str, seconds: float, rounds: int) -> None:
    pairs: dict[str, list[tuple[float, float]]] = defaultdict(list)
    for _ in range(rounds):
        cycle = ours(dlock, url, "cycle", 1, seconds)
        pairs["cycle | row lock"].append((cycle["p50_us"], row_lock(url, 1, seconds)))
        pairs["cycle, mean | row lock in `pgbench`"].append((1e6 / cycle["ops_per_second"], row_lock_in_c(url, seconds)))
        each = 1e6 / ours(dlock, url, "parallel", 64, seconds)["ops_per_second"]
        pairs["64 names, each | row lock"].append((each, row_lock(url, 64, seconds)))
        for clients in (2, 10):
            hand_over = ours(dlock, url, "handoff", clients, seconds)["p50_us"]
            pairs[f"hand-over, {clients} clients | row lock's cycle"].append((hand_over, row_lock(url, 1, seconds)))
            pair = hand_over, advisory_hand_over(url, clients, seconds)
            pairs[f"hand-over, {clients} clients | advisory lock"].append(pair)
    print("| scenario | peer | `dlock`, µs | peer, µs | ratio |\n|---|---|---|---|---|")
    for title, measured in pairs.items():
        own, peer = (statistics.median(column) for column in zip(*measured, strict=True))
        print(f"| {title} | {own:,.0f} | {peer:,.0f} | {statistics.median(a / b for a, b in measured):.2f} |")


def endure(dlock: str, url: str, total: int) -> None:
    print("| cycles | tables and indexes, MB | rows in `names` | cycle, µs | of the row lock's |\n|---|---|---|---|---|")
    sizes = """SELECT sum(pg_total_relation_size(oid)) / 1e6, (SELECT count(*) FROM dlock.names)
                 FROM pg_class WHERE relnamespace = 'dlock'::regnamespace AND relkind = 'r'"""
    cycles = 0.0
    with psycopg.connect(url, autocommit=True) as database:
        for goal in (total * fifths // 5 for fifths in range(6)):
            while cycles < goal:
                cycles += sum(ours(dlock, url, scenario, 64, 3)["operations"] for scenario in ("parallel", "fresh"))
            cycle, peer = ours(dlock, url, "cycle", 1, 2)["p50_us"], row_lock(url, 1, 2)
            [(size, names)] = database.execute(sizes).fetchall()
            print(f"| {cycles:,.0f} | {size:.0f} | {names:,} | {cycle:,.0f} | {cycle / peer:.2f} |", flush=True)


def main() -> None:
    with ExitStack() as stack:
        url = postgres.start(stack)
        if len(sys.argv) > 3:
            compare(sys.argv[1], url, float(sys.argv[2]), int(sys.argv[3]))
        else:
            endure(sys.argv[1], url, int(sys.argv[2]))


if __name__ == "__main__":
    main()
