"""What `dlock` does on every store. `StoredScene.swift` checks the result."""

import json
import signal
import subprocess
import sys
import time
from collections.abc import Iterable
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2]))

from Benchmarks.servers.processes import wait_until

# Longer than it takes to write everything down.
TTL = "10m"


def word(text: str) -> str:
    """A word of a line: as a JSON string, if it is more than letters, digits and the like."""
    return text if text and all("!" <= sign <= "~" and sign not in '"#' for sign in text) else json.dumps(text)


def write(path: Path, title: str, lines: Iterable[Iterable[str]]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join([f"# {title}\n", *(" ".join(map(word, line)) + "\n" for line in lines)]))


class Client:
    """Runs `dlock` on one store."""

    def __init__(self, dlock: str, store: str) -> None:
        self.dlock = dlock
        self.store = store
        self.processes: list[subprocess.Popen[bytes]] = []
        self.has_hold = False

    def run(self, command: str, *words: str, code: int = 0) -> str:
        line = [self.dlock, command, "--store", self.store, *words]
        done = subprocess.run(line, check=False, capture_output=True, text=True)
        if done.returncode != code:
            sys.exit(f"{line} has ended with {done.returncode}: {done.stderr}")
        return done.stdout.strip()

    def claims(self, name: str) -> int:
        status = json.loads(self.run("status", "--json", name))
        return len(status["holders"]) + len(status["waiters"])

    def claim(self, name: str, *options: str) -> subprocess.Popen[bytes]:
        """Adds one more holder or waiter, which stays."""
        before = self.claims(name)
        line = [self.dlock, "run", "--quiet", "--store", self.store, *options, name, "--", "sleep", "1800"]
        process = subprocess.Popen(line, stdin=subprocess.DEVNULL)
        self.processes.append(process)
        wait_until(f"a claim of {name}", lambda: self.claims(name) > before)
        return process

    def record(self, name: str, label: str, *options: str) -> subprocess.Popen[bytes]:
        """Adds a holder, and waits until the history has it."""
        process = self.claim(name, "--record", "--label", label, *options)
        wait_until(f"the record of {label}", lambda: f'"{label}"' in self.run("history", "--json", name))
        return process

    def remember(self) -> None:
        """Work that has had its run, and a name that is not used any more."""
        self.run("run", "--once-per", "1d", "--label", "report", "nightly", "--", "true")
        self.run("run", "--once-each", "month", "--zone", "Europe/Berlin", "monthly", "--", "true")
        self.run("run", "--slot", "2026-11", "invoices", "--", "true")
        self.run("run", "idle", "--", "true")

    def deploy(self, *lease: str) -> None:
        """The sequence numbers 400 to 416, with every outcome. The ring of the history's pages wraps around."""
        for number in range(400, 412):
            self.run("run", *lease, "--record", "--sequence", str(number), "release", "--", "true")
        self.run("run", *lease, "--record", "--sequence", "412", "release", "--", "sh", "-c", "exit 3", code=3)
        self.run("run", *lease, "--record", "--sequence", "413", "--hold-at-most", "3s", "release", "--", "sleep", "60", code=80)

        lost = self.record("release", "lost", *lease, "--sequence", "414")
        self.run("release", "--force", "release")
        lost.wait()

        killed = self.record("release", "killed", *lease, "--sequence", "415")
        killed.kill()
        wait_until("the release of the killed holder", lambda: self.claims("release") == 0)

        self.record("release", "déploiement, étape 1", *lease, "--sequence", "416", "--also", "schema")
        self.claim("release", *lease, "--sequence", "417", "--newest-only", "--label", "next")

    def replace(self) -> None:
        """A history with a run that was replaced, and the run that replaced it."""
        # With the default lease, since a holder may learn of a waiter only at its renewal.
        former = self.record("preview", "former", "--replaceable")
        self.run("run", "--record", "--label", "newer", "preview", "--", "true")
        former.wait()

    def share(self, *lease: str) -> None:
        """A pool with two holders, and the tickets of three waiters. In a second pool, a waiter goes next."""
        for label in ["train", "tune"]:
            self.record("gpu", label, *lease, "--one-of", "0,1")
        self.claim("gpu", *lease, "--one-of", "0,1", "--count", "2", "--label", "first in line")
        for label in ["second in line", "third in line"]:
            self.claim("gpu", *lease, "--one-of", "1", "--label", label)
        self.overtake("tpu", *lease, "--one-of", "0")

    def overtake(self, name: str, *options: str) -> None:
        """A holder, a waiter, and a later one that goes next."""
        self.claim(name, *options, "--label", "holder")
        self.claim(name, *options, "--label", "ordinary")
        self.claim(name, *options, "--next", "--label", "urgent")

    def hold(self, *lease: str) -> None:
        """A script with a `dlock hold`, whose label has a mark."""
        script = 'handle=$(mktemp) && exec 9>>"$handle" && rm "$handle" && "$@" && exec sleep 1800'
        line = [self.dlock, "hold", "--fd", "9", "--store", self.store, *lease, "--label", "migration, step 2", "script"]
        self.processes.append(subprocess.Popen(["sh", "-c", script, "sh", *line], stdin=subprocess.DEVNULL))
        self.has_hold = True
        wait_until("the hold", lambda: self.claims("script") == 1)

    def report(self, folder: Path) -> None:
        """Writes down what `dlock` shows, and when."""
        folder.mkdir(parents=True, exist_ok=True)
        for name in ["release", "preview", "gpu"]:
            (folder / f"history-{name}.json").write_text(self.run("history", "--json", name) + "\n")
        (folder / "list.json").write_text(self.run("list", "--json") + "\n")
        write(folder / "time", "The time in microseconds since 1970", [[str(time.time_ns() // 1000)]])

    def end(self) -> None:
        for process in self.processes:
            process.send_signal(signal.SIGTERM)
        for process in self.processes:
            process.wait()
        if self.has_hold:
            # Its keeper is not a child, and outlives the script for a moment.
            wait_until("the end of the hold", lambda: self.claims("script") == 0)
