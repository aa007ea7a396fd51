"""The examples of the guide to testing. Those in Python and JavaScript are tests, which must fail for faulty code."""

import re
import sys

from manual import PageTests, code_blocks, runs
from support import HostTest

SENDING = "sending the report"
BUSY = "A busy lock"


class TestingPageTests(PageTests, HostTest):
    page = "docs/guides/testing.md"

    def setUp(self):
        super().setUp()
        self.environment["TMPDIR"] = str(self.folder)
        self.write_script("send.sh", f"echo {SENDING}")
        self.write_script("report.sh", "exec dlock run --no-wait report -- ./send.sh")
        self.write_script("import.sh", "exec dlock run import -- sleep 600")

    def example(self, index=-1):
        """The page prints the start of the tests' file only once, as the first block of its language."""
        if self.language == "sh":
            return super().example()
        start = code_blocks(self.page)[BUSY, self.language][0]
        name = "test_report.py" if self.language == "python" else "report.test.mjs"
        (self.folder / name).write_text(f"{start}\n{self.blocks[index]}")
        return [sys.executable, "-B", "-m", "unittest"] if self.language == "python" else [self.program("node"), "--test"]

    def run_example(self):
        """The example brings its own store, so it must not create the one that it has inherited."""
        program = self.run_to_end(*self.example())
        self.assertFalse((self.folder / "store").exists())
        return program

    def expect_failure_with(self, pattern, fault):
        self.blocks[-1], count = re.subn(pattern, fault, self.blocks[-1], count=1)
        self.assertEqual(count, 1)
        program = self.start(*self.example())
        self.wait_until("the end of the faulty example", program.has_ended)
        self.expect(program.popen.returncode != 0 and "AssertionError" in program.output(), "The example has missed a fault.")

    @runs(BUSY, "sh", "python", "js")
    def test_the_report_is_sent_only_when_the_lock_is_free(self, language):
        program = self.run_example()
        self.assertEqual(program.output().count(SENDING), 1)
        if language == "sh":
            self.assertEqual(program.lines("exit code"), ["75"])
        else:
            self.expect_failure_with(r'cquire\("report"', 'cquire("another"')

    @runs("Time", "sh", "python", "js")
    def test_three_calls_in_two_slots_send_two_reports(self, language):
        self.assertEqual(self.run_example().output().count(SENDING), 2)

    @runs("A lost lock", "sh", "python", "js")
    def test_the_import_stops_after_a_loss(self, language):
        program = self.run_example()
        if language == "sh":
            self.assertEqual(program.lines("exit code"), ["80"])
        else:
            self.expect_failure_with(r"(lease\.)?check\(\)", "")
