# SPDX-License-Identifier: Apache-2.0
"""The checks of scripts/emulated-arm: try_arm.py DLOCK

Runs as root of a new user namespace, in which it registers the emulator.
"""

import os
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

from store_checks import STORE_CHECKS

from Benchmarks.servers import redis, zookeeper
from Benchmarks.servers.processes import temporary_folder

# A lost update leaves the count too low, and a token out of order is printed.
CONTENDED_COUNTER = """
cd "$(mktemp -d)"
echo 0 >count
for worker in 1 2 3 4; do
    for round in 1 2 3 4 5; do
        dlock run --quiet busy -- sh -c 'count=$(cat count); echo $DLOCK_TOKEN >>tokens; sleep 1; echo $((count + 1)) >count'
    done &
done
wait
sort --check --numeric-sort --unique tokens && echo count=$(cat count)
"""


def register_emulator(folder: Path) -> None:
    """Lets the kernel run programs for Arm. A wrapper would not do, since dlock executes itself."""
    subprocess.run(["mount", "-t", "binfmt_misc", "none", str(folder)], check=True)
    rule = Path("/usr/share/qemu/binfmt.d/qemu-aarch64.conf").read_text()
    (folder / "register").write_text(rule.strip())


def expect(what: str, script: str, text: str, environment: dict[str, str]) -> None:
    """Exits unless the script prints the text. All its processes end with it."""
    # Another shell is the namespace's first process, since `dlock hold` refuses a script with pid 1.
    first_process = ["sh", "-c", 'sh -c "$0"; exit']
    command = ["unshare", "--pid", "--kill-child", "--mount-proc", *first_process, script]
    done = subprocess.run(
        command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False
    )
    if text not in done.stdout:
        sys.exit(f"scripts/emulated-arm: {what}: expected '{text}', but got:\n{done.stdout}")
    print(f"ok: {what}", flush=True)


def main(dlock: Path) -> None:
    environment = {"PATH": f"{dlock.parent}:{os.environ['PATH']}"}
    register_emulator(Path("/proc/sys/fs/binfmt_misc"))
    expect("dlock is for Arm", f"readelf --file-header {dlock}", "AArch64", environment)
    expect("the first command", "dlock run hello -- echo ok", "ok\n", environment)
    with ExitStack() as stack:
        stores = {
            "files": str(temporary_folder(stack)),
            "Redis": redis.Server(stack).url,
            "ZooKeeper": f"zookeeper://{zookeeper.Ensemble(stack, size=1, forced_sync=False).hosts}/locks",
        }
        checks = [*STORE_CHECKS, ("a contended counter", CONTENDED_COUNTER, "count=20")]
        for name, url in stores.items():
            for what, script, text in checks:
                expect(f"{name}: {what}", script, text, environment | {"DLOCK_STORE": url})


if __name__ == "__main__":
    main(Path(sys.argv[1]))
