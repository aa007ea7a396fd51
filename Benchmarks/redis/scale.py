# SPDX-License-Identifier: Apache-2.0
"""Measures whether a lock costs the server more when there are many: of names, of waiters, of clients.

Sends the scripts of `RedisStore` on one connection, a hundred at a time, and asks the server for its processor time. Two servers,
one with few and one with many, do the same work in turn; each factor is the median of such pairs. Prints Markdown tables.

    scale.py [ROUNDS]
"""

import contextlib
import socket
import statistics
import sys
import threading

from Benchmarks.redis.run import LUA, Server, expanded

HELD, WAITERS, CLIENTS = 100_000, 10_000, 2_000
STEPS = 1_000
PAIRS_PER_ROUND = 7
BATCH = 100


def client(number: int) -> str:
    return f"{number:032x}"


class Line:
    """A connection that sends many commands, and expects no error."""

    def __init__(self, server: Server) -> None:
        self.connection = server.connect()
        self.stream = self.connection.makefile("rb")
        names = ("acquire", "free", "release", "renew", "heartbeat")
        texts = [expanded(LUA / f"{name}.lua") for name in names]
        self.scripts = dict(zip(names, self.send([["SCRIPT", "LOAD", text] for text in texts]), strict=True))

    def reply(self) -> object:
        line = self.stream.readline()
        kind, rest = line[:1], line[1:-2]
        if kind == b"-":
            sys.exit(f"scale.py: {rest.decode()}")
        if kind == b"*":
            return [self.reply() for _ in range(int(rest))]
        if kind == b"$":
            return self.stream.read(int(rest) + 2)[:-2].decode() if int(rest) >= 0 else None
        return int(rest) if kind == b":" else rest.decode()

    def send(self, commands: list[list]) -> list:
        replies = []
        for first in range(0, len(commands), BATCH):
            batch = commands[first : first + BATCH]
            text = []
            for words in batch:
                text.append(f"*{len(words)}\r\n")
                text += [f"${len(str(word).encode())}\r\n{word}\r\n" for word in words]
            self.connection.sendall("".join(text).encode())
            replies += [self.reply() for _ in batch]
        return replies

    # MARK: Commands

    @staticmethod
    def keys(name: str) -> list[str]:
        return [name, *(f"{{{name}}}:dlock:{part}" for part in ("fence", "queue", "clients"))]

    @staticmethod
    def claim(owner: int) -> list:
        holder = f"1700000000000000 {client(owner % CLIENTS)} 12345 hostname -"
        return [f"{owner:032x}", "x", 600_000, 0, "1234567890abcdef", holder]

    def acquire(self, name: str, owner: int) -> list:
        return ["EVALSHA", self.scripts["acquire"], 4, *self.keys(name), *self.claim(owner), 1]

    def free(self, name: str, owner: int) -> list:
        return ["EVALSHA", self.scripts["free"], 1, name, f"{owner:032x} dlock"]

    def release(self, name: str, owner: int) -> list:
        return ["EVALSHA", self.scripts["release"], 4, *self.keys(name), f"{owner:032x}"]

    def renew(self, name: str, owner: int) -> list:
        return ["EVALSHA", self.scripts["renew"], 4, *self.keys(name), f"{owner:032x}", 600_000]

    def heartbeat(self, name: str, owner: int) -> list:
        return ["EVALSHA", self.scripts["heartbeat"], 4, *self.keys(name), *self.claim(owner)]


class Listeners:
    """The connections of many clients that wait for messages; the messages are read and forgotten."""

    def __init__(self, server: Server, count: int) -> None:
        self.connections = [server.connect() for _ in range(count)]
        for connection in self.connections:
            connection.settimeout(None)
        for number in range(CLIENTS):
            words = f"SUBSCRIBE dlock:{client(number)}\r\n"
            self.connections[number % count].sendall(words.encode())
        self.threads = [threading.Thread(target=self.read, args=[connection], daemon=True) for connection in self.connections[:1]]
        for thread in self.threads:
            thread.start()

    @staticmethod
    def read(connection: socket.socket) -> None:
        while connection.recv(65_536):
            pass

    def close(self) -> None:
        for connection in self.connections:
            connection.shutdown(socket.SHUT_RDWR)
            connection.close()


