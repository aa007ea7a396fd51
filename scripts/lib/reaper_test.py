# SPDX-License-Identifier: Apache-2.0
"""Tests reaper.py. It stands between each part and its verdict."""

import subprocess
import sys
import unittest

import reaper


def start(script: str) -> subprocess.Popen[str]:
    command = [sys.executable, reaper.__file__, "sh", "-c", script, sys.executable]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


class Reaper(unittest.TestCase):
    def test_passes_on_the_output_and_the_failure(self) -> None:
        for ending, code in [("true", 0), ("exit 3", 3), ("kill -9 $$", 137)]:
            process = start(f"echo hello; {ending}")
            self.assertEqual((process.communicate(timeout=120)[1], process.returncode), ("hello\n", code))

    def test_counts_an_orphan(self) -> None:
        process = start("""("$0" -c 'import time\nwhile time.process_time() < 0.3: pass' &) | cat""")
        self.assertGreater(float(process.communicate(timeout=120)[0]), 0.25)

    def test_kills_a_command_that_hangs(self) -> None:
        process = start('until [ $(ps -o sid= -p $PPID) = $PPID ]; do sleep 0.02; done; kill $PPID; exec sleep 200')
        process.communicate(timeout=120)
        self.assertEqual(process.returncode, 137)


if __name__ == "__main__":
    unittest.main()
