"""Runs commands under a lock again and again, and now and then kills, ends or stops `dlock`, or the script that holds.

    dlock.py DLOCK STORE NAME SECONDS LOGFILE run|hold

It prints "ready", waits for a line, and does so for SECONDS. A command says every two milliseconds that it still runs: the hold
lasts from the first time to the last one, however the command comes to its end. Each hold is a line in LOGFILE: these times
(nanoseconds of CLOCK_MONOTONIC), "dlock", the number of the command's process, the time before dlock was started, and the
fencing token.
"""

import contextlib
import functools
import os
import pathlib
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Callable

COMMAND = """
import os, sys, time
os.write(1, f"{os.getpid()} {os.environ['DLOCK_TOKEN']}\\n".encode())
end = time.monotonic() + float(sys.argv[1])
while time.monotonic() < end:
    os.write(1, f"{time.monotonic_ns()}\\n".encode())
    time.sleep(0.002)
"""

SCRIPT = """
exec 9>>"$HANDLE"
variables=$("$@") || exit
eval "$variables"
"$PYTHON" -S -c "$COMMAND" "$DURATION"
[ -z "$RELEASES" ] || "$1" release --fd 9
"""

# How dlock itself must not end.
CRASHES = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGTRAP}


def disturb(send: Callable[[int], None]) -> None:
    """What happens to a process in the middle of something."""
    kind = random.randrange(5)
    if kind == 0:
        send(signal.SIGKILL)
    elif kind == 1:
        send(signal.SIGTERM)
    elif kind == 2:
        send(signal.SIGSTOP)
        time.sleep(random.uniform(0, 3))
        send(signal.SIGCONT)


def disturb_keeper(label: str) -> None:
    """Finds the keeper by the unique label in its environment. Its folder in /proc never comes to mean another process."""
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError), contextlib.ExitStack() as cleanup:
            process = os.open(folder, os.O_RDONLY)
            cleanup.callback(os.close, process)
            if (folder / "comm").read_bytes() == b"dlock-keeper\n" and label.encode() in (folder / "environ").read_bytes():
                disturb(functools.partial(signal.pidfd_send_signal, process))
                return


def start_script(words: list[str], duration: str, handle: str, label: str) -> subprocess.Popen[bytes]:
    variables = {"HANDLE": handle, "PYTHON": sys.executable, "COMMAND": COMMAND, "DURATION": duration}
    variables["LABEL"] = label
    variables["RELEASES"] = random.choice(["", "yes"])
    shell = [random.choice(["dash", "bash"]), "-c", SCRIPT, "script"]
    return subprocess.Popen(shell + words, env=os.environ | variables, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)


def run(program, verb, store, name, log, handle):
    asked = time.monotonic_ns()
    label = uuid.uuid4().hex
    words = [program, verb, "--quiet", "--store", store, "--ttl", "2s", "--wait", "2s", "--kill-after", "100ms"]
    # Some hold the lock for so long that it has to be renewed.
    duration = str(random.choice([0.01, 0.01, 0.05, 1.5]))
    if verb == "hold":
        dlock = start_script([*words, "--fd", "9", "--print-env", "--label", label, name], duration, handle, label)
    else:
        words += [name, "--", sys.executable, "-S", "-c", COMMAND, duration]
        dlock = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
    if verb == "hold" and random.randrange(2):
        nuisance = threading.Timer(random.uniform(0, 1), disturb_keeper, [label])
    else:
        # It has not been waited for yet, so that its number is its own.
        nuisance = threading.Timer(random.uniform(0, 1), disturb, [dlock.send_signal])
    nuisance.start()
    # Until everything that has the output open has ended: the command, dlock, and its guard.
    first, *times = dlock.stdout.read().decode().split("\n")
    nuisance.join()
    status = dlock.wait()
    if -status in CRASHES or status - 128 in CRASHES:
        sys.exit(f"dlock ended with status {status}")
    # The last line may have been cut short.
    times = times[:-1]
    if times:
        pid, token = first.split()
        os.write(log, f"{times[0]} {times[-1]} dlock {pid} {asked} {token}\n".encode())


def main():
    program, store, name, seconds, path, verb = sys.argv[1:]
    log = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
    print("ready", flush=True)
    sys.stdin.readline()
    end = time.monotonic() + float(seconds)
    with tempfile.NamedTemporaryFile() as handle:
        while time.monotonic() < end:
            run(program, verb, store, name, log, handle.name)


main()
