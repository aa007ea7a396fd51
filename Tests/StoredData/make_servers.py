"""Writes down what a `dlock` stores on Redis, ZooKeeper, PostgreSQL and Kubernetes.

    .venv/bin/python Tests/StoredData/make_servers.py DLOCK FOLDER [redis] [zookeeper] [postgres] [kubernetes]

It starts those servers (default: all), has DLOCK hold, await, share and remember locks, and writes all keys, nodes, rows and
Leases into FOLDER.
"""

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import redis
from kazoo.client import KazooClient
from scene import TTL, Client, write

sys.path.append(str(Path(__file__).resolve().parents[2]))

from Benchmarks.servers import kubernetes, postgres, zookeeper
from Benchmarks.servers.processes import TIMEOUT_SECONDS
from Benchmarks.servers.redis import Server as RedisServer
from Benchmarks.servers.redis import start_cluster

# What each recipe has beside exclusive locks.
RECIPES = {
    "curator": ["--shared", "--permits=2"],
    "curator-rw": ["--shared", "--permits=2"],
    "curator-latch": [],
    "kazoo": ["--shared"],
    "kazoo-semaphore": ["--permits=2"],
    "both": ["--shared"],
}


def hold_leases(client: Client, folder: Path) -> None:
    """The scene of a store whose leases expire. Writes down those that no process keeps."""
    client.remember()
    client.deploy("--ttl", TTL)
    client.replace()
    client.share("--ttl", TTL)
    client.hold("--ttl", TTL)
    client.overtake("hotfix", "--ttl", TTL)
    client.claim("backup", "--ttl", TTL, "--label", "pg_dump")
    client.claim("backup", "--ttl", TTL, "--label", "first in line")
    client.claim("backup", "--ttl", TTL, "--shared")
    client.claim("alone", "--ttl", TTL)
    client.claim("orders/{42}", "--ttl", TTL)
    for mode, name in [("--shared", "catalog"), ("--permits=2", "uploads")]:
        for _ in range(2):
            client.claim(name, "--ttl", TTL, mode)
    client.claim("catalog", "--ttl", TTL)
    client.claim("uploads", "--ttl", TTL, "--permits=2")
    client.run("run", "--ttl", TTL, "--hold-at-least", TTL, "cooldown", "--", "true")
    client.claim("fpga", "--ttl", TTL, "--one-of", "a", "--yield-signal", "USR1")
    modes = {"deploy": [], "deploy/read": ["--shared"], "deploy/permit": ["--permits=2"]}
    leases = [client.run("acquire", "--ttl", TTL, *mode, name) for name, mode in modes.items()]
    write(folder / "leases", "What 'dlock acquire' has printed", [[lease] for lease in leases])
    reservation = client.run("acquire", "--ttl", TTL, "--one-of", "a,b,c", "--count", "2", "boards")
    write(folder / "reservation", "What 'dlock acquire --one-of' has printed", [reservation.split()])
    client.report(folder)


def key_commands(client: redis.Redis, key: str) -> Iterator[list[str]]:
    """What makes a key again."""

    def ask(*words: str) -> list[str]:
        answer = client.execute_command(*words)
        return [str(part) for part in answer] if isinstance(answer, list) else [str(answer)]

    [life], [kind] = ask("PTTL", key), ask("TYPE", key)
    if kind == "string":
        yield ["SET", key, *ask("GET", key), *([] if life == "-1" else ["PX", life])]
        return
    if kind == "zset":
        for member in ask("ZRANGE", key, "0", "-1"):
            yield ["ZADD", key, str(int(float(*ask("ZSCORE", key, member)))), member]
    else:
        for field in sorted(ask("HKEYS", key)):
            yield ["HSET", key, field, *ask("HGET", key, field)]
    yield ["PEXPIRE", key, life]


def write_keys(server: RedisServer, path: Path, pattern: str = "*") -> None:
    with redis.Redis("127.0.0.1", server.port, decode_responses=True) as connection:
        seconds, microseconds = connection.execute_command("TIME")
        keys = sorted(connection.execute_command("KEYS", pattern))
        commands = [command for key in keys for command in key_commands(connection, key)]
    title = "The time of the server in microseconds since 1970, and the commands that make its keys"
    write(path, title, [["TIME", f"{seconds}{int(microseconds):06}"], *commands])


