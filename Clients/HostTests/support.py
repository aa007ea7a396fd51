"""What all host tests share: a store, processes that end with the test, a rival, and the scenarios.

The referee is `flock -n` on a file with the lock's name. Each body runs it, and so does the rival. A refusal is an overlap.
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = Path(__file__).resolve().with_name("programs")
DLOCK = Path(os.environ.get("DLOCK") or shutil.which("dlock") or "dlock").absolute()
WAIT = 120
BUSY_EXIT_CODE = 75


class Process:
    """A program in a session of its own, with its standard output and error in one file."""

    def __init__(self, command, folder, environment, **options):
        self.command = [str(word) for word in command]
        descriptor, path = tempfile.mkstemp(dir=folder, suffix=".log")
        os.close(descriptor)
        self.log = Path(path)
        with self.log.open("ab") as log:
            options = {"stdin": subprocess.PIPE, "stdout": log, "stderr": log, "start_new_session": True} | options
            self.popen = subprocess.Popen(self.command, cwd=folder, env=environment, **options)

    def output(self):
        return self.log.read_text(errors="replace")

    def has_ended(self):
        return self.popen.poll() is not None

    def lines(self, prefix):
        """The rest of each complete line that starts with `prefix`."""
        complete = self.output().split("\n")[:-1]
        return [line.removeprefix(prefix).strip() for line in complete if line.startswith(prefix)]

    def send_line(self):
        os.write(self.popen.stdin.fileno(), b"\n")

    def kill(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.popen.pid, signal.SIGKILL)
        self.popen.wait()
        if self.popen.stdin:
            self.popen.stdin.close()


class HostTest(unittest.TestCase):
    """Uses the store in DLOCK_TEST_STORE, or else a temporary folder."""

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix="host"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.processes = []
        self.environment = os.environ | {
            "PATH": f"{DLOCK.parent}:{os.environ['PATH']}",
            "DLOCK_STORE": os.environ.get("DLOCK_TEST_STORE", str(self.folder / "store")),
            "PYTHONPATH": f"{ROOT}/Clients/Python:{PROGRAMS}",
            "PYTHONDONTWRITEBYTECODE": "1",
            "DENO_DIR": str(self.folder / "deno"),
            "DENO_NO_UPDATE_CHECK": "1",
            "NO_COLOR": "1",
        }
        # With LD_LIBRARY_PATH, Deno refuses to run a program that is allowed by name.
        self.environment.pop("LD_LIBRARY_PATH", None)

    def name(self, word):
        """A lock name that no other test uses."""
        return f"{self.folder.name}-{word}"

    def program(self, name):
        """Finds a program on PATH, or by its path from the root of the repository. Skips the test if it is missing."""
        path = shutil.which(ROOT / name if "/" in name else name)
        if path is None:
            self.skipTest(f"{name} is not installed")
        return str(path)

    def start(self, *command, kind=Process, **options):
        process = kind(command, self.folder, self.environment, **options)
        self.addCleanup(process.kill)
        self.processes.append(process)
        return process

    def run_to_end(self, *command):
        process = self.start(*command)
        self.expect_success(process)
        return process

    def dlock(self, *arguments):
        return subprocess.run([DLOCK, *arguments], env=self.environment, capture_output=True, text=True, timeout=WAIT, check=False)

    def expect(self, condition, problem):
        """Fails with the output of all processes."""
        if not condition:
            outputs = [f"$ {' '.join(process.command)}\n{process.output()[-4000:]}" for process in self.processes]
            self.fail("\n".join([problem, *outputs]))

    def wait_until(self, what, condition, needs=()):
        """Fails at once if one of `needs` ends first."""
        deadline = time.monotonic() + WAIT
        while True:
            has_ended = any(needed.has_ended() for needed in needs)
            is_late = time.monotonic() > deadline
            if condition():
                return
            self.expect(not has_ended, f"A process or request ended before {what}.")
            self.expect(not is_late, f"Timed out waiting for {what}.")
            time.sleep(0.05)

    def wait_for_lines(self, process, prefix, count=1):
        self.wait_until(f"{count} lines with {prefix!r}", lambda: len(process.lines(prefix)) >= count, needs=[process])
        return process.lines(prefix)

    def wait_for_waiters(self, name, count, needs):
        def are_queued():
            status = self.dlock("status", "--json", name)
            self.expect(status.returncode == 0, status.stderr)
            return len(json.loads(status.stdout)["waiters"]) == count

        self.wait_until(f"{count} waiters of {name}", are_queued, needs)

    def expect_success(self, process):
        self.wait_until(f"the end of {process.command[0]}", process.has_ended)
        self.expect(process.popen.returncode == 0, f"{process.command[0]} ended with status {process.popen.returncode}.")
        self.expect("Traceback" not in process.output(), f"{process.command[0]} printed a traceback.")

    def expect_held(self, name):
        attempt = self.dlock("run", "--no-wait", name, "--", "true")
        self.expect(attempt.returncode == BUSY_EXIT_CODE, f"{name} is not held: status {attempt.returncode}. {attempt.stderr}")

    def expect_to_become_free(self, name):
        self.run_to_end(DLOCK, "run", name, "--", "flock", "-n", name, "true")

    def start_rival(self, name):
        """Holds the lock and the referee's file, without any client."""
        rival = self.start(DLOCK, "run", name, "--", "flock", "-n", name, "sh", "-c", "echo held; read line")
        self.wait_for_lines(rival, "held")
        return rival

    def release_rival(self, rival):
        rival.send_line()
        self.expect_success(rival)

    def expect_results(self, callers, expected):
        for caller in callers:
            self.expect_success(caller)
        results = [result for caller in callers for result in caller.lines("result:")]
        self.expect(results == expected, f"Expected {expected}, but got {results}.")

    def expect_turns(self, count, start_callers):
        """`start_callers(name)` makes `count` requests. All queue behind a rival, and then each body runs alone."""
        name = self.name("turns")
        rival = self.start_rival(name)
        callers = start_callers(name)
        self.wait_for_waiters(name, count, needs=callers)
        self.release_rival(rival)
        self.expect_results(callers, ["alone"] * count)
        self.expect_to_become_free(name)

    def expect_loss_to_be_seen(self, start_caller, host=None):
        """`start_caller(name)` holds the lock until `check()` fails. The body prints to `host`, or else to that caller."""
        name = self.name("revoked")
        caller = start_caller(name)
        self.wait_for_holder(host or caller, name)
        forced = self.dlock("release", "--force", name)
        self.expect(forced.returncode == 0, forced.stderr)
        self.expect_results([caller], ["lost"])
        self.expect_to_become_free(name)

    def wait_for_holder(self, host, name):
        """Returns the pid of the process whose body has started."""
        [pid] = self.wait_for_lines(host, f"holding {name} in")
        self.expect_held(name)
        return int(pid)
