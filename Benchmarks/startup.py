# SPDX-License-Identifier: Apache-2.0
"""Counts the instructions and threads of `dlock run x -- true`, and prints a Markdown table.

    startup.py DLOCK SLOW_CLOCK_LIBRARY ROUNDS
"""

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from typing import NamedTuple

from Benchmarks.markdown import print_header, print_row
from Benchmarks.servers import redis
from Benchmarks.servers.certificates import Certificates
from Benchmarks.servers.processes import temporary_folder

TRUST_STORE = Path("/etc/ssl/certs")
BUNDLE = "ca-certificates.crt"
MANY_CORES = ["env", "NIO_SINGLETON_GROUP_LOOP_COUNT=64", "NIO_SINGLETON_BLOCKING_POOL_THREAD_COUNT=64"]


class Case(NamedTuple):
    title: str
    url: str
    launcher: Sequence[str] = ()


def trusting(stack: ExitStack, ca: Path) -> list[str]:
    """A launcher whose program finds `ca` among the system's CAs. It mounts a copy of them in a private namespace."""
    copy = temporary_folder(stack) / "certs"
    shutil.copytree(TRUST_STORE, copy, symlinks=True)
    (copy / BUNDLE).unlink()  # It could be a link to the system's file.
    (copy / BUNDLE).write_bytes((TRUST_STORE / BUNDLE).read_bytes() + ca.read_bytes())
    subject_hash = subprocess.check_output(["openssl", "x509", "-noout", "-hash", "-in", ca], text=True).strip()
    (copy / f"{subject_hash}.0").symlink_to(ca)
    script = f'mount --no-mtab --bind "$0" {TRUST_STORE} && exec "$@"'
    return ["unshare", "--map-root-user", "--mount", "--propagation=private", "sh", "-c", script, str(copy)]


def run(dlock: str, case: Case, *tool: str) -> int:
    """Returns the id that the process had."""
    command = [*case.launcher, *tool, dlock, "run", "x", "--", "true"]
    # Variables such as SSL_CERT_FILE would change the work.
    with subprocess.Popen(command, env={"PATH": os.environ["PATH"], "DLOCK_STORE": case.url}, stdin=subprocess.DEVNULL) as process:
        if process.wait() != 0:
            sys.exit(f"{case.title}: the run ended with {process.returncode}")
        return process.pid


def count_instructions(dlock: str, case: Case, folder: Path, slow_clock: str) -> int:
    """Of the main process, without the guard and the command."""
    tool = ["valgrind", "--quiet", "--tool=callgrind", f"--callgrind-out-file={folder}/%p"]
    pid = run(dlock, case, "env", f"LD_PRELOAD={slow_clock}", *tool)
    profile = (folder / str(pid)).read_text(errors="replace")
    return int(re.findall(r"^summary: (\d+)", profile, re.MULTILINE)[0])


def count_threads(dlock: str, case: Case, folder: Path) -> int:
    trace = folder / "trace"
    run(dlock, case, "strace", "--follow-forks", "--successful-only", "--trace=clone,clone3", f"--output={trace}")
    return trace.read_text().count("CLONE_THREAD")


def main(dlock: str, slow_clock: str, rounds: int) -> None:
    print_header("`dlock run x -- true`", ["store"], ["million instructions", "threads started"])
    with ExitStack() as stack:
        folder = temporary_folder(stack)
        certificates = Certificates(stack)
        server = redis.Server(stack, "bind 127.0.0.1 -::1")  # `localhost` may be either.
        secure = f"rediss://127.0.0.1:{redis.start_with_tls(stack, certificates)}"
        system_cas = (TRUST_STORE / BUNDLE).read_bytes().count(b"BEGIN CERTIFICATE")
        cases = [
            Case("files", str(temporary_folder(stack))),
            Case("Redis", server.url),
            Case("Redis by host name, as on 64 cores", f"redis://localhost:{server.port}", MANY_CORES),
            Case("Redis, TLS with `ca=`", f"{secure}?ca={certificates.ca}"),
            Case(f"Redis, TLS with the system's {system_cas} CAs", secure, trusting(stack, certificates.ca)),
        ]
        for case in cases:
            run(dlock, case)  # Loads the scripts, or creates the files.
            instructions = median(count_instructions(dlock, case, folder, slow_clock) for _ in range(rounds))
            threads = median(count_threads(dlock, case, folder) for _ in range(rounds))
            print_row([case.title, f"{instructions / 1e6:.1f}", threads])


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]))
