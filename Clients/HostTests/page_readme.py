"""The README's examples for the shell, JavaScript and Python. ReadmeTests.swift has the one for Swift."""

import shlex
import shutil
import time

from manual import PageTests, code_blocks, runs
from support import BUSY_EXIT_CODE, ROOT, HostTest

DENO = ".venv/bin/deno"
DAY = 24 * 60 * 60
MARGIN = 60
"""A run that starts shortly before midnight counts for the next day."""


class ReadmeTests(PageTests, HostTest):
    page = "README.md"

    @runs("Shell", "sh")
    def test_each_command_runs(self, language):
        store = self.environment.pop("DLOCK_STORE")
        first_day = time.time() // DAY
        output = self.run_to_end(*self.example()).output()
        self.assertEqual(output.splitlines()[:5], ["one at a time", "once a day", "0", "deploys 412", "is the leader"])
        self.assertRegex(output, r"backup: locked\n  held by ")
        self.assertIn("The store is fit to hold locks.", output)

        self.run_to_end("dlock", "run", "--store", store, "--sequence", "413", "deploy", "--", "true")
        outdated = self.start(*self.example())
        self.wait_until("the superseded deployment", outdated.has_ended)
        self.assertEqual(outdated.popen.returncode, BUSY_EXIT_CODE)
        lines = outdated.output().splitlines()
        self.assertIn("one at a time", lines)
        self.assertNotIn("deploys 412", lines)
        if (time.time() + MARGIN) // DAY == first_day:
            self.assertNotIn("once a day", lines)

    @runs("Shell", "sh")
    def test_the_block_from_flock_holds_its_lock(self, language):
        # The handle in /tmp may belong to another user.
        self.blocks[1] = self.blocks[1].replace("/tmp/", f"{self.folder}/")
        self.assertEqual(self.run_to_end(*self.example(1)).output(), "migrates, then switches\n")
        self.expect_to_become_free("deploy")

        self.start_rival("deploy")
        refused = self.start(*self.example(1))
        self.wait_until("the refusal", refused.has_ended)
        self.assertEqual(refused.popen.returncode, BUSY_EXIT_CODE)
        self.assertNotIn("migrates", refused.output())

    @runs("Python", "python")
    def test_python(self, language):
        self.expect_lock_and_daily_job(self.example())

    @runs("JavaScript", "js")
    def test_node(self, language):
        self.expect_lock_and_daily_job(self.save_app("node", self.program("node")))

    @runs("JavaScript", "js")
    def test_deno(self, language):
        self.expect_lock_and_daily_job(self.save_app("deno", self.program(DENO)))

    def save_app(self, runtime, path):
        """Returns the README's command for that runtime."""
        shutil.copytree(ROOT / "Clients/JavaScript", self.folder / "Clients/JavaScript", ignore=shutil.ignore_patterns("test"))
        (self.folder / "app.mjs").write_text(self.isolated(self.blocks[0]))
        [block] = code_blocks(self.page)["JavaScript", "sh"]
        commands = [shlex.split(line, comments=True) for line in block.splitlines()]
        [arguments] = [arguments for name, *arguments in commands if name == runtime]
        return [path, *arguments]

    def expect_lock_and_daily_job(self, command):
        """A second run gets a higher token. It runs the job only if another day has begun."""
        del self.environment["DLOCK_STORE"]
        first, second = (self.run_to_end(*command) for _ in range(2))
        [first_token], [second_token] = (run.lines("has the lock, with token") for run in (first, second))
        self.assertLess(int(first_token), int(second_token))
        [day] = first.lines("runs in one process, for")
        self.assertRegex(day, r"\d{4}-\d\d-\d\d")
        self.assertNotIn(day, second.lines("runs in one process, for"))
