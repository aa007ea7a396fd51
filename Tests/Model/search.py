# SPDX-License-Identifier: Apache-2.0
"""One search: Spin explores the model, and a real Redis runs the product's scripts for it."""

import os
import re
import shutil
import subprocess
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from Benchmarks.servers.processes import Process, temporary_folder

from .bounds import Bounds

MODEL = Path(__file__).resolve().parent
LUA = MODEL.parents[1] / "Sources/RedisLocks/Scripts/Lua"
SCRIPTS = ("acquire", "heartbeat", "renew", "release", "free", "share", "mark")
MEMORY_LIMIT_MB = 8000

Edit = Callable[[str, str], str]
"""Takes the name and the text of a Lua file, and returns the text to run."""


class UnfinishedSearchError(Exception):
    """The search proves nothing: it has reached a limit, or one of its programs has failed."""


@dataclass(frozen=True)
class Result:
    states: int
    violated: str | None
    """The property that fails; `None` if the search was complete, and all of them hold."""
    run: str
    """The steps that lead to the violation."""


def run(command: list[str], folder: Path, environment: dict[str, str] | None = None) -> str:
    done = subprocess.run(
        command, cwd=folder, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    )
    if done.returncode != 0:
        raise UnfinishedSearchError(f"{command[0]} has exited with {done.returncode}:\n{done.stdout[-3000:]}")
    return done.stdout


def script_source(name: str, edit: Edit) -> str:
    text = edit(name, (LUA / f"{name}.lua").read_text())
    return re.sub(r"-- @include ([\w-]+)\.lua\n", lambda include: script_source(include[1], edit), text)


def step_source(bounds: Bounds, edit: Edit) -> str:
    modes = ", ".join(f"'{mode}'" for mode in bounds.modes)
    parts = [f"local MODES = {{ {modes} }}", "local SCRIPTS = {}"]
    parts += [f"local {name} = {str(value).lower()}" for name, value in bounds.constants().items()]
    parts += [f"function SCRIPTS.{name}(redis, KEYS, ARGV)\n{script_source(name, edit)}end" for name in SCRIPTS]
    parts += [(MODEL / f"server/{name}.lua").read_text() for name in ("snapshots", "time", "requests", "step")]
    return "\n".join(parts)


def start_server(stack: ExitStack, folder: Path, source: str) -> dict[str, str]:
    """Returns the variables that bridge.c needs."""
    clock = folder / "stopped-clock.so"
    socket = folder / "redis.sock"
    run(["cc", "-shared", "-fPIC", "-o", str(clock), str(MODEL / "server/stopped-clock.c")], folder)
    command = ["env", f"LD_PRELOAD={clock}", "redis-server", "--port", "0", "--unixsocket", str(socket), "--save", ""]
    Process(stack, command, folder).wait_until_ready("Redis", socket.exists)

    client = ["redis-cli", "-s", str(socket)]
    if run([*client, "TIME"], folder).split() != ["1800000000", "0"]:
        raise UnfinishedSearchError("the clock of Redis was not stopped; the server must be linked dynamically")
    sha = subprocess.check_output([*client, "-x", "SCRIPT", "LOAD"], input=source, text=True).strip()
    if not re.fullmatch(r"[0-9a-f]{40}", sha):
        raise UnfinishedSearchError(f"Redis refuses the scripts: {sha}")
    return {"MODEL_SOCKET": str(socket), "MODEL_STEP": sha}


def build_verifier(folder: Path, bounds: Bounds, breadth_first: bool) -> None:
    """Writes the program `pan`."""
    shutil.copytree(MODEL / "promela" / bounds.model, folder, dirs_exist_ok=True)
    shutil.copy(MODEL / "promela/protocol.pml", folder)
    # -o2 keeps the variables that only the C code reads.
    run(["spin", *(f"-D{definition}" for definition in bounds.definitions()), "-o2", "-a", "main.pml"], folder)
    # Partial order reduction cannot see what the C code reads and writes.
    options = ["-DSAFETY", "-DNOREDUCE", f"-DMEMLIM={MEMORY_LIMIT_MB}"]
    options += ["-DBFS", "-O0"] if breadth_first else ["-O1"]
    bridge = [f"-I{MODEL / 'server'}", str(MODEL / "server/bridge.c"), "-lhiredis"]
    run(["cc", "-w", *options, "-o", "pan", "pan.c", *bridge], folder)


@cache
def verifier(bounds: Bounds, breadth_first: bool) -> bytes:
    """Flaws of the scripts share their programs, since building one takes longer than most of their searches."""
    with ExitStack() as stack:
        folder = temporary_folder(stack)
        build_verifier(folder, bounds, breadth_first)
        return (folder / "pan").read_bytes()


def search(bounds: Bounds, edit: Edit = lambda _, text: text, breadth_first: bool = False) -> Result:
    """Breadth first finds the shortest run with a violation, but needs more memory."""
    with ExitStack() as stack:
        folder = temporary_folder(stack)
        (folder / "pan").write_bytes(verifier(bounds, breadth_first))
        (folder / "pan").chmod(0o700)
        environment = os.environ | start_server(stack, folder, step_source(bounds, edit))
        # A run ends after its last grant, so a state without a successor is no error (-E).
        report = run(["./pan", "-E", "-n", "-m100000", "-w22"], folder, environment)

        stored = re.search(r"^ *([\d.e+]+) states, stored", report, re.MULTILINE)
        if not stored:
            raise UnfinishedSearchError(report)
        states = round(float(stored[1]))
        if violation := re.search(r"assertion violated +(\w+) \(at depth", report):
            trail = run(["./pan", "-S"], folder, environment).splitlines()
            steps = [line for line in trail if line.startswith(("client ", "server", "sentinels", "time "))]
            return Result(states, violation[1], "\n".join(steps))
        if "errors: 0" not in report or re.search(r"not completed|too small|out of memory|MEMLIM", report):
            raise UnfinishedSearchError(report)
        return Result(states, None, "")
