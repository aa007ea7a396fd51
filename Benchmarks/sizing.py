# SPDX-License-Identifier: Apache-2.0
"""Measures what a store carries, and prints Markdown tables: sizing.py DLOCK [STORE [PART]]

STORE is redis, cluster, postgres, zookeeper or kubernetes. PART is rates, waiters, held or, on redis, million.
Each part has new servers. CPU time is that of all server processes, replicas included.
"""

import json
import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path

from Benchmarks.redis import scale
from Benchmarks.servers import kubernetes, postgres, redis, zookeeper
from Benchmarks.servers.processes import temporary_folder, wait_until
from Benchmarks.usage import children, cpu, family, proc

# The usual sizes. Each is also measured at ten times that.
SIZES = {
    "redis": {"parallel": 64, "handoff": 10, "waiters": 100, "held": 10_000},
    "cluster": {"parallel": 64, "handoff": 10, "waiters": 30, "held": 5_000},
    "postgres": {"parallel": 64, "handoff": 8, "waiters": 30, "held": 1_000},
    "zookeeper": {"parallel": 64, "handoff": 10, "waiters": 30, "held": 1_000},
    "kubernetes": {"parallel": 6, "handoff": 5, "waiters": 5, "held": 100},
}
# The processes that share the usual number of held locks.
HOLDERS = 5


def output(*command: object) -> str:
    return subprocess.check_output([str(word) for word in command], text=True)


def total(pattern: str, text: str) -> int:
    return sum(map(int, re.findall(pattern, text)))


def resident(pids: list[int]) -> int:
    return sum(total(r"\nPss: +(\d+)", proc(pid, "smaps_rollup")) for pid in family(pids)) * 1024


def connections(pids: list[int]) -> int:
    tcp = {f"socket:[{line.split()[9]}]" for line in Path("/proc/net/tcp").read_text().splitlines()}
    return len(tcp & {file.resolve().name for pid in pids for file in Path(f"/proc/{pid}/fd").glob("*")})


def serve(stack: ExitStack, store: str) -> tuple[str, Callable[[], int]]:
    """Starts servers. Returns their URL, and a function that measures their bytes."""
    if store == "redis":
        server = redis.Server(stack)
        return server.url, lambda: total(r"used_memory:(\d+)", server.ask("INFO", "memory"))
    if store == "cluster":
        cluster = redis.start_cluster(stack)
        call = ["--cluster", "call", cluster.primary.address]
        # Redis's default, so that load causes no failover.
        output("redis-cli", *call, "CONFIG", "SET", "cluster-node-timeout", 15_000)
        return cluster.url, lambda: total(r"used_memory:(\d+)", output("redis-cli", "--cluster-only-masters", *call, "INFO"))
    if store == "postgres":
        url = postgres.start(stack)
        return url, lambda: int(output(postgres.program("psql"), "-XAtc", "SELECT pg_database_size('postgres')", url))
    if store == "zookeeper":
        ensemble = zookeeper.Ensemble(stack, 3, forced_sync=True)
        live_heap = ["jcmd", ensemble.processes[0].pid, "GC.class_histogram"]
        return f"zookeeper://{ensemble.hosts}/locks", lambda: total(r"Total +\d+ +(\d+)", output(*live_heap))
    url = kubernetes.Cluster(stack).url
    pids = children(os.getpid())
    return url, lambda: resident(pids)


def row(*cells: str | float) -> None:
    texts = [cell if isinstance(cell, str) else f"{cell:,.0f}" if cell >= 100 else f"{cell:.3g}" for cell in cells]
    print(f"| {' | '.join(texts)} |", flush=True)


def head(*titles: str) -> None:
    row(*titles)
    row(*["---"] * len(titles))


