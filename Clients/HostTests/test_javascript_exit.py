"""A container's program releases nothing at its exit, since its work can outlast its last listener."""

import json
import os
import select
import subprocess

from javascript import CLIENT, PACKAGE, JavaScriptTest
from support import WAIT


class ContainerExitTest(JavaScriptTest):
    def setUp(self):
        super().setUp()
        self.container = [self.program("unshare"), "--map-root-user", "--pid", "--fork", "--mount-proc", "--kill-child"]
        if subprocess.run([*self.container, "true"], capture_output=True, timeout=WAIT, check=False).returncode != 0:
            self.skipTest("this user cannot make a PID namespace")
        self.copy_programs("exits.mjs")
        (self.folder / "node_modules").mkdir()
        (self.folder / "node_modules" / PACKAGE).symlink_to(CLIENT)
        (self.folder / "package.json").write_text(json.dumps({"dependencies": {PACKAGE: "*"}}))

    def open_slow_volume(self, name):
        """A FIFO that is never read: a large write to it begins, and does not end."""
        os.mkfifo(self.folder / name)
        reader = os.open(self.folder / name, os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, reader)
        return reader

    def test_node_keeps_the_lock_while_a_write_outlasts_the_listeners(self):
        for form in "withLock", "acquire":
            name = self.name(form)
            reader = self.open_slow_volume(f"{name}.fifo")
            program = self.start(*self.container, self.program("node"), "exits.mjs", name, form, "slow write")
            self.expect(select.select([reader], [], [], WAIT)[0], "The write has not begun.")
            program.send_line()
            self.wait_for_lines(program, "last step")
            self.expect_held(name)

    def test_the_listeners_of_node_run_under_the_lock(self):
        program = self.run_to_end(*self.container, self.program("node"), "exits.mjs", self.name("node"), "acquire", "at once")
        self.assertEqual(program.output().splitlines(), ["exit under the lock", "last step under the lock"])

    def test_the_listeners_of_deno_run_under_the_lock(self):
        deno = [self.program(".venv/bin/deno"), "run", "--no-prompt", "--allow-run=dlock"]
        program = self.run_to_end(*self.container, *deno, "exits.mjs", self.name("deno"), "withLock", "at once")
        self.assertCountEqual(program.output().splitlines(), ["exit under the lock", "unload under the lock"])
