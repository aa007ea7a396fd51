# SPDX-License-Identifier: Apache-2.0
"""The system's PostgreSQL with its default settings, so commits are durable."""

import os
import shutil
import signal
import subprocess
from contextlib import ExitStack
from pathlib import Path

from .certificates import Certificates
from .processes import Process, free_port, temporary_folder

NOBODY = 65534
# The server refuses to run as root.
USER = [f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"] if os.geteuid() == 0 else []


def program(name: str) -> str:
    """The path of a program of the newest server. Debian keeps them outside of PATH."""
    return str(max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).with_name(name))


def give_to_server(*paths: Path) -> None:
    if USER:
        for path in paths:
            os.chown(path, NOBODY, NOBODY)


def start_server(stack: ExitStack, authentication: list[str], settings: list[str]) -> int:
    """Takes options of initdb and of the server, and returns the port."""
    data = temporary_folder(stack)
    give_to_server(data)
    initialize = [program("initdb"), "--username=bench", *authentication, "--no-locale", "--encoding=UTF8", str(data)]
    subprocess.check_output(["setpriv", *USER, *initialize], cwd=data)
    port = free_port()
    command = [program("postgres"), "-D", str(data), "-h", "127.0.0.1", "-p", str(port), "-k", "", *settings]
    # SIGKILL would leave the backends and the shared memory.
    process = Process(stack, command, data, stop=signal.SIGQUIT, user=USER)
    process.wait_until_ready("PostgreSQL", lambda: subprocess.call([program("pg_isready"), "--quiet", "-d", plain_url(port)]) == 0)
    return port


def plain_url(port: int) -> str:
    return f"postgres://bench@127.0.0.1:{port}/postgres?sslmode=disable"


def start(stack: ExitStack) -> str:
    """Returns the URL of an empty database."""
    return plain_url(start_server(stack, ["--auth=trust"], []))


def start_with_tls(stack: ExitStack, certificates: Certificates, password: str) -> int:
    """Returns the port of a server with TLS and SCRAM, as hosted servers have."""
    folder = temporary_folder(stack)
    certificate = shutil.copy(certificates.certificate, folder)
    key = shutil.copy(certificates.key, folder)
    (folder / "password").write_text(password)
    give_to_server(folder, *folder.iterdir())
    authentication = ["--auth=scram-sha-256", f"--pwfile={folder}/password"]
    return start_server(stack, authentication, ["--ssl=on", f"--ssl_cert_file={certificate}", f"--ssl_key_file={key}"])
