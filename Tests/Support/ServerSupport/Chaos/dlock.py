"""Runs commands under a lock with `dlock run`, again and again, and now and then kills, ends or stops `dlock`.

    dlock.py DLOCK STORE NAME SECONDS LOGFILE

It prints "ready", waits for a line, and does so for SECONDS. A command says every two milliseconds that it still runs: the hold
lasts from the first time to the last one, however the command comes to its end. Each hold is a line in LOGFILE: these times
(nanoseconds of CLOCK_MONOTONIC), "dlock", the number of the command's process, the time before dlock was started, and the
fencing token.
"""

import os
import random
import signal
import subprocess
import sys
import threading
import time

COMMAND = """
import os, sys, time
os.write(1, f"{os.getpid()} {os.environ['DLOCK_TOKEN']}\\n".encode())
end = time.monotonic() + float(sys.argv[1])
while time.monotonic() < end:
    os.write(1, f"{time.monotonic_ns()}\\n".encode())
    time.sleep(0.002)
"""

# How dlock itself must not end.
CRASHES = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGTRAP}


def disturb(dlock):
    """What happens to a dlock in the middle of something. It has not been waited for yet, so that its number is its own."""
    kind = random.randrange(5)
    if kind == 0:
        dlock.send_signal(signal.SIGKILL)
    elif kind == 1:
        dlock.send_signal(signal.SIGTERM)
    elif kind == 2:
        dlock.send_signal(signal.SIGSTOP)
        time.sleep(random.uniform(0, 3))
        dlock.send_signal(signal.SIGCONT)


def run(program, store, name, log):
    asked = time.monotonic_ns()
    words = [program, "run", "--quiet", "--store", store, "--ttl", "2s", "--wait", "2s", "--kill-after", "100ms", name, "--"]
    # Some hold the lock for so long that it has to be renewed.
    hold = random.choice([0.01, 0.01, 0.05, 1.5])
    words += [sys.executable, "-S", "-c", COMMAND, str(hold)]
    dlock = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
    nuisance = threading.Timer(random.uniform(0, 1), disturb, [dlock])
    nuisance.start()
    # Until everything that has the output open has ended: the command, dlock, and its guard.
    first, *times = dlock.stdout.read().decode().split("\n")
    nuisance.join()
    status = dlock.wait()
    if -status in CRASHES:
        sys.exit(f"dlock ended with signal {-status}")
    # The last line may have been cut short.
    times = times[:-1]
    if times:
        pid, token = first.split()
        os.write(log, f"{times[0]} {times[-1]} dlock {pid} {asked} {token}\n".encode())


def main():
    program, store, name, seconds, path = sys.argv[1:]
    log = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
    print("ready", flush=True)
    sys.stdin.readline()
    end = time.monotonic() + float(seconds)
    while time.monotonic() < end:
        run(program, store, name, log)


main()
