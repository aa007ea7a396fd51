"""The scenarios that the pages for Python and JavaScript share, since both teach with the same programs."""

import gzip
import os

from manual import PageTests, code_blocks
from support import DLOCK

FIRST_LOCK = "A first lock"
WHOLE_TASK = "A whole task: workers that share an inbox"
HAS_LOCK = "has the lock, with token"


class ClientPageTests(PageTests):
    def expect_second_program_to_wait(self, command):
        first = self.start(*command)
        [first_token] = self.wait_for_lines(first, HAS_LOCK)
        second = self.start(*command)
        self.wait_for_waiters("report", 1, needs=[first, second])
        self.expect(not second.lines(HAS_LOCK), "Both programs have the lock.")

        first.send_line()
        self.expect_success(first)
        [second_token] = self.wait_for_lines(second, HAS_LOCK)
        self.assertGreater(int(second_token), int(first_token))
        second.send_line()
        self.expect_success(second)

    def expect_workers_to_archive_each_file_once(self, file_name, runner=None):
        """Runs the page's shell block. `runner` is a pair: a command in that block, and what replaces it."""
        (self.folder / file_name).write_text(self.blocks[0])
        [script] = code_blocks(self.page)[WHOLE_TASK, "sh"]
        workers = self.run_to_end("bash", "-ec", script.replace(*runner) if runner else script)

        self.assertEqual(sorted(workers.output().splitlines()), [f"archived {name}.log" for name in "abcd"])
        self.assertEqual(list((self.folder / "inbox").iterdir()), [])
        for name in "abcd":
            packed = (self.folder / f"archive/{name}.log.gz").read_bytes()
            self.assertEqual(gzip.decompress(packed).decode(), f"log {name}\n")

    def expect_worker_to_skip_taken_and_finished_files(self, command):
        inbox = self.folder / "inbox"
        inbox.mkdir()
        (self.folder / "archive").mkdir()
        slow, taken, finished = inbox / "a.log", inbox / "b.log", inbox / "c.log"
        os.mkfifo(slow)
        taken.touch()
        finished.touch()
        self.start_rival("inbox/b.log")

        # The worker has listed all three files, and cannot get past the first one until that is written.
        worker = self.start(*command)
        self.wait_until("the first lock", lambda: self.is_held("inbox/a.log"), needs=[worker])
        finished.unlink()
        self.run_to_end("sh", "-c", "echo slow >inbox/a.log")

        self.expect_success(worker)
        self.assertEqual(worker.lines("archived"), ["a.log"])
        self.assertEqual(list(inbox.iterdir()), [taken])

    def is_held(self, name):
        return self.dlock("status", "--held-here", name).returncode == 0

    def expect_forced_release_to_stop(self, command):
        program = self.start(*command)
        self.wait_for_lines(program, "saving batch")
        self.run_to_end(DLOCK, "release", "--force", "import")
        self.expect_success(program)
        self.assertEqual(program.lines("stopped:"), ["revoked"])