def make_redis(dlock: str, folder: Path) -> None:
    with ExitStack() as stack:
        server = RedisServer(stack, "appendonly yes")
        # The mark must be one that dlock has written.
        server.ask("DEL", *server.ask("KEYS", "*").split())
        client = Client(dlock, server.url)
        hold_leases(client, folder)
        write_keys(server, folder / "keys")
        client.end()
    with ExitStack() as stack:
        cluster = start_cluster(stack, primaries=1)
        Client(dlock, cluster.url).run("run", "job", "--", "true")
        write_keys(cluster.primary, folder / "cluster-marks", "*dlock-server*")


def hold_on_zookeeper(client: Client, modes: list[str]) -> None:
    client.claim("backup", "--label", "pg_dump")
    client.claim("backup", "--label", "first in line")
    for mode in modes:
        name = "catalog" if mode == "--shared" else "uploads"
        for _ in range(2):
            client.claim(name, mode)
        client.claim(name, *([] if mode == "--shared" else [mode]))


def nodes(client: KazooClient, path: str) -> Iterator[tuple[int, str, str, str]]:
    """The nodes below a path: the transaction that made it, what ends it, its path, its data."""
    for name in client.get_children(path):
        node = f"{path.rstrip('/')}/{name}"
        if node == "/zookeeper":
            continue
        data, stat = client.get(node)
        yield stat.czxid, "ephemeral" if stat.ephemeralOwner else "persistent", node, data.decode()
        yield from nodes(client, node)


def make_zookeeper(dlock: str, folder: Path) -> None:
    with ExitStack() as stack:
        hosts = zookeeper.Ensemble(stack, 1, forced_sync=True).hosts
        connection = KazooClient(hosts)
        connection.start(timeout=TIMEOUT_SECONDS)
        client = Client(dlock, f"zookeeper://{hosts}/default")
        clients = [client]
        client.remember()
        client.deploy()
        client.replace()
        client.share()
        client.hold()
        client.report(folder)
        for recipe, modes in RECIPES.items():
            client = Client(dlock, f"zookeeper://{hosts}/{recipe}?recipe={recipe}")
            clients.append(client)
            client.remember()
            hold_on_zookeeper(client, modes)
        found = sorted(nodes(connection, "/"))
        for client in clients:
            client.end()
        connection.stop()
        connection.close()
    title = "The nodes: the transaction that made each, its kind, its path, its data"
    write(folder / "nodes", title, [[str(transaction), *rest] for transaction, *rest in found])


def make_postgres(dlock: str, folder: Path) -> None:
    with ExitStack() as stack:
        url = postgres.start(stack)
        client = Client(dlock, url)
        hold_leases(client, folder)
        dump = subprocess.check_output([postgres.program("pg_dump"), "--data-only", "--column-inserts", url], text=True)
        client.end()
    (folder / "schema.sql").write_bytes(subprocess.check_output([dlock, "schema"]))
    (folder / "rows.sql").write_text("".join(f"{line}\n" for line in dump.splitlines() if line.startswith("INSERT ")))


def make_kubernetes(dlock: str, folder: Path) -> None:
    with ExitStack() as stack:
        api = kubernetes.Cluster(stack)
        client = Client(dlock, api.url)
        hold_leases(client, folder)
        leases = json.loads(api.get("/apis/coordination.k8s.io/v1/namespaces/default/leases"))["items"]
        client.end()
    for lease in leases:
        # The server adds the others.
        lease["metadata"] = {key: lease["metadata"][key] for key in ["name", "labels", "annotations"]}
    (folder / "objects.json").write_text(json.dumps(leases, indent=2) + "\n")


def main() -> None:
    dlock, folder, *stores = sys.argv[1:]
    makers = {"redis": make_redis, "zookeeper": make_zookeeper, "postgres": make_postgres, "kubernetes": make_kubernetes}
    for store in stores or makers:
        makers[store](dlock, Path(folder) / store)


main()
