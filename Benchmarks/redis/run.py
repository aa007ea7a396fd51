# SPDX-License-Identifier: Apache-2.0
"""Measures locks on one Redis server of its own: ours, those of other libraries, and what the server allows.

Prints one line of JSON per client, scenario and round, with the fields of `dlock bench --json` and what the server did
meanwhile. The clients of one scenario follow each other, so that they meet the same weather.

    run.py SECONDS ROUNDS LIMIT DLOCK
"""

import json
import os
import re
import socket
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from Benchmarks.servers import redis
from Benchmarks.servers.processes import temporary_folder

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
LUA = ROOT / "Sources/RedisLocks/Scripts/Lua"
HANDOFFS = (2, 10, 100)
DEPTHS = (8, 64, 256)
# Scenarios like "parallel", but all tasks have one name together; and how many tasks.
MODES = ("readers", "permits")
SHARERS = 100
# Other ways to use many names, which stand in the table of "parallel".
VARIANTS = {"scoped": ", withLock", "yielding": ", withLock, suspending", "fresh": ", new names"}
# What our client sends: keys and arguments of acquire.lua, and of free.lua (nobody waits) or release.lua.
KEYS = ["{key}", *("{{key}}:dlock:" + name for name in ("fence", "queue", "clients"))]
HOLDER = "1700000000000000 {client} 12345 hostname -"
ACQUIRE = [*KEYS, "{token}", "x", "30000", "0", "1234567890abcdef", HOLDER, "1"]
FREE = ["{key}", "{token} dlock"]
RELEASE = [*KEYS, "{token}"]
CHANNEL = "dlock:{client}"
# Commands of whoever sets up a client or a measurement.
OVERHEAD = {"config|resetstat", "info", "script|load", "ping", "hello", "client|setinfo", "client|setname", "command"}


