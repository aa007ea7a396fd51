# SPDX-License-Identifier: Apache-2.0
"""The system's PostgreSQL with its default settings, so commits are durable."""

import os
import signal
import subprocess
from contextlib import ExitStack
from pathlib import Path

from .processes import Process, free_port, temporary_folder

NOBODY = 65534


def program(name: str) -> str:
    """The path of a program of the newest server. Debian keeps them outside of PATH."""
    return str(max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).with_name(name))


def start(stack: ExitStack) -> str:
    """Returns the URL of an empty database."""
    data = temporary_folder(stack)
    user = []
    if os.geteuid() == 0:  # The server refuses to run as root.
        user = [f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]
        os.chown(data, NOBODY, NOBODY)
    initialize = [program("initdb"), "--username=bench", "--auth=trust", "--no-locale", "--encoding=UTF8", str(data)]
    subprocess.check_output(["setpriv", *user, *initialize], cwd=data)
    port = free_port()
    url = f"postgres://bench@127.0.0.1:{port}/postgres?sslmode=disable"
    command = [program("postgres"), "-D", str(data), "-h", "127.0.0.1", "-p", str(port), "-k", ""]
    # SIGKILL would leave the backends and the shared memory.
    process = Process(stack, command, data, stop=signal.SIGQUIT, user=user)
    process.wait_until_ready("PostgreSQL", lambda: subprocess.call([program("pg_isready"), "--quiet", "-d", url]) == 0)
    return url
