"""The examples of the guide to testing. Those in Python and JavaScript are tests, which must fail for faulty code."""

import re

from manual import PageTests, code_blocks, runs
from support import HostTest

SENDING = "sending the report"
KIT = "The test kit"


class TestingPageTests(PageTests, HostTest):
    page = "docs/guides/testing.md"

    def setUp(self):
        super().setUp()
        self.environment["TMPDIR"] = str(self.folder)
        self.write_script("send.sh", f"echo {SENDING}")
        self.write_script("report.sh", "exec dlock run --no-wait report -- ./send.sh")
        self.write_script("import.sh", "exec dlock run import -- sleep 600")

    def example(self, index=-1):
        """The page prints the start of the tests' file only once."""
        if self.language == "sh":
            return super().example()
        [start] = code_blocks(self.page)[KIT, self.language]
        name = "test_report.py" if self.language == "python" else "report.test.mjs"
        (self.folder / name).write_text(f"{start}\n{self.blocks[index]}")
        if self.language == "python":
            return [self.program(".venv-hosts/bin/pytest"), "--quiet", "--capture=no", name]
        return [self.program("node"), "--test"]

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

    # These examples need no named store: `run_example` and the next test check that instead.
    test_the_reader_has_named_a_store_before_an_example_needs_one = None

    @runs(KIT, "python", "js")
    def test_each_test_gets_an_empty_store_although_none_is_named(self, language):
        del self.environment["DLOCK_STORE"]
        [daily] = code_blocks(self.page)["Time", language]
        test = daily[daily.index("def test_" if language == "python" else 'test("') :]
        self.blocks = [daily + test.replace("test_", "test_again_")]
        self.assertEqual(self.run_example().output().count(SENDING), 4)

    @runs("A busy lock", "sh", "python", "js")
    def test_the_report_is_sent_only_when_the_lock_is_free(self, language):
        program = self.run_example()
        self.assertEqual(program.output().count(SENDING), 1)
        if language == "sh":
            self.assertEqual(program.lines("exit code"), ["75"])
        else:
            self.expect_failure_with(r'ock\("report"', 'ock("another"')

    @runs("Time", "sh", "python", "js")
    def test_three_calls_on_two_days_send_two_reports(self, language):
        self.assertEqual(self.run_example().output().count(SENDING), 2)
        if language != "sh":
            self.expect_failure_with('"day"', '"month"')

    @runs("A lost lock", "sh", "python", "js")
    def test_the_import_stops_after_a_loss(self, language):
        program = self.run_example()
        if language == "sh":
            self.assertEqual(program.lines("exit code"), ["80"])
        else:
            self.expect_failure_with(r"(lease\.)?check\(\)", "")
