"""The classic Deno program, started in two terminals with the command from its comment."""

import re
import shlex

from support import ROOT, HostTest
from terminal import TerminalProcess

CLASSIC = "Examples/deno/classic.js"


class ClassicTest(HostTest):
    def test_the_example_runs_as_its_comment_says(self):
        comment = re.search(r"^// +deno (run .*) \S+://\S+$", (ROOT / CLASSIC).read_text(), re.MULTILINE)
        command = ["env", f"--chdir={ROOT}", self.program(".venv/bin/deno"), *shlex.split(comment[1])]
        store = self.environment["DLOCK_STORE"]
        rival = self.start_rival("my-lock")
        # Only the argument may tell the example of the store.
        copies = [self.start("env", "--unset=DLOCK_STORE", *command, store, kind=TerminalProcess) for _ in range(2)]
        self.wait_for_waiters("my-lock", len(copies), needs=copies)
        self.assertEqual([copy.output() for copy in copies], ["", ""])

        self.release_rival(rival)
        for copy in copies:
            self.expect_success(copy)
            self.assertRegex(copy.output(), r"\AAcquired my-lock with token \d+\nDoing something\nReleased the lock\n\Z")
