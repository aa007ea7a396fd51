"""Which dlock a copy of the package runs, as a client's child and as `python -m distributed_locks`."""

import os
import shlex
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import distributed_locks

from .support import DLOCK, WAIT, LocksTest

MODULE = ["-m", "distributed_locks"]
CLIENT = ["-c", "import distributed_locks as d; d.Locks().connect()"]


class PackagedDlockTests(LocksTest):
    def setUp(self):
        super().setUp()
        package = self.folder / "site" / "distributed_locks"
        shutil.copytree(Path(distributed_locks.__file__).parent, package, ignore=shutil.ignore_patterns("bin"))
        (package / "bin").mkdir()
        self.packaged = self.script(package / "bin" / "dlock", f'echo packaged >&2; exec {shlex.quote(shutil.which(DLOCK))} "$@"')

    def python_with(self, *arguments, path):
        environment = {**os.environ, "PATH": str(path), "DLOCK_STORE": self.store}
        command = [sys.executable, "-B", *arguments]
        site = self.folder / "site"
        return subprocess.run(command, cwd=site, env=environment, capture_output=True, text=True, timeout=WAIT, check=False)

    def test_the_module_passes_arguments_signals_and_the_status_on(self):
        result = self.python_with(*MODULE, "run", "a", "--", "/bin/sh", "-c", "kill -PIPE $$", path=self.folder)
        self.assertIn(result.returncode, (-signal.SIGPIPE, 128 + signal.SIGPIPE))
        self.assertIn("packaged", result.stderr)

    def test_without_its_execute_bit_the_one_on_the_path_is_used_or_chmod_is_named(self):
        self.packaged.chmod(0o644)
        for arguments in (CLIENT, [*MODULE, "--version"]):
            self.assertEqual(self.python_with(*arguments, path=self.folder).returncode, 0)
            result = self.python_with(*arguments, path=self.folder / "site")
            self.assertNotEqual(result.returncode, 0)
            self.assertIn("chmod +x", result.stderr)

    def test_without_any_dlock_the_module_says_what_to_install(self):
        self.packaged.unlink()
        result = self.python_with(*MODULE, "--version", path=self.folder / "site")
        self.assertEqual(result.returncode, 127)
        self.assertIn("Install the wheel", result.stderr)
