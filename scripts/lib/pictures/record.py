# SPDX-License-Identifier: Apache-2.0
"""Runs a job under one lock in two terminals, and keeps what they show: the data of `terminals.py`.

    record.py DLOCK

The terminals show the host name and pids of the machine. This command gives the recording a host name and pids of its own:

    sudo unshare --uts --pid --fork --mount-proc sh -c 'hostname db1; scripts/pictures --record'
"""

import json
import os
import pathlib
import pty
import select
import sys
import tempfile
import time

from terminals import RECORDING

JOB = "#!/bin/sh\necho 'saving the database'\nsleep 4\necho saved\n"
LINE = "dlock run backup -- ./dump.sh"
# When the line is typed into each terminal, once its shell has begun; and when the recording ends.
TYPED, END = (0.5, 2.0), 11.0


def open_terminal(folder: str, dlock: pathlib.Path) -> int:
    """Starts a shell on a terminal of its own; returns the terminal's other end."""
    process, terminal = pty.fork()
    if process == 0:
        os.chdir(folder)
        shell = {"PATH": f"{dlock.parent}:{os.environ['PATH']}", "PS1": "$ ", "TERM": "xterm", "NO_COLOR": "1"}
        os.execvpe("sh", ["sh", "-i"], {**shell, "DLOCK_STORE": f"{folder}/locks"})
    return terminal


def main() -> None:
    dlock = pathlib.Path(sys.argv[1]).resolve()
    events: list[tuple[float, int, str]] = []
    with tempfile.TemporaryDirectory() as folder:
        job = pathlib.Path(folder, "dump.sh")
        job.write_text(JOB, encoding="utf-8")
        job.chmod(0o755)
        terminals = [open_terminal(folder, dlock) for _ in range(2)]
        start = time.monotonic()
        typed = list(TYPED)
        while (now := time.monotonic() - start) < END:
            for number, terminal in enumerate(terminals):
                if typed[number] <= now:
                    os.write(terminal, f"{LINE}\n".encode())
                    typed[number] = END
            for terminal in select.select(terminals, [], [], 0.05)[0]:
                events.append((round(now, 2), terminals.index(terminal), os.read(terminal, 4096).decode()))
        for terminal in terminals:
            os.close(terminal)
    RECORDING.write_text("[\n" + ",\n".join(map(json.dumps, events)) + "\n]\n", encoding="utf-8")


main()
