"""The examples of docs/start/javascript.md, in Node, and in Deno with the permissions that the page names."""

import json
import os
import subprocess

from client_pages import FIRST_LOCK, HAS_LOCK, WHOLE_TASK, ClientPageTests
from javascript import PACKAGE
from manual import runs
from support import ROOT, HostTest
from terminal import TerminalProcess


class NodePageTest(ClientPageTests, HostTest):
    page = "docs/start/javascript.md"

    def runtime(self, *_permissions):
        return [self.program("node")]

    def command(self, *permissions):
        _, path = self.example()
        return [*self.runtime(*permissions), path]

    @runs(FIRST_LOCK, "js")
    def test_the_second_program_waits_and_gets_a_higher_token(self, _):
        self.expect_second_program_to_wait(self.command())

    @runs(FIRST_LOCK, "js")
    def test_the_program_ends_with_its_input(self, _):
        program = self.start(*self.command(), stdin=subprocess.DEVNULL)
        self.expect_success(program)
        self.assertEqual(len(program.lines(HAS_LOCK)), 1)

    @runs(FIRST_LOCK, "js")
    def test_ctrl_c_ends_the_program(self, _):
        program = self.start(*self.command(), kind=TerminalProcess)
        self.wait_until("the question", lambda: "Press Enter" in program.output(), needs=[program])
        os.write(program.terminal, b"\x03")
        self.wait_until("the end of the program", program.has_ended)
        self.expect_to_become_free("report")

    @runs(WHOLE_TASK, "js")
    def test_two_workers_archive_each_file_once(self, _):
        runtime = " ".join(self.runtime("--allow-read", "--allow-write"))
        self.expect_workers_to_archive_each_file_once("archive.mjs", ("node", runtime))

    @runs(WHOLE_TASK, "js")
    def test_a_worker_skips_files_that_another_has_taken_or_finished(self, _):
        self.expect_worker_to_skip_taken_and_finished_files(self.command("--allow-read", "--allow-write"))

    @runs("Losing a lock", "js")
    def test_a_forced_release_stops_the_work(self, _):
        self.expect_forced_release_to_stop(self.command())


class DenoPageTest(NodePageTest):
    def runtime(self, *permissions):
        arguments = ["run", "--allow-run=dlock", *permissions]
        self.assertIn(" ".join(["deno", *arguments]), (ROOT / self.page).read_text())
        # As after `npm install`. Without this file, Deno does not look in node_modules.
        (self.folder / "package.json").write_text(json.dumps({"dependencies": {PACKAGE: "*"}}))
        return [self.program(".venv/bin/deno"), *arguments]