def note(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


class Server(redis.Server):
    """A server with one lasting connection for its statistics, so that asking for them costs it little."""

    def __init__(self, stack: ExitStack) -> None:
        super().__init__(stack)
        self.connection = self.connect()
        self.stream = self.connection.makefile("rb")

    def connect(self) -> socket.socket:
        return socket.create_connection(("127.0.0.1", self.port), timeout=10)

    def command(self, *words: str) -> str:
        self.connection.sendall(" ".join(words).encode() + b"\r\n")
        line = self.stream.readline().decode()
        if line.startswith("-"):
            sys.exit(f"run.py: {line}")
        return self.stream.read(int(line[1:]) + 2).decode() if line.startswith("$") else line

    def cpu_seconds(self) -> float:
        return sum(float(value) for value in re.findall(r"^used_cpu_(?:sys|user):([\d.]+)", self.command("INFO", "cpu"), re.M))

    def calls(self) -> dict[str, int]:
        found = re.findall(r"^cmdstat_(\S+?):calls=(\d+)", self.command("INFO", "commandstats"), re.M)
        return {name: int(calls) for name, calls in found if name not in OVERHEAD}


def expanded(path: Path) -> str:
    """A script with what it includes."""
    include = re.compile(r"^-- @include (\S+)$", re.M)
    return include.sub(lambda match: expanded(path.parent / match.group(1)), path.read_text())


def script_options(folder: str, passes: bool) -> list[str]:
    """The options of limit.c that make it send our scripts; `passes` if others wait for the key."""
    release = ("release", RELEASE, 4) if passes else ("free", FREE, 1)
    options = []
    for option, (name, words, keys) in (("--acquire", ("acquire", ACQUIRE, 4)), ("--release", release)):
        target = Path(folder, f"{name}.lua")
        target.write_text(expanded(LUA / f"{name}.lua"))
        options += [option, str(target), str(keys), *words]
    return [*options, "--channel", CHANNEL]


class Bench:
    def __init__(self, server: Server, seconds: str, limit: str, dlock: str, folder: str) -> None:
        self.server, self.seconds = server, seconds
        self.limit, self.dlock, self.folder = limit, dlock, folder
        self.cores = sorted(os.sched_getaffinity(0))
        self.refused: set[str] = set()

    def run(self, name: str, command: list[str], pinned: bool) -> None:
        if name in self.refused:
            return
        self.server.process.pin({self.cores[1]} if pinned else set(self.cores))
        self.server.empty()
        self.server.command("CONFIG", "RESETSTAT")
        cpu = self.server.cpu_seconds()
        if pinned:
            command = ["taskset", "-c", str(self.cores[0]), *command]
        try:
            done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=float(self.seconds) + 60)
        except subprocess.TimeoutExpired:
            note(f"{name} did not end and was stopped: {' '.join(command)}")
            return
        if not done.stdout.strip():
            note(f"{name} did not measure anything and is left out from here on: {done.stderr.strip()}")
            self.refused.add(name)
            return
        if done.returncode != 0 or done.stderr:
            note(f"{name} ended with {done.returncode}: {done.stderr.strip()[-500:]}")
        line = {"client": name, **json.loads(done.stdout.splitlines()[-1])}
        if line["scenario"] in (*MODES, *VARIANTS):
            line["scenario"] = "parallel"
        line["pinned"] = pinned
        line["server_cpu_seconds"] = round(self.server.cpu_seconds() - cpu, 3)
        line["server_commands"] = self.server.calls()
        print(json.dumps(line), flush=True)

    def limits(self, scenario: str, number: int, pinned: bool) -> None:
        modes = {"cycle": ["batch"], "parallel": ["batch", "slide"], "handoff": ["pass"]}[scenario]
        for form, options in (("plain", []), ("fenced", script_options(self.folder, passes=scenario == "handoff"))):
            for mode in modes:
                command = [self.limit, str(self.server.port), scenario, self.seconds, str(number), mode, *options]
                self.run(f"hiredis ({form}, {mode})", command, pinned)

    def ours(self, scenario: str, number: int, pinned: bool) -> None:
        store = f"redis://127.0.0.1:{self.server.port}"
        options = ["--scenario", scenario, "--clients", str(number), "--duration", f"{self.seconds}s"]
        command = [self.dlock, "bench", "--json", "--store", store, *options]
        name = "dlock" + VARIANTS.get(scenario, "")
        self.run(name, command, pinned)
        self.run(f"{name}, beside the connection", [*command, "--beside-connection"], pinned)

    def modes(self) -> None:
        """As many names as tasks, beside one name that all of them share."""
        self.ours("parallel", SHARERS, False)
        store = f"redis://127.0.0.1:{self.server.port}"
        for mode in MODES:
            options = ["--scenario", mode, "--clients", str(SHARERS), "--duration", f"{self.seconds}s"]
            self.run(f"dlock, {mode} of one name", [self.dlock, "bench", "--json", "--store", store, *options], False)

    def peers(self, scenario: str, number: int, pinned: bool) -> None:
        arguments = [str(self.server.port), scenario, str(number), self.seconds]
        deno = [str(ROOT / ".venv/bin/deno"), "run", "--allow-net", "--no-config", str(HERE / "peer.ts")]
        self.run("Deno script", [*deno, *arguments], pinned)
        for name in ("redis_py", "redis_py_asyncio", "python_redis_lock", "redlock_ng"):
            python = ROOT / (".venv-redlock" if name == "redlock_ng" else ".venv") / "bin/python"
            self.run(name, [str(python), str(HERE / "peers.py"), name, *arguments], pinned)

    def round(self) -> None:
        for pinned in (False, True):
            if pinned and len(self.cores) < 2:
                note("only one core: nothing is pinned")
                continue
            self.limits("cycle", 1, pinned)
            self.ours("cycle", 1, pinned)
            self.peers("cycle", 1, pinned)
        for depth in DEPTHS:
            self.limits("parallel", depth, False)
            self.ours("parallel", depth, False)
            if depth == 64:
                self.peers("parallel", depth, False)
                for scenario in VARIANTS:
                    self.ours(scenario, depth, False)
        self.modes()
        for waiters in HANDOFFS:
            self.limits("handoff", waiters, False)
            self.ours("handoff", waiters, False)
            self.peers("handoff", waiters, False)


def main() -> None:
    seconds, rounds, limit, dlock = sys.argv[1:]
    if os.getloadavg()[0] > 0.5:
        note("the machine is busy with something else (load {:.1f}): expect nonsense".format(os.getloadavg()[0]))
    with ExitStack() as stack:
        bench = Bench(Server(stack), seconds, limit, dlock, str(temporary_folder(stack)))
        for index in range(int(rounds)):
            note(f"redis: round {index + 1} of {rounds}")
            bench.round()


if __name__ == "__main__":
    main()
