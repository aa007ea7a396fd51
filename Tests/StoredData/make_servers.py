"""Writes down what a `dlock` stores on Redis, ZooKeeper and PostgreSQL.

    .venv/bin/python Tests/StoredData/make_servers.py DLOCK FOLDER [redis] [zookeeper] [postgres]

It starts those servers (default: all), has DLOCK hold, await, share and remember locks, and writes all keys, nodes and rows into FOLDER.
"""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

import redis
from kazoo.client import KazooClient

PATIENCE = 60
# Longer than it takes to write everything down.
TTL = "10m"
# What each recipe has beside exclusive locks.
RECIPES = {
    "curator": ["--shared", "--permits=2"],
    "curator-rw": ["--shared", "--permits=2"],
    "curator-latch": [],
    "kazoo": ["--shared"],
    "kazoo-semaphore": ["--permits=2"],
    "both": ["--shared"],
}


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    end = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"timed out waiting for {what}")
        time.sleep(0.05)


class Client:
    """Runs `dlock` on one store."""

    def __init__(self, dlock: str, store: str) -> None:
        self.dlock = dlock
        self.store = store
        self.processes: list[subprocess.Popen[bytes]] = []

    def run(self, command: str, *words: str) -> str:
        line = [self.dlock, command, "--store", self.store, *words]
        return subprocess.run(line, check=True, capture_output=True, text=True).stdout.strip()

    def claims(self, name: str) -> int:
        status = json.loads(self.run("status", "--json", name))
        return len(status["holders"]) + len(status["waiters"])

    def claim(self, name: str, *options: str) -> None:
        """Adds one more holder or waiter, which stays."""
        before = self.claims(name)
        line = [self.dlock, "run", "--quiet", "--store", self.store, *options, name, "--", "sleep", "600"]
        self.processes.append(subprocess.Popen(line, stdin=subprocess.DEVNULL))
        wait_until(f"a claim of {name}", lambda: self.claims(name) > before)

    def remember(self) -> None:
        """Work that has had its run, and a name that is not used any more."""
        self.run("run", "--once-per", "1d", "--label", "report", "nightly", "--", "true")
        self.run("run", "--slot", "2026-11", "invoices", "--", "true")
        self.run("run", "idle", "--", "true")

    def end(self) -> None:
        for process in self.processes:
            process.send_signal(signal.SIGTERM)
        for process in self.processes:
            process.wait()


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


def listens(port: int) -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


@contextmanager
def server(words: list[str], folder: str, stop: signal.Signals = signal.SIGKILL) -> Iterator[None]:
    with (Path(folder) / "log").open("wb") as log:
        process = subprocess.Popen(words, stdout=log, stderr=log)
    try:
        yield
    finally:
        process.send_signal(stop)
        process.wait()


def word(text: str) -> str:
    """A word of a line: as a JSON string, if it is more than letters, digits and the like."""
    return text if text and all("!" <= sign <= "~" and sign not in '"#' for sign in text) else json.dumps(text)


def write(path: Path, title: str, lines: Iterable[Iterable[str]]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join([f"# {title}\n", *(" ".join(map(word, line)) + "\n" for line in lines)]))


def hold_leases(client: Client) -> list[str]:
    """Returns the leases that no process keeps."""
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
    client.remember()
    modes = {"deploy": [], "deploy/read": ["--shared"], "deploy/permit": ["--permits=2"]}
    return [client.run("acquire", "--ttl", TTL, *mode, name) for name, mode in modes.items()]


def key_commands(client: redis.Redis, key: str) -> Iterator[list[str]]:
    """What makes a key again."""

    def ask(*words: str) -> list[str]:
        answer = client.execute_command(*words)
        return [str(part) for part in answer] if isinstance(answer, list) else [str(answer)]

    [life], [kind] = ask("PTTL", key), ask("TYPE", key)
    if kind == "string":
        yield ["SET", key, *ask("GET", key), "PX", life]
        return
    if kind == "zset":
        for member in ask("ZRANGE", key, "0", "-1"):
            yield ["ZADD", key, str(int(float(*ask("ZSCORE", key, member)))), member]
    else:
        for field in sorted(ask("HKEYS", key)):
            yield ["HSET", key, field, *ask("HGET", key, field)]
    yield ["PEXPIRE", key, life]


