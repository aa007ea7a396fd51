# SPDX-License-Identifier: Apache-2.0
"""Measures dlock on sentinels and on a cluster, beside one server, and prints Markdown tables: topologies.py DLOCK SECONDS ROUNDS

All servers are Debian's redis-server, on loopback ports.
"""

import contextlib
import json
import pathlib
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

DOWN_AFTER_MS = "1000"


def wait_until(what: str, condition: Callable[[], object]) -> float:
    """Returns the time at which the condition was first seen to hold."""
    end = time.time() + 90
    while not condition():
        if time.time() > end:
            sys.exit(f"no {what} within 90 s")
        time.sleep(0.005)
    return time.time()


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


class Server:
    """A server process that ends with the stack."""

    def __init__(self, stack: contextlib.ExitStack, *lines: str, is_sentinel: bool = False) -> None:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        self.port = free_port()
        self.address = f"127.0.0.1:{self.port}"
        file = pathlib.Path(folder, "redis.conf")
        common = [f"port {self.port}", "bind 127.0.0.1", f"dir {folder}", 'save ""', "repl-diskless-sync-delay 0"]
        file.write_text("\n".join([*common, *lines, ""]))
        self.process = subprocess.Popen(["redis-server", file, *["--sentinel"] * is_sentinel], stdout=subprocess.DEVNULL)
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)
        wait_until("server", lambda: self.ask("PING") == "PONG")

    def ask(self, *words: object) -> str:
        command = ["redis-cli", "-p", str(self.port), *map(str, words)]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30, check=False)
        return done.stdout.strip()

    def takes_writes(self, key: str) -> bool:
        return self.ask("SET", f"{{{key}}}:probe", "1", "PX", "1000") == "OK"


class Topology:
    """Servers of which `primary` has the lock `job`, and `replica` would take it over."""

    def __init__(self, url: str, primary: Server, replica: Server, sentinels: list[Server]) -> None:
        self.url, self.primary, self.replica, self.sentinels = url, primary, replica, sentinels
        wait_until("writes", lambda: primary.takes_writes("job"))
        wait_until("replica", lambda: "master_link_status:up" in replica.ask("INFO", "replication"))

    def names_replica(self) -> bool:
        """Whether most of the sentinels name the replica as the primary; also if there are none."""
        ports = [one.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main").split()[-1] for one in self.sentinels]
        return not ports or 2 * ports.count(str(self.replica.port)) > len(ports)


@contextlib.contextmanager
def with_sentinels() -> Iterator[Topology]:
    with contextlib.ExitStack() as stack:
        primary = Server(stack)
        replica = Server(stack, f"replicaof 127.0.0.1 {primary.port}")
        wait_until("replica", lambda: "state=online" in primary.ask("INFO", "replication"))
        lines = [f"sentinel monitor main 127.0.0.1 {primary.port} 2", f"sentinel down-after-milliseconds main {DOWN_AFTER_MS}"]
        sentinels = [Server(stack, *lines, "sentinel failover-timeout main 5000", is_sentinel=True) for _ in range(3)]
        wait_until("sentinels", lambda: all("slaves=1,sentinels=3" in one.ask("INFO", "sentinel") for one in sentinels))
        yield Topology(f"redis+sentinel://{','.join(one.address for one in sentinels)}/main", primary, replica, sentinels)


@contextlib.contextmanager
def with_cluster(primaries: int = 3) -> Iterator[Topology]:
    """A cluster in which each primary has a replica."""
    with contextlib.ExitStack() as stack:
        buses = [free_port() for _ in range(2 * primaries)]
        nodes = [
            Server(stack, "cluster-enabled yes", f"cluster-port {bus}", f"cluster-node-timeout {DOWN_AFTER_MS}") for bus in buses
        ]
        for index, node in enumerate(nodes):
            node.ask("CLUSTER", "SET-CONFIG-EPOCH", index + 1)
            if index < primaries:
                node.ask("CLUSTER", "ADDSLOTSRANGE", index * 16384 // primaries, (index + 1) * 16384 // primaries - 1)
            for other, bus in zip(nodes[:index], buses):
                node.ask("CLUSTER", "MEET", "127.0.0.1", other.port, bus)
        pairs = list(zip(nodes, nodes[primaries:]))
        wait_until("replicas", lambda: all(two.ask("CLUSTER", "REPLICATE", one.ask("CLUSTER", "MYID")) == "OK" for one, two in pairs))
        wait_until("cluster", lambda: all(node.ask("CLUSTER", "NODES").count("slave") == primaries for node in nodes))
        wait_until("cluster", lambda: all("cluster_state:ok" in node.ask("CLUSTER", "INFO") for node in nodes))
        primary, replica = pairs[int(nodes[0].ask("CLUSTER", "KEYSLOT", "job")) * primaries // 16384]
        yield Topology(f"redis+cluster://{nodes[0].address}", primary, replica, [])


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
    with with_sentinels() as group:
        plain = f"redis://{group.primary.address}"
        compare(dlock, "Sentinel", group.url, plain, seconds, rounds)
        for name, primaries in [("Cluster of one primary", 1), ("Cluster of three primaries", 3)]:
            with with_cluster(primaries) as cluster:
                compare(dlock, f"{name}, one slot", cluster.url + "?prefix={job}", plain + "?prefix={job}", seconds, rounds)
                compare(dlock, f"{name}, any slots", cluster.url, plain, seconds, rounds)
    print("\n| seconds after the first write of the new primary | median | longest |\n|---|---:|---:|")
    for name, start in [("Sentinel", with_sentinels), ("Cluster", with_cluster)]:
        for word, fault in [("killed", signal.SIGKILL), ("frozen", signal.SIGSTOP)]:
            times = []
            for _ in range(min(rounds, 5)):
                with start() as topology:
                    times.append(time_to_grant(dlock, topology, fault))
            if topology.sentinels:
                print_times(f"{name}, the primary {word}: most sentinels name the new one", [agreed for agreed, _ in times])
            print_times(f"{name}, the primary {word}: a waiting request is granted", [granted for _, granted in times])
    pairs = []
    for _ in range(min(rounds, 5)):
        with with_sentinels() as topology:
            pairs.append(stale_time(dlock, topology))
    print_times("Sentinel, the former primary lives: the client has left it", [left for left, _ in pairs])
    print_times("the same: the former primary refuses writes", [demoted for _, demoted in pairs])


if __name__ == "__main__":
    main()