class Stage:
    """A server with so many held names, waiters for one name, and clients."""

    def __init__(self, stack: contextlib.ExitStack, held: int = 0, waiters: int = 10, clients: int = 1) -> None:
        self.server = Server(stack)
        self.line, self.waiters, self.next_owner = Line(self.server), waiters, 1
        stack.callback(Listeners(self.server, clients).close)
        self.held = self.owners(max(held, STEPS))
        self.bytes_of_lock = self.growth([self.line.acquire(f"held:{owner}", owner) for owner in self.held])
        self.bytes_of_waiter = 0.0

    def owners(self, count: int) -> range:
        self.next_owner += count
        return range(self.next_owner - count, self.next_owner)

    def growth(self, commands: list[list]) -> float:
        """By how many bytes each command makes the server grow."""
        before = self.memory()
        self.line.send(commands)
        return (self.memory() - before) / len(commands)

    def memory(self) -> int:
        return int(self.server.command("INFO", "memory").split("used_memory:")[1].split()[0])

    def prepare(self) -> dict[str, list[list]]:
        """Fills the queue anew, since its waiters send no heartbeats. Returns the commands for STEPS of each operation."""
        line, queued = self.line, self.owners(self.waiters + 1 + STEPS)
        self.server.command("DEL", *line.keys("queue"))
        self.bytes_of_waiter = self.growth([line.acquire("queue", owner) for owner in queued[: self.waiters + 1]])
        names = [(f"cycle:{owner % 200}", owner) for owner in self.owners(STEPS)]
        # Each holder releases the lock, and queues again behind all others.
        turns = list(zip(queued, queued[self.waiters + 1 :]))
        return {
            "cycle": [command for name, owner in names for command in (line.acquire(name, owner), line.free(name, owner))],
            "heartbeat": [line.heartbeat("queue", queued[1 + step % self.waiters]) for step in range(STEPS)],
            "hand-over": [command for old, new in turns for command in (line.release("queue", old), line.acquire("queue", new))],
            "renewal": [line.renew(f"held:{owner}", owner) for owner in self.held[:: len(self.held) // STEPS]],
        }

    def time(self, commands: list[list]) -> float:
        """The server's processor time for each step, in µs."""
        before = self.server.cpu_seconds()
        self.line.send(commands)
        return (self.server.cpu_seconds() - before) / STEPS * 1e6


def compare(few: Stage, many: Stage, pairs: int) -> dict[str, list[tuple[float, float]]]:
    """The times of each operation on both servers, one right after the other."""
    times: dict[str, list[tuple[float, float]]] = {}
    for number in range(pairs):
        work = {stage: stage.prepare() for stage in (few, many)}
        for operation in work[few]:
            pair = {stage: stage.time(work[stage][operation]) for stage in ((few, many) if number % 2 else (many, few))}
            times.setdefault(operation, []).append((pair[few], pair[many]))
    return times


def main() -> None:
    pairs = PAIRS_PER_ROUND * (int(sys.argv[1]) if len(sys.argv) > 1 else 3)
    with contextlib.ExitStack() as stack:
        few, held, awaited = Stage(stack), Stage(stack, held=HELD), Stage(stack, waiters=WAITERS)
        stages = {
            f"{HELD:,} held names": held,
            f"{WAITERS:,} waiters for one name": awaited,
            f"{CLIENTS:,} clients": Stage(stack, clients=CLIENTS),
        }
        columns = [compare(few, many, pairs) for many in stages.values()]
    print(f"| the server's time for | few, µs | {' | '.join(f'factor with {name}' for name in stages)} |\n{'|---' * 5}|")
    for operation in columns[0]:
        base = statistics.median(time for column in columns for time, _ in column[operation])
        factors = [statistics.median(many / time for time, many in column[operation]) for column in columns]
        print(f"| {operation} | {base:.1f} | {' | '.join(f'{factor:.2f}' for factor in factors)} |")
    print(f"\nbytes of a held lock: {held.bytes_of_lock:,.0f}\nbytes of a waiter: {awaited.bytes_of_waiter:,.0f}")


if __name__ == "__main__":
    main()
