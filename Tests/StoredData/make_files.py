#!/usr/bin/env python3
"""Writes down what a `dlock` stores in a folder.

    make_files.py DLOCK STORE_PROBE TARGET [GROUP]

DLOCK and STORE_PROBE are the programs of the version that is to write it. With the number of a GROUP it is a group's
folder, which needs root.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from scene import Client

dlock, probe, target, group = sys.argv[1], sys.argv[2], Path(sys.argv[3]), sys.argv[4:]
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


def say(process: subprocess.Popen[str], line: str, answer: str) -> None:
    assert process.stdin and process.stdout
    process.stdin.write(line + "\n")
    while not process.stdout.readline().startswith(answer):
        pass


os.environ["DLOCK_STORE"] = url
if group:
    os.chown(store, 0, int(group[0]))
    store.chmod(0o2770)

client = Client(dlock, url)
client.remember()
client.deploy()
client.share()

# Tokens of files that are gone.
run("run", "removed", "--", "true")
# A claim without a process.
run("run", "--hold-at-least", "1h", "--label", "slow", "kept", "--", "true")
# A queue in the first page.
for count, options in enumerate((["--label", "first"], ["--shared", "--label", "second"], ["--permits", "3"]), 1):
    start(dlock, "run", *options, "plain", "--", "sleep", "1000")
    waiting("plain", count)
# The probe cannot open the folder of a group.
if not group:
    # A queue in pages of its own.
    sessions = [start(probe, str(store), "claims") for _ in range(2)]
    for index in range(11):
        say(sessions[index % 2], f"acquire {index} ring exclusive", f"asked {index}")
    # A file that is idle.
    say(sessions[0], "acquire idle idle exclusive", "granted idle")
    say(sessions[0], "release idle", "released idle")

client.report(target)
# Git keeps neither pipes nor the times of files.
shutil.copytree(store, target, ignore=shutil.ignore_patterns("*.wake", "swept"), dirs_exist_ok=True)

client.end()
for process in processes:
    process.kill()
    process.wait()
shutil.rmtree(store)
