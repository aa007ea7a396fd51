# SPDX-License-Identifier: Apache-2.0
"""Measures pools, lock groups and elections, and prints Markdown tables: recipes.py DLOCK SECONDS ROUNDS"""

import json
import statistics
import subprocess
import sys
from contextlib import ExitStack
from dataclasses import dataclass

from Benchmarks.servers import postgres, redis, zookeeper
from Benchmarks.servers.processes import temporary_folder


@dataclass(frozen=True)
class Bench:
    dlock: str
    seconds: float
    rounds: int

    def latency(self, url: str, scenario: str, *options: str) -> float:
        """The median of one run, in ms."""
        duration = f"{self.seconds * 1000:.0f}ms"
        command = [self.dlock, "bench", "--json", "--store", url, "--scenario", scenario, "--duration", duration]
        result = json.loads(subprocess.check_output([*command, *options]))
        return float(result["p50_us"]) / 1000

    def pool(self, url: str, resources: int) -> float:
        """The time of a hand-over in a full pool, in ms."""
        return statistics.median(self.latency(url, "pool", "--resources", str(resources)) for _ in range(self.rounds))

    def ratio(self, url: str, scenario: str, baseline: str) -> float:
        """The median ratio of the latencies of two scenarios, which run in turn."""
        return statistics.median(self.latency(url, scenario) / self.latency(url, baseline) for _ in range(self.rounds))


def main() -> None:
    bench = Bench(sys.argv[1], float(sys.argv[2]), int(sys.argv[3]))
    with ExitStack() as stack:
        ensemble = zookeeper.Ensemble(stack, 1, forced_sync=False)
        stores = {
            "files": str(temporary_folder(stack)),
            "Redis": redis.Server(stack).url,
            "PostgreSQL": postgres.start(stack),
            "ZooKeeper": f"zookeeper://{ensemble.hosts}/locks",
        }
        # A JVM warms up slowly.
        Bench(bench.dlock, seconds=10, rounds=1).pool(stores["ZooKeeper"], 10)

        print("| store | pool of 10, ms | pool of 1,000, ms |\n|---|---:|---:|")
        for store, url in stores.items():
            small = bench.pool(url, 10)
            large = bench.pool(url, 1_000)
            print(f"| {store} | {small:.1f} | {large:.0f} |", flush=True)

        print("\n| store | two names, relative to one | change of leader, relative to a hand-over |\n|---|---:|---:|")
        for store, url in stores.items():
            group = bench.ratio(url, "pair", "cycle")
            election = bench.ratio(url, "leaders", "handoff")
            print(f"| {store} | {group:.1f} | {election:.1f} |", flush=True)


if __name__ == "__main__":
    main()
