# SPDX-License-Identifier: Apache-2.0
"""Measures dlock on sentinels and on a cluster, beside one server, and prints Markdown tables: topologies.py DLOCK SECONDS ROUNDS

All servers are Debian's redis-server, on loopback ports.
"""

import json
import signal
import statistics
import subprocess
import sys
from contextlib import ExitStack

from Benchmarks.servers.processes import wait_until
from Benchmarks.servers.redis import Topology, start_cluster, start_sentinels


def rate(dlock: str, url: str, scenario: str, seconds: str) -> float:
    command = [dlock, "bench", "--json", "--store", url, "--scenario", scenario, "--duration", f"{seconds}s"]
    return float(json.loads(subprocess.run(command, capture_output=True, check=True).stdout)["ops_per_second"])


def compare(dlock: str, name: str, url: str, plain: str, seconds: str, rounds: int) -> None:
    """Prints the rates of a URL over those of one server: the median of pairs, and their quartiles."""
    cells = []
    for scenario in ["cycle", "parallel", "handoff"]:
        ratios = []
        for number in range(max(rounds, 2)):
            rates = {one: rate(dlock, one, scenario, seconds) for one in ([url, plain] if number % 2 else [plain, url])}
            ratios.append(rates[url] / rates[plain])
        low, median, high = statistics.quantiles(ratios, method="inclusive")
        cells.append(f"{median:.2f} ({low:.2f} to {high:.2f})")
    print(f"| {name} | {' | '.join(cells)} |", flush=True)


def time_to_grant(dlock: str, topology: Topology, fault: signal.Signals) -> tuple[float, float]:
    """From the first write of the new primary: until the sentinels agree, and until a command starts that has asked since the fault."""
    topology.primary.process.send_signal(fault)
    # A cluster is entered by a node that lives.
    url = topology.url if topology.sentinels else f"redis+cluster://{topology.replica.address}"
    # The pause after a failover would hide how fast the client follows it.
    url += "?restart-grace=off"
    command = [dlock, "run", "--quiet", "--wait", "90s", "--store", url, "job", "--", "date", "+%s.%N"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as waiter:
        written = wait_until("failover", lambda: topology.replica.takes_writes("job"))
        agreed = wait_until("agreement", topology.names_replica)
        return agreed - written, float(waiter.communicate()[0]) - written


def stale_time(dlock: str, topology: Topology) -> tuple[float, float]:
    """After a failover beside the living primary: for how long a client stays there, and for how long it takes writes."""
    command = [dlock, "run", "--quiet", "--store", topology.url, "job", "--", "sleep", "200"]
    with subprocess.Popen(command, stderr=subprocess.DEVNULL) as holder:
        wait_until("holder", lambda: topology.replica.ask("EXISTS", "job") == "1")
        wait_until("failover", lambda: topology.sentinels[0].ask("SENTINEL", "FAILOVER", "main") == "OK")
        written = wait_until("failover", lambda: topology.replica.takes_writes("job"))
        left = wait_until("departure", lambda: "name=dlock" not in topology.primary.ask("CLIENT", "LIST"))
        demoted = wait_until("demotion", lambda: not topology.primary.takes_writes("job"))
        holder.terminate()
    return left - written, demoted - written


def print_times(name: str, times: list[float]) -> None:
    print(f"| {name} | {statistics.median(times):.2f} | {max(times):.2f} |", flush=True)


def main() -> None:
    dlock, seconds, rounds = sys.argv[1], sys.argv[2], int(sys.argv[3])
    print("| rate, over that of one server with a replica | cycle | parallel | hand-over |\n|---|---|---|---|")
    with ExitStack() as stack:
        group = start_sentinels(stack)
        plain = group.primary.url
        compare(dlock, "Sentinel", group.url, plain, seconds, rounds)
        for name, primaries in [("Cluster of one primary", 1), ("Cluster of three primaries", 3)]:
            with ExitStack() as cluster_stack:
                cluster = start_cluster(cluster_stack, primaries)
                compare(dlock, f"{name}, one slot", cluster.url + "?prefix={job}", plain + "?prefix={job}", seconds, rounds)
                compare(dlock, f"{name}, any slots", cluster.url, plain, seconds, rounds)
    print("\n| seconds after the first write of the new primary | median | longest |\n|---|---:|---:|")
    for name, start in [("Sentinel", start_sentinels), ("Cluster", start_cluster)]:
        for word, fault in [("killed", signal.SIGKILL), ("frozen", signal.SIGSTOP)]:
            times = []
            for _ in range(min(rounds, 5)):
                with ExitStack() as stack:
                    topology = start(stack)
                    times.append(time_to_grant(dlock, topology, fault))
            if topology.sentinels:
                print_times(f"{name}, the primary {word}: most sentinels name the new one", [agreed for agreed, _ in times])
            print_times(f"{name}, the primary {word}: a waiting request is granted", [granted for _, granted in times])
    pairs = []
    for _ in range(min(rounds, 5)):
        with ExitStack() as stack:
            pairs.append(stale_time(dlock, start_sentinels(stack)))
    print_times("Sentinel, the former primary lives: the client has left it", [left for left, _ in pairs])
    print_times("the same: the former primary refuses writes", [demoted for _, demoted in pairs])


if __name__ == "__main__":
    main()