class Stage:
    """The servers of one store, and the `dlock run` processes that use them."""

    COSTS = ("server, % of a core", "clients, %", "server, MB", "clients, MB", "connections", "failed clients")

    def __init__(self, stack: ExitStack, dlock: str, store: str) -> None:
        self.dlock, self.store, self.sizes = dlock, store, SIZES[store]
        self.folder = temporary_folder(stack)
        self.url, self.server_bytes = serve(stack, store)
        self.servers = children(os.getpid())
        self.clients: list[subprocess.Popen[bytes]] = []
        stack.callback(self.kill_clients)
        output(dlock, "run", "--store", self.url, "first", "true")

    def kill_clients(self) -> None:
        for pid in family(client.pid for client in self.clients if client.poll() is None):
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        for client in self.clients:
            client.wait()

    def start(self, commands: list[list[str]], sign: str) -> None:
        """Starts clients, and waits until each has printed the sign."""
        log = self.folder / "clients"
        log.unlink(missing_ok=True)
        with log.open("a") as file:
            for words in commands:
                self.clients.append(subprocess.Popen([self.dlock, "run", "--store", self.url, *words], stdout=file, stderr=file))
        new = self.clients[-len(commands) :]

        def are_ready() -> bool:
            if any(client.poll() is not None for client in new):
                sys.exit(f"a client has failed: {log.read_text()[-1000:]}")
            return log.read_text().count(sign) >= len(new)

        wait_until("clients", are_ready)

    def hold(self, names: list[str]) -> None:
        options = [f"--also={name}" for name in names[1:]]
        self.start([[*options, names[0], "sh", "-c", "echo HOLDING; exec sleep 3600"]], "HOLDING")

    def costs(self, seconds: float) -> list[float]:
        """The values of COSTS, while the clients only hold or wait."""
        pids = [client.pid for client in self.clients]
        before = [(group, time.monotonic(), cpu(group)) for group in (self.servers, pids)]
        time.sleep(seconds)
        loads = [100 / (time.monotonic() - start) * (cpu(group) - used) for group, start, used in before]
        failed = sum(client.poll() is not None for client in self.clients)
        return [*loads, self.server_bytes() / 1e6, resident(pids) / 1e6, connections(pids), failed]

    def bench(self, scenario: str, clients: int, duration: str) -> tuple[dict[str, float], float]:
        before = cpu(self.servers)
        options = ["--store", self.url, "--scenario", scenario, "--clients", clients, "--duration", duration]
        result = json.loads(output(self.dlock, "bench", "--json", *options))
        time.sleep(0.5)  # A PostgreSQL backend that ends during the count would be missed.
        return result, cpu(self.servers) - before

    def rates(self) -> None:
        head("scenario", "tasks or clients", "a second", "server, µs each", "client, µs each")
        for scenario in ("parallel", "handoff"):
            self.bench(scenario, self.sizes[scenario], "20s" if self.store == "zookeeper" else "1s")  # A JVM warms up slowly.
            for clients in (self.sizes[scenario], 10 * self.sizes[scenario]):
                # The difference of two runs leaves out the cost of connecting.
                (short, setup), (long, used) = (self.bench(scenario, clients, duration) for duration in ("1ms", "5s"))
                server = (used - setup) / max(1, long["operations"] - short["operations"])
                row(scenario, clients, long["ops_per_second"], server * 1e6, long["client_cpu_seconds"] / long["operations"] * 1e6)

    def waiters(self) -> None:
        head("waiting processes", *self.COSTS, "all served, s", "server, µs each", "failed jobs")
        row(0, *self.costs(5), "", "", "")
        usual = self.sizes["waiters"]
        for count in (usual, 10 * usual):
            self.hold(["queue"])
            for _ in range(count // usual):
                self.start([["queue", "true"]] * usual, "held by")
            costs, before, start = self.costs(15), cpu(self.servers), time.monotonic()
            self.clients[0].terminate()
            failed = sum([client.wait(120) != 0 for client in self.clients][1:])
            row(count, *costs, time.monotonic() - start, (cpu(self.servers) - before) / count * 1e6, failed)
            self.clients.clear()

    def held(self) -> None:
        head("held locks", *self.COSTS)
        row(0, *self.costs(5))
        each = self.sizes["held"] // HOLDERS
        for holders in (HOLDERS, 10 * HOLDERS):
            for client in range(len(self.clients), holders):
                self.hold([f"orders/{client * each + number:07}" for number in range(each)])
            time.sleep(2)
            # Two renewal periods of the default lease, less the mean jitter.
            row(holders * each, *self.costs(19))


def million(stack: ExitStack) -> None:
    """Sends the client's scripts from here, without tracking: so many real holders need several machines."""
    stage = scale.Stage(stack)
    line, count = stage.line, 0
    head("held locks", "server, MB", "acquire, µs", "renewal, µs")
    for goal in (100_000, 1_000_000):
        before = stage.server.cpu_seconds()
        for first in range(count, goal, 1_000):
            line.send([line.acquire(f"orders/{owner:07}", owner) for owner in range(first, first + 1_000)])
        filled, sample = stage.server.cpu_seconds(), range(0, goal, goal // 50_000)
        for first in range(0, len(sample), 100):
            owners = sample[first : first + 100]
            keys = [key for owner in owners for key in line.keys(f"orders/{owner:07}")]
            leases = [word for owner in owners for word in (f"{owner:032x}", 600_000)]
            if line.send([["EVALSHA", line.scripts["renew"], len(keys), *keys, *leases]]) != [[1] * len(owners)]:
                sys.exit("a lock was lost")
        renewal = (stage.server.cpu_seconds() - filled) / len(sample)
        row(goal, stage.memory() / 1e6, (filled - before) / (goal - count) * 1e6, renewal * 1e6)
        count = goal


def main(dlock: str, wanted: list[str]) -> None:
    runs = [[store, part] for store in SIZES for part in ("rates", "waiters", "held")] + [["redis", "million"]]
    runs = [run for run in runs if run[: len(wanted)] == wanted]
    if not runs:
        sys.exit(__doc__)
    for store, part in runs:
        print(f"\n**{store}: {part}**\n")
        with ExitStack() as stack:
            if part == "million":
                million(stack)
            else:
                getattr(Stage(stack, dlock, store), part)()


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2:])
