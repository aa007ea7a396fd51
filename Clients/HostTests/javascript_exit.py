"""Runs programs/exits.mjs as a container's program. When PID 1 ends, the kernel kills all other processes there."""

import json
import subprocess

from javascript import CLIENT, PACKAGE, JavaScriptTest
from support import DLOCK, WAIT

CLEANED_UP = "cleaned up under the lock\n"


class ContainerTest(JavaScriptTest):
    def setUp(self):
        super().setUp()
        self.container = [self.program("unshare"), "--map-root-user", "--pid", "--fork", "--mount-proc", "--kill-child"]
        if subprocess.run([*self.container, "true"], capture_output=True, timeout=WAIT, check=False).returncode != 0:
            self.skipTest("this user cannot make a PID namespace")
        self.copy_programs("exits.mjs")
        (self.folder / "node_modules").mkdir()
        (self.folder / "node_modules" / PACKAGE).symlink_to(CLIENT)
        (self.folder / "package.json").write_text(json.dumps({"dependencies": {PACKAGE: "*"}}))
        self.slow_dlock = self.folder / "slow-dlock"

    def node(self):
        return [self.program("node")]

    def deno(self):
        return [self.program(".venv/bin/deno"), "run", "--no-prompt", f"--allow-run={self.slow_dlock}"]

    def run_in_container(self, runtime, *arguments, release_seconds=0.3):
        """Returns the output, and whether dlock could finish a release that takes this long."""
        mark = self.folder / "released"
        mark.unlink(missing_ok=True)
        self.slow_dlock.write_text(f'#!/bin/sh\n"{DLOCK}" "$@"\nsleep {release_seconds}\ntouch "{mark}"\n')
        self.slow_dlock.chmod(0o700)
        # A lock that is not released stays taken, so each run has its own.
        name = self.name(len(self.processes))
        program = self.run_to_end(*self.container, *runtime, "exits.mjs", self.slow_dlock, name, *arguments)
        return program.output(), mark.exists()