def make_redis(dlock: str, folder: Path) -> None:
    port = free_port()
    with tempfile.TemporaryDirectory() as data:
        words = ["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--dir", data, "--save", ""]
        with server(words, data), redis.Redis(port=port, decode_responses=True) as connection:
            wait_until("Redis", lambda: listens(port))
            client = Client(dlock, f"redis://127.0.0.1:{port}")
            leases = hold_leases(client)
            seconds, microseconds = connection.execute_command("TIME")
            keys = sorted(connection.execute_command("KEYS", "*"))
            commands = [command for key in keys for command in key_commands(connection, key)]
            client.end()
    title = "The time of the server in microseconds since 1970, and the commands that make its keys"
    write(folder / "keys", title, [["TIME", f"{seconds}{int(microseconds):06}"], *commands])
    write(folder / "leases", "What 'dlock acquire' has printed", [[lease] for lease in leases])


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
    port = free_port()
    with tempfile.TemporaryDirectory() as data:
        settings = {
            "dataDir": data,
            "clientPort": port,
            "clientPortAddress": "127.0.0.1",
            "admin.enableServer": "false",
            "tickTime": 1000,
            "maxClientCnxns": 0,
        }
        configuration = Path(data) / "zoo.cfg"
        configuration.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        jars = ":".join(f"/usr/share/java/{name}.jar" for name in ["zookeeper", "slf4j-simple"])
        words = ["java", "-cp", jars, "org.apache.zookeeper.server.quorum.QuorumPeerMain", str(configuration)]
        with server(words, data):
            wait_until("ZooKeeper", lambda: listens(port))
            connection = KazooClient(f"127.0.0.1:{port}")
            connection.start(timeout=PATIENCE)
            clients = []
            for recipe, modes in RECIPES.items():
                client = Client(dlock, f"zookeeper://127.0.0.1:{port}/{recipe}?recipe={recipe}")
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


@contextmanager
def postgres(programs: Path) -> Iterator[str]:
    """Yields the URL of an empty database."""
    port = free_port()
    with tempfile.TemporaryDirectory() as folder:
        user = ["env", "--chdir=/"]
        if os.geteuid() == 0:
            os.chown(folder, 65534, 65534)
            user += ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        data = f"{folder}/data"
        subprocess.check_output([*user, programs / "initdb", "--username=app", "--auth=trust", "--encoding=UTF8", data])
        words = [*user, f"{programs}/postgres", "-D", data, "-h", "127.0.0.1", "-p", str(port), "-k", folder]
        with server(words, folder, signal.SIGQUIT):
            url = f"postgres://app@127.0.0.1:{port}/postgres"
            wait_until("PostgreSQL", lambda: subprocess.call([programs / "pg_isready", "--quiet", "-d", url]) == 0)
            yield url


def make_postgres(dlock: str, folder: Path) -> None:
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
    with postgres(programs) as url:
        client = Client(dlock, url)
        leases = hold_leases(client)
        for label in ["train", "tune", "first in line", "second in line"]:
            client.claim("gpu", "--ttl", TTL, "--one-of", "0,1", "--label", label)
        client.run("run", "--once-each", "month", "--zone", "Europe/Berlin", "monthly", "--", "true")
        listed = client.run("list", "--json")
        now = time.time_ns() // 1000
        dump = subprocess.check_output([programs / "pg_dump", "--data-only", "--column-inserts", url], text=True)
        client.end()
    write(folder / "time", "The time of the server in microseconds since 1970", [[str(now)]])
    write(folder / "leases", "What 'dlock acquire' has printed", [[lease] for lease in leases])
    (folder / "list.json").write_text(f"{listed}\n")
    (folder / "schema.sql").write_bytes(subprocess.check_output([dlock, "schema"]))
    (folder / "rows.sql").write_text("".join(f"{line}\n" for line in dump.splitlines() if line.startswith("INSERT ")))


def main() -> None:
    dlock, folder, *stores = sys.argv[1:]
    makers = {"redis": make_redis, "zookeeper": make_zookeeper, "postgres": make_postgres}
    for store in stores or makers:
        makers[store](dlock, Path(folder) / store)


main()
