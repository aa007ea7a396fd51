# SPDX-License-Identifier: Apache-2.0
"""What all servers need: a port, a folder, and a process that does not outlive its owner."""

import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path

TIMEOUT_SECONDS = 180

# A server binds its port only later, so the system could offer it again.
assigned_ports: set[int] = set()


def free_port() -> int:
    while True:
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port: int = probe.getsockname()[1]
        if port not in assigned_ports:
            assigned_ports.add(port)
            return port


def temporary_folder(stack: ExitStack) -> Path:
    """A folder on a disk: /tmp may be in memory, where a sync costs nothing."""
    return Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/var/tmp")))


def wait_until(what: str, condition: Callable[[], object], pause: float = 0.005) -> float:
    """Returns the time at which the condition was first seen to hold."""
    end = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"timed out waiting for {what}")
        time.sleep(pause)
    return time.time()


def exit_on_signals() -> None:
    """Makes SIGTERM and SIGHUP unwind the stacks, as Ctrl-C does. An ignored signal stays ignored."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) == signal.SIG_DFL:
            signal.signal(number, lambda *_: sys.exit(1))


class Process(subprocess.Popen[bytes]):
    """A server process. It gets the signal `stop` when the stack closes, or when this program is killed.

    It runs in `folder`, and writes its output to `log`. `user` has options of setpriv(1) that change its user.
    """

    def __init__(
        self,
        stack: ExitStack,
        command: Sequence[str],
        folder: Path,
        stop: signal.Signals = signal.SIGKILL,
        user: Sequence[str] = (),
    ) -> None:
        exit_on_signals()
        self.log = temporary_folder(stack) / "log"
        launcher = ["setpriv", *user, "--pdeathsig", stop.name]
        with self.log.open("wb") as output:
            super().__init__([*launcher, *command], cwd=folder, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        stack.callback(self.wait)
        stack.callback(self.send_signal, stop)

    def wait_until_ready(self, name: str, is_ready: Callable[[], object]) -> None:
        """Fails with the end of the log if the process ends first."""
        wait_until(name, lambda: self.poll() is not None or is_ready(), pause=0.05)
        if self.returncode is not None:
            sys.exit(f"{name} did not start:\n{self.log.read_text(errors='replace')[-2000:]}")

    def pin(self, cores: set[int]) -> None:
        for thread in os.listdir(f"/proc/{self.pid}/task"):
            with suppress(ProcessLookupError):  # The thread has ended meanwhile.
                os.sched_setaffinity(int(thread), cores)
