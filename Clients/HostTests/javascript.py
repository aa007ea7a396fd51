"""The scenarios that all ways to load the JavaScript client share."""

import platform
import shutil

from support import DLOCK, PROGRAMS, ROOT, HostTest

CLIENT = ROOT / "Clients/JavaScript"
PACKAGE = "swift-distributed-locks"
PLATFORM_PACKAGE = f"{PACKAGE}-linux-{'arm64' if platform.machine() == 'aarch64' else 'x64'}"
PROCESSES = 2
CALLS = 2


class JavaScriptTest(HostTest):
    def copy_programs(self, *names):
        """In the test's folder, they find the package in its node_modules."""
        for name in names:
            shutil.copy(PROGRAMS / name, self.folder)

    def install_packaged_dlock(self):
        """Stands in for the second tarball."""
        folder = self.folder / "node_modules" / PLATFORM_PACKAGE / "bin"
        folder.mkdir(parents=True)
        (folder / "dlock").symlink_to(DLOCK)

    def expect_lock_without_dlock_on_path(self, *program):
        """`program` ends up in `run` of programs/work.mjs. Its PATH has only what the referee needs."""
        folder = self.folder / "path"
        if not folder.exists():
            folder.mkdir()
            for name in "flock", "sleep":
                (folder / name).symlink_to(self.program(name))
        caller = self.start("env", f"PATH={folder}", *program, "takeTurn", self.name("packaged"), 1)
        self.expect_results([caller], ["alone"])

    def expect_locks_to_work(self, *program):
        """`program` ends up in `run` of programs/work.mjs."""
        self.expect_turns(PROCESSES * CALLS, lambda name: [self.start(*program, "takeTurn", name, CALLS) for _ in range(PROCESSES)])
        self.expect_loss_to_be_seen(lambda name: self.start(*program, "holdUntilLost", name, 1))
