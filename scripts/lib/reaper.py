# SPDX-License-Identifier: Apache-2.0
"""Runs a command, and prints the CPU seconds of all its descendants: reaper.py COMMAND...

`time` misses orphans, such as a server that tests share and the guard of a killed `dlock`. This process adopts them.
The command writes to standard error. SIGTERM kills it. Needs Linux.
"""

import contextlib
import ctypes
import os
import signal
import sys
import time

PR_SET_CHILD_SUBREAPER = 36
GRACE_PERIOD = 2
"""Seconds for the orphans to end after the command."""


def main(command: list[str]) -> int:
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0))) != 0:
        print(f"orphans are not counted: {os.strerror(ctypes.get_errno())}", file=sys.stderr)
    child = os.posix_spawnp(command[0], command, os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, 2, 1)])
    signal.signal(signal.SIGTERM, lambda *_: os.kill(child, signal.SIGKILL))
    # Like init, the new parent must be in another session. Otherwise job control treats no process group as orphaned.
    if os.getpgrp() != os.getpid():  # The leader of a group cannot leave it.
        os.setsid()
    while (ended := os.wait())[0] != child:
        pass
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    deadline = time.monotonic() + GRACE_PERIOD
    with contextlib.suppress(ChildProcessError):
        while time.monotonic() < deadline:
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                time.sleep(0.02)
    times = os.times()
    print(times.children_user + times.children_system)
    code = os.waitstatus_to_exitcode(ended[1])
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
