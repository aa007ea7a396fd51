"""The exit of a Python program that is a container's PID 1. When it ends, the kernel kills its dlock and its subprocesses."""

import subprocess
import sys

from support import DLOCK, WAIT, HostTest

PROGRAM = """
import time
from distributed_locks import Locks

locks = Locks()
lease = locks.acquire("a", ttl=600)
print("held", flush=True)
input()
print("exits at", time.time(), flush=True)
"""


class PythonExitTest(HostTest):
    def setUp(self):
        super().setUp()
        self.container = [self.program("unshare"), "--map-root-user", "--pid", "--fork", "--mount-proc", "--kill-child"]
        if subprocess.run([*self.container, "true"], capture_output=True, timeout=WAIT, check=False).returncode != 0:
            self.skipTest("this user cannot make a PID namespace")
        path = self.folder / "redis.socket"
        server = self.start(self.program("redis-server"), "--port", "0", "--unixsocket", path, "--save", "")
        self.wait_until("the server's socket", path.exists, needs=[server])
        self.environment["DLOCK_STORE"] = f"redis+unix://{path}?restart-grace=off"

    def test_the_next_holder_begins_a_second_after_the_exit_and_long_before_the_end_of_the_lease(self):
        program = self.start(*self.container, sys.executable, "-c", PROGRAM)
        self.wait_for_lines(program, "held")
        rival = self.start(DLOCK, "run", "a", "--", "date", "+begins at %s.%N")
        self.wait_for_waiters("a", 1, needs=[program, rival])
        program.send_line()
        self.expect_success(program)
        self.expect_success(rival)
        [exit_time], [begin_time] = program.lines("exits at"), rival.lines("begins at")
        self.assertGreater(float(begin_time) - float(exit_time), 0.9)
