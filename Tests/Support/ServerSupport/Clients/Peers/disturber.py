"""Runs a program, and now and then kills or stops its child `dlock serve`: disturber.py PROGRAM ...

It first prints "ready", and waits for a line. In the end it prints what it has done, and exits as the program did.
"""

import collections
import contextlib
import os
import pathlib
import random
import signal
import subprocess
import sys
import time


def disturb(process: int) -> str:
    if random.randrange(2):
        signal.pidfd_send_signal(process, signal.SIGKILL)
        return "killed"
    signal.pidfd_send_signal(process, signal.SIGSTOP)
    time.sleep(random.uniform(0, 4))
    signal.pidfd_send_signal(process, signal.SIGCONT)
    return "stopped"


def disturb_child(owner: int) -> str:
    """An open folder in /proc never comes to mean another process."""
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError), contextlib.ExitStack() as cleanup:
            process = os.open(folder, os.O_RDONLY)
            cleanup.callback(os.close, process)
            if f"\nPPid:\t{owner}\n".encode() not in (folder / "status").read_bytes():
                continue
            if b"\0serve\0" in (folder / "cmdline").read_bytes():
                return disturb(process)
    return "missed"


def main() -> int:
    print("ready", flush=True)
    sys.stdin.readline()
    counts = collections.Counter[str]()
    owner = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *sys.argv[1:]], stdin=subprocess.DEVNULL)
    while owner.returncode is None:
        # Soon at first, for short runs. Later a child must live long enough to get through a long queue.
        longest_pause = min(6 * (1 + sum(counts.values())), 40)
        try:
            owner.wait(random.uniform(0, longest_pause))
        except subprocess.TimeoutExpired:
            counts[disturb_child(owner.pid)] += 1
    print(f"its dlock was killed {counts['killed']} times, and stopped {counts['stopped']} times")
    return owner.returncode


sys.exit(main())
