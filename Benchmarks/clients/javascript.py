# SPDX-License-Identifier: Apache-2.0
"""What is measured in Deno and Node: the client, `dlock serve` on a bare pipe, and the plain script for Redis."""

import json
import os
import subprocess
from typing import NamedTuple

from Benchmarks.servers.processes import TIMEOUT_SECONDS

DENO = (".venv/bin/deno", "run", "--allow-all", "--no-config")
NODE = ("node",)


class Case(NamedTuple):
    title: str
    tasks: int
    round_trip: float
    field: str
    unit: str


CASES = [
    Case("A free lock from JavaScript", 1, 0, "p50_us", "cycle p50, µs"),
    Case("A free lock from JavaScript, at a round-trip time of 1 ms", 1, 0.001, "p50_us", "cycle p50, µs"),
    Case("64 names from JavaScript", 64, 0, "ops_per_second", "locks per second"),
]


class Subject(NamedTuple):
    runtime: tuple[str, ...]
    kind: str
    # The title of the bare pipe in the same runtime.
    pipe: str | None = None


SCRIPT = "Deno script"
SUBJECTS = {
    SCRIPT: Subject(DENO, "script"),
    "bare pipe, Deno": Subject(DENO, "pipe"),
    "**dlock**, Deno": Subject(DENO, "client", "bare pipe, Deno"),
    "bare pipe, Node": Subject(NODE, "pipe"),
    "**dlock**, Node": Subject(NODE, "client", "bare pipe, Node"),
}


def measure(case: Case, port: int, dlock: str, warm_up: float, seconds: float, title: str) -> float:
    subject = SUBJECTS[title]
    arguments: list[object]
    if subject.kind == "script":
        arguments = ["Benchmarks/redis/peer.ts", port, "parallel", case.tasks, seconds]
    else:
        url = f"redis://127.0.0.1:{port}"
        arguments = ["Benchmarks/clients/worker.mjs", subject.kind, url, dlock, case.tasks, warm_up, seconds]
    command = ["setpriv", "--pdeathsig", "SIGKILL", *subject.runtime, *map(str, arguments)]
    environment = {**os.environ, "DENO_NO_UPDATE_CHECK": "1"}
    output = subprocess.check_output(command, env=environment, text=True, timeout=seconds + TIMEOUT_SECONDS)
    return float(json.loads(output)[case.field])
