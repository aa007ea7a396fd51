# SPDX-License-Identifier: Apache-2.0
"""Measures the store on Kubernetes beside the leader election of client-go: kubernetes.py DLOCK SECONDS ROUNDS."""

import contextlib
import json
import statistics
import subprocess
import sys
import time

from Benchmarks.servers.kubernetes import Cluster
from Benchmarks.servers.processes import Process, wait_until


class Bench:
    """Runs dlock and client-go on one cluster."""

    def __init__(self, cluster: Cluster, dlock: str) -> None:
        self.cluster = cluster
        self.dlock = dlock

    def run(self, line: str) -> tuple[bytes, int]:
        """The output of dlock, and the number of its requests."""
        before = self.cluster.request_count()
        output = subprocess.check_output([self.dlock, *line.split()], env={"DLOCK_STORE": self.cluster.url})
        return output, self.cluster.request_count() - before

    def hand_overs(self, clients: int, seconds: float) -> tuple[float, float]:
        """The requests for a hand-over, including the first arrivals, and its median time in ms."""
        output, requests = self.run(f"bench --json --scenario handoff --clients {clients} --duration {seconds}s")
        result = json.loads(output)
        return requests / result["operations"], result["p50_us"] / 1000

    def succeed(self, leader: Process | None, delay: float) -> tuple[Process, float]:
        """Starts a candidate of client-go, and ends the leader. Returns the new one, and the ms between them."""
        options = ["--kubeconfig=config", "--secure-port=0", "--leader-elect"]
        process = self.cluster.start("kubernetes-server/bin/kube-scheduler", *options)
        wait_until("a candidate", lambda: "ttempting to acquire" in process.log.read_text())
        time.sleep(delay)
        start = time.monotonic()
        if leader:
            leader.terminate()
        wait_until("a leader", lambda: "uccessfully acquired" in process.log.read_text())
        return process, (time.monotonic() - start) * 1000


def main(dlock: str, seconds: float, rounds: int) -> None:
    with contextlib.ExitStack() as stack:
        bench = Bench(Cluster(stack), dlock)
        bench.run("run used /bin/true")
        print("| | requests | median, ms |\n|---|---:|---:|")
        for what, name, duration in [("short run", "used", 0), ("run of 1 s", "used", 1), ("short run on a new name", "new{}", 0)]:
            counts = [bench.run(f"run {name.format(number)} /bin/sleep {duration}")[1] for number in range(5)]
            print(f"| a {what} | {statistics.median(counts)} | |")
        for clients in (2, 10, 50):
            requests, times = zip(*(bench.hand_overs(clients, seconds) for _ in range(rounds)), strict=True)
            print(f"| a hand-over among {clients} | {statistics.median(requests):.1f} | {statistics.median(times):.0f} |", flush=True)
        leader, gaps = None, []
        # client-go polls every 2 to 4.4 s, so the leaders end at different moments of that.
        for number in range(10):
            leader, gap = bench.succeed(leader, number / 2)
            gaps.append(gap)
        print(f"| client-go with its defaults | polls | {statistics.median(gaps[1:]):,.0f} |")


if __name__ == "__main__":
    main(sys.argv[1], float(sys.argv[2]), int(sys.argv[3]))
