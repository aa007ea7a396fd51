#!/usr/bin/env python3
"""Writes down what a `dlock` stores in a folder.

    make_files.py DLOCK TARGET [GROUP]

DLOCK is the program of the version that is to write it. With the number of a GROUP it is a group's folder, which needs
root.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from scene import Client

if len(sys.argv) < 3 or sys.argv[1].startswith("-"):
    print(__doc__)
    sys.exit(0 if sys.argv[1:] in (["-h"], ["--help"]) else 64)

dlock, target, group = sys.argv[1], Path(sys.argv[2]), sys.argv[3:]
store = Path(tempfile.mkdtemp())
url = f"file://{store}?group={group[0]}" if group else f"file://{store}"
processes: list[subprocess.Popen[str]] = []


def run(*words: str) -> str:
    return subprocess.run([dlock, *words], check=True, capture_output=True, text=True).stdout


def start(*words: str) -> subprocess.Popen[str]:
    process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
    processes.append(process)
    return process


def waiting(name: str, count: int) -> None:
    """Waits until so many hold and wait for a name."""
    for _ in range(1_000):
        if run("status", "--json", name).count('"mode"') == count:
            return
        time.sleep(0.01)
    sys.exit(f"{name} has no {count} users")


def send(serve: subprocess.Popen[str], **request: object) -> None:
    assert serve.stdin
    serve.stdin.write(json.dumps(request) + "\n")


def await_event(serve: subprocess.Popen[str], name: str) -> None:
    assert serve.stdout
    while json.loads(serve.stdout.readline())["event"] != name:
        pass


os.environ["DLOCK_STORE"] = url
if group:
    os.chown(store, 0, int(group[0]))
    store.chmod(0o2770)

client = Client(dlock, url)
client.remember()
client.deploy()
client.replace()
client.share()
client.hold()

# Tokens of files that are gone.
run("run", "removed", "--", "true")
# A claim without a process.
run("run", "--hold-at-least", "1h", "--label", "slow", "kept", "--", "true")
# A queue in the first page.
for count, options in enumerate((["--label", "first"], ["--shared", "--label", "second"], ["--permits", "3"]), 1):
    start(dlock, "run", *options, "plain", "--", "sleep", "1000")
    waiting("plain", count)
# A queue in pages of its own.
sessions = [start(dlock, "serve") for _ in range(2)]
for count in range(1, 12):
    send(sessions[count % 2], op="acquire", id=count, names=["ring"], clock=0)
    waiting("ring", count)
# A file that is idle.
send(sessions[0], op="acquire", id=0, names=["idle"], clock=0)
await_event(sessions[0], "held")
send(sessions[0], op="release", id=0)
await_event(sessions[0], "ended")

client.report(target)
# Git keeps neither pipes nor the times of files.
shutil.copytree(store, target, ignore=shutil.ignore_patterns("*.wake", "swept"), dirs_exist_ok=True)

client.end()
for process in processes:
    process.kill()
    process.wait()
shutil.rmtree(store)
