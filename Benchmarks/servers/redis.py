# SPDX-License-Identifier: Apache-2.0
"""The system's redis-server without persistence: alone, with sentinels, or as a cluster."""

import re
import subprocess
from contextlib import ExitStack

from .certificates import Certificates
from .processes import Process, free_port, temporary_folder, wait_until

DOWN_AFTER_MS = 1000
SLOTS = 16384
MARK = "{dlock-server}:dlock:note"
# A local server without a mark for a prefix or a cluster's node grants locks from this uptime on, which is rounded.
GRANTING_UPTIME = 5


class Server:
    """One server or sentinel. `lines` are added to its configuration."""

    def __init__(self, stack: ExitStack, *lines: str, is_sentinel: bool = False) -> None:
        self.port = free_port()
        self.address = f"127.0.0.1:{self.port}"
        self.url = f"redis://{self.address}"
        folder = temporary_folder(stack)
        file = folder / "redis.conf"
        common = [f"port {self.port}", "bind 127.0.0.1", 'save ""', "repl-diskless-sync-delay 0"]
        file.write_text("\n".join([*common, *lines, ""]))
        mode = ["--sentinel"] if is_sentinel else []
        self.process = Process(stack, ["redis-server", str(file), *mode], folder)
        self.process.wait_until_ready("Redis", lambda: self.ask("PING") == "PONG")
        if self.info("redis_mode") == "standalone" and self.info("role") == "master":
            self.end_pause()

    def ask(self, *words: object) -> str:
        """The reply or error, on a new connection. Empty if the server is down."""
        command = ["redis-cli", "-p", str(self.port), *map(str, words)]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30, check=False)
        return done.stdout.strip()

    def info(self, field: str) -> str:
        """Empty if the server does not show the field."""
        return "".join(re.findall(rf"^{field}:(\S*)", self.ask("INFO"), re.MULTILINE))

    def end_pause(self) -> None:
        """Writes the mark of a server that has lost no locks since 1970, so that clients with the plain URL need not wait."""
        self.ask("SET", MARK, f"0 restart {self.info('run_id')} {self.info('master_replid2')} 0 0")

    def empty(self) -> None:
        self.ask("FLUSHALL")
        self.end_pause()

    def takes_writes(self, key: str) -> bool:
        return self.ask("SET", f"{{{key}}}:probe", "1", "PX", "1000") == "OK"


def start_with_tls(stack: ExitStack, certificates: Certificates) -> int:
    """Returns the port on which a new server speaks TLS."""
    port = free_port()
    files = [f"tls-cert-file {certificates.certificate}", f"tls-key-file {certificates.key}"]
    Server(stack, f"tls-port {port}", "tls-auth-clients no", *files)
    return port


class Topology:
    """Servers of which `primary` has the lock `job`, and `replica` would take it over."""

    def __init__(self, url: str, primary: Server, replica: Server, sentinels: list[Server]) -> None:
        self.url = url
        self.primary = primary
        self.replica = replica
        self.sentinels = sentinels
        wait_until("writes", lambda: primary.takes_writes("job"))
        wait_until("replica", lambda: "master_link_status:up" in replica.ask("INFO", "replication"))
        # The replica has started after all primaries.
        wait_until("end of the pause", lambda: int(replica.info("uptime_in_seconds")) >= GRANTING_UPTIME)

    def names_replica(self) -> bool:
        """Whether most of the sentinels name the replica as the primary; also if there are none."""
        ports = [one.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main").split()[-1] for one in self.sentinels]
        return not ports or 2 * ports.count(str(self.replica.port)) > len(ports)


def start_sentinels(stack: ExitStack) -> Topology:
    """A primary, its replica, and three sentinels."""
    primary = Server(stack)
    replica = Server(stack, f"replicaof 127.0.0.1 {primary.port}")
    wait_until("replica", lambda: "state=online" in primary.ask("INFO", "replication"))
    lines = [f"sentinel monitor main 127.0.0.1 {primary.port} 2", f"sentinel down-after-milliseconds main {DOWN_AFTER_MS}"]
    sentinels = [Server(stack, *lines, "sentinel failover-timeout main 5000", is_sentinel=True) for _ in range(3)]
    wait_until("sentinels", lambda: all("slaves=1,sentinels=3" in one.ask("INFO", "sentinel") for one in sentinels))
    return Topology(f"redis+sentinel://{','.join(one.address for one in sentinels)}/main", primary, replica, sentinels)


def start_cluster(stack: ExitStack, primaries: int = 3) -> Topology:
    """A cluster in which each primary has a replica."""
    buses = [free_port() for _ in range(2 * primaries)]
    nodes = [Server(stack, "cluster-enabled yes", f"cluster-port {bus}", f"cluster-node-timeout {DOWN_AFTER_MS}") for bus in buses]
    for index, node in enumerate(nodes):
        node.ask("CLUSTER", "SET-CONFIG-EPOCH", index + 1)
        if index < primaries:
            node.ask("CLUSTER", "ADDSLOTSRANGE", index * SLOTS // primaries, (index + 1) * SLOTS // primaries - 1)
        for other, bus in zip(nodes[:index], buses):
            node.ask("CLUSTER", "MEET", "127.0.0.1", other.port, bus)
    pairs = list(zip(nodes, nodes[primaries:]))
    wait_until("replicas", lambda: all(two.ask("CLUSTER", "REPLICATE", one.ask("CLUSTER", "MYID")) == "OK" for one, two in pairs))
    wait_until("cluster", lambda: all(node.ask("CLUSTER", "NODES").count("slave") == primaries for node in nodes))
    wait_until("cluster", lambda: all("cluster_state:ok" in node.ask("CLUSTER", "INFO") for node in nodes))
    primary, replica = pairs[int(nodes[0].ask("CLUSTER", "KEYSLOT", "job")) * primaries // SLOTS]
    return Topology(f"redis+cluster://{nodes[0].address}", primary, replica, [])
