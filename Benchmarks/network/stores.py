# SPDX-License-Identifier: Apache-2.0
"""The stores whose round trips are counted, each with the other clients that lock there."""

import os
import secrets
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from typing import NamedTuple

from Benchmarks.servers import kubernetes, postgres, redis, zookeeper
from Benchmarks.servers.certificates import Certificates

PASSWORD = secrets.token_hex()
# No variable of the caller can change what a client does.
ENVIRONMENT = {"PATH": os.environ["PATH"], "PGPASSWORD": PASSWORD}


class Peer(NamedTuple):
    name: str
    address: Callable[[int], str]
    """For the port of the server or of a proxy."""

    @property
    def polls(self) -> bool:
        return self.name == "redis-py"

    def command(self, port: int, *scripts: str) -> list[str]:
        """Acquires and releases one lock around each shell script."""
        if self.name != "psql":
            return [".venv/bin/python", "-B", "-m", "Benchmarks.network.peer", self.name, self.address(port), self.name, *scripts]
        command = [postgres.program("psql"), "--no-psqlrc", "--output=/dev/null", "--set=ON_ERROR_STOP=1", self.address(port)]
        for script in scripts:
            command += ["-c", "SELECT pg_advisory_lock(1)", "-c", rf"\! {script}", "-c", "SELECT pg_advisory_unlock(1)"]
        return command


class Store(NamedTuple):
    title: str
    port: int
    url: Callable[[int], str]
    """For the port of the server or of a proxy."""
    peers: Sequence[Peer] = ()


def start_redis(stack: ExitStack) -> Store:
    url = "redis://127.0.0.1:{}".format
    return Store("Redis", redis.Server(stack).port, url, [Peer("redis-py", url), Peer("python-redis-lock", url)])


def start_redis_with_tls(stack: ExitStack) -> Store:
    certificates = Certificates(stack)
    server_port = redis.start_with_tls(stack, certificates)
    peer = Peer("redis-py", lambda port: f"rediss://127.0.0.1:{port}?ssl_ca_certs={certificates.ca}")
    return Store("Redis, TLS", server_port, lambda port: f"rediss://127.0.0.1:{port}?ca={certificates.ca}", [peer])


def start_postgres(stack: ExitStack) -> Store:
    certificates = Certificates(stack)

    def url(port: int) -> str:
        return f"postgres://bench@127.0.0.1:{port}/postgres?sslmode=verify-full&sslrootcert={certificates.ca}"

    return Store("PostgreSQL, TLS", postgres.start_with_tls(stack, certificates, PASSWORD), url, [Peer("psql", url)])


def start_zookeeper(stack: ExitStack) -> Store:
    ensemble = zookeeper.Ensemble(stack, 1, forced_sync=False)
    return Store("ZooKeeper", ensemble.one, "zookeeper://127.0.0.1:{}/locks".format, [Peer("kazoo", "127.0.0.1:{}".format)])


def start_kubernetes(stack: ExitStack) -> Store:
    cluster = kubernetes.Cluster(stack)
    return Store("Kubernetes", cluster.port, cluster.url_through)


STORES = {
    "redis": start_redis,
    "redis-tls": start_redis_with_tls,
    "postgres": start_postgres,
    "zookeeper": start_zookeeper,
    "kubernetes": start_kubernetes,
}
