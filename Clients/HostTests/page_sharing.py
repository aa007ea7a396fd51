"""The examples of the guide to sharing a machine."""

import json
import os
import shlex

from manual import PageTests, code_blocks, runs
from support import BUSY_EXIT_CODE, DLOCK, HostTest

LOST_EXIT_CODE = 80
WORK = 'echo "working $PORT"; read line'
# Runs the container's command on the host, with the mounted folder as its store.
DOCKER = """
while [ "$1" != my-image ]; do
    case $1 in --volume) volume=$2 ;; --env) variable=$2 ;; esac
    shift
done
shift
[ "$variable" = "DLOCK_STORE=${volume#*:}" ] && DLOCK_STORE=${volume%:*} exec "$@"
"""


class SharingPageTests(PageTests, HostTest):
    page = "docs/guides/sharing-a-machine.md"
    languages = ("sh",)

    def setUp(self):
        super().setUp()
        self.environment = {name: value for name, value in self.environment.items() if not name.startswith(("GIT_", "MAKE", "PORT"))}
        self.environment["HOME"] = str(self.folder)
        for name in ("build.sh", "test.sh", "browser-tests.sh"):
            self.write_script(name, WORK)

    def start_work(self, *command):
        work = self.start(*command)
        self.wait_for_lines(work, "working")
        return work

    def start_builds(self, count):
        return [self.start_work(DLOCK, "run", "--permits", "2", "builds", "--", "./build.sh") for _ in range(count)]

    def labels(self):
        return [holder["label"] for holder in json.loads(self.dlock("status", "--json", "builds").stdout)["holders"]]

    def expect_to_wait_for(self, holder, name, command):
        waiter = self.start(*command)
        self.wait_for_waiters(name, 1, needs=[waiter])
        self.assertEqual(waiter.lines("working"), [])
        self.release_rival(holder)
        self.wait_for_lines(waiter, "working")
        return waiter

    def expect_exit_code(self, code, command):
        process = self.start(*command)
        self.wait_until("the end of the example", process.has_ended)
        self.expect(process.popen.returncode == code, f"Expected exit code {code}, but got {process.popen.returncode}.")
        return process

    @runs("Limit heavy builds", "sh")
    def test_a_third_build_waits(self, language):
        command = self.example()
        builds = [self.start_work(*command) for _ in range(2)]
        self.expect_to_wait_for(builds[0], "builds", command)

    @runs("Share a test database", "sh")
    def test_worktrees_share_a_lock_and_repositories_do_not(self, language):
        git = self.program("git")
        for repository in ("shop", "blog"):
            self.run_to_end(git, "init", repository)
        author = ("-c", "user.name=test", "-c", "user.email=test@example.org")
        self.run_to_end(git, "-C", "shop", *author, "commit", "--allow-empty", "-m", "Begin")
        self.run_to_end(git, "-C", "shop", "worktree", "add", "../fix-login")
        example = shlex.join(map(str, self.example()))
        commands = {}
        for folder in ("shop", "blog", "fix-login"):
            self.write_script(f"{folder}/integration-tests.sh", WORK)
            commands[folder] = ["sh", "-c", f"cd {folder} && exec {example}"]
        holder = self.start_work(*commands["shop"])
        self.start_work(*commands["blog"])
        self.expect_to_wait_for(holder, f"test-db:{self.folder.resolve()}/shop/.git", commands["fix-login"])

    @runs("Give each test run a port", "sh")
    def test_each_run_has_its_own_port(self, language):
        command = self.example()
        tests = [self.start_work(*command) for _ in range(4)]
        self.assertEqual([test.lines("working") for test in tests], [["8001"], ["8002"], ["8003"], ["8004"]])
        self.assertEqual(self.expect_to_wait_for(tests[2], "ports", command).lines("working"), ["8003"])

    @runs("See who holds what", "sh")
    def test_the_label_names_the_worktree(self, language):
        self.start_work(*self.example())
        self.assertEqual(self.labels(), [f"{self.folder.name}: build"])

    @runs("Set timeouts", "sh")
    def test_the_timeouts_end_a_wait_and_a_build(self, language):
        [printed] = self.blocks
        self.release_rival(self.start_work(*self.example()))
        self.blocks = [printed.replace("--hold-at-most 30m", "--hold-at-most 1s"), printed.replace("--wait 5m", "--wait 200ms")]
        self.expect_exit_code(LOST_EXIT_CODE, self.example(0))
        self.start_builds(2)
        waiter = self.expect_exit_code(BUSY_EXIT_CODE, self.example(1))
        self.assertIn("dlock: timed out", waiter.output())
        self.assertEqual(waiter.lines("working"), [])

    @runs("One wrapper for make and agents", "sh")
    def test_the_wrapper_takes_one_permit_even_if_it_is_nested(self, language):
        make = self.program("make")
        self.write_script("heavy", self.blocks[0])
        [makefile] = code_blocks(self.page)["One wrapper for make and agents", "make"]
        (self.folder / "Makefile").write_text(makefile)
        nested = self.start_work("./heavy", "make", "test")
        self.assertEqual(self.labels(), [f"{self.folder.name}: make"])
        self.start_work(make, "build")
        self.expect_to_wait_for(nested, "builds", [make, "test"])

    @runs("Containers, sandboxes and other users", "sh")
    def test_a_build_on_the_mounted_folder_waits_for_those_outside(self, language):
        self.write_script("docker", DOCKER)
        self.environment["PATH"] = f"{self.folder}{os.pathsep}{self.environment['PATH']}"
        (self.folder / ".local/state").mkdir(parents=True)
        self.environment["DLOCK_STORE"] = str(self.folder / ".local/state/dlock")
        self.expect_to_wait_for(self.start_builds(2)[0], "builds", self.example())
