"""The scenarios that all ways to load the JavaScript client share."""

import shutil

from support import PROGRAMS, ROOT, HostTest

CLIENT = ROOT / "Clients/JavaScript"
PACKAGE = "swift-distributed-locks"
PROCESSES = 2
CALLS = 2


class JavaScriptTest(HostTest):
    def copy_programs(self, *names):
        """In the test's folder, they find the package in its node_modules."""
        for name in names:
            shutil.copy(PROGRAMS / name, self.folder)

    def expect_locks_to_work(self, *program):
        """`program` ends up in `run` of programs/work.mjs."""
        self.expect_turns(PROCESSES * CALLS, lambda name: [self.start(*program, "takeTurn", name, CALLS) for _ in range(PROCESSES)])
        self.expect_loss_to_be_seen(lambda name: self.start(*program, "holdUntilLost", name, 1))
