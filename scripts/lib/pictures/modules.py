# SPDX-License-Identifier: Apache-2.0
"""Draws the modules in rows, each of which uses only those below it. Package.swift has to agree."""

import pathlib
import re

from svg import WIDTH, Picture

ROWS = (
    (("dlock", "the program"),),
    (("DLockCommands", "the command line, as a library"),),
    (("LockStores", "all stores behind one URL"), ("CDLockChild", "from fork to exec; the guard"), ("CDLockExecutor", "tasks")),
    (("RedisLocks", "Redis, Valkey"), ("ZooKeeperLocks", "ensembles"), ("PostgresLocks", "PostgreSQL"), ("KubernetesLocks", "Leases")),
    (("CRedisScripts", "the Lua, embedded"), ("CPostgresSchema", "the SQL, embedded")),
    (("NetworkSupport", "URLs, TLS, connections"), ("HistoryChecking", "what users saw")),
    (("DistributedLocksTesting", "time, faults, simulation"),),
    (("DistributedLocks", "locks, leases, elections; the stores of one process and of one machine"),),
    (("SystemCLibrary", "Glibc, Musl or Darwin"), ("CDLockThreads", "threads, alarms")),
)
HEIGHT, GAP = 42, 8


def check(package: str) -> None:
    """Fails if a module is missing, or uses one that is not below it."""
    rows = {module: number for number, row in enumerate(ROWS) for module, _ in row}
    if rows.keys() != {path.parts[1] for path in pathlib.Path("Sources").rglob("*.*")} - {"TraitChecks"}:
        raise SystemExit("modules.py does not have the modules of Sources")
    modules = package.partition("let modules: [Target] = [")[2].partition("\n]")[0]
    targets = re.split(r"^ {4}(?:module\(|\.(?:executableT|t)arget\(\s*name: )", modules, flags=re.MULTILINE)[1:]
    if len(targets) < len(rows):
        raise SystemExit("modules.py does not find the modules in Package.swift")
    for target in targets:
        module, *used = re.findall(r'"(\w+)"', target)
        for other in used:
            if module in rows and rows.get(other, len(ROWS)) <= rows[module]:
                raise SystemExit(f"modules.py: {module} uses {other}, which has to stand below it")


def draw() -> Picture:
    package = pathlib.Path("Package.swift").read_text(encoding="utf-8")
    check(package)
    products = re.findall(r'"(\w+)"', " ".join(re.findall(r"^ {8}\.(?:library|executable)\(.*targets: (.*)", package, re.MULTILINE)))
    picture = Picture("The modules: each uses only those in the rows below it", 2 * 20 + len(ROWS) * (HEIGHT + GAP) + 18)
    for number, row in enumerate(ROWS):
        width = (WIDTH - 40 - GAP * (len(row) - 1)) / len(row)
        for index, (module, words) in enumerate(row):
            x, y = 20 + index * (width + GAP), 20 + number * (HEIGHT + GAP)
            if module in products:
                picture.box(x, y, width, HEIGHT, "held", edge="held", tint=0.12)
            else:
                picture.box(x, y, width, HEIGHT, "panel", edge="edge")
            picture.text(x + width / 2, y + 18, module, anchor="middle", bold=True)
            picture.text(x + width / 2, y + 34, words, "soft", size=12, anchor="middle")
    bottom = 20 + len(ROWS) * (HEIGHT + GAP) + 16
    picture.box(20, bottom - 11, 14, 14, "held", edge="held", radius=3, tint=0.12)
    picture.text(42, bottom, "part of a product", "soft", size=12)
    picture.text(WIDTH - 20, bottom, "a module uses only those in the rows below it", "soft", size=12, anchor="end")
    return picture
