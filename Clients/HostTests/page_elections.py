"""The examples of docs/guides/elections.md."""

import os
import shlex
import shutil
import signal

from manual import PageTests, code_blocks, runs
from support import ROOT, HostTest

LANGUAGES = ("sh", "python", "js")
DENO = "A leader in Deno on ZooKeeper"
LEADING = "leading in term"


class ElectionsPageTest(PageTests, HostTest):
    page = "docs/guides/elections.md"

    def start_leader_and_standby(self, command, announcement=LEADING):
        leader = self.start(*command)
        self.wait_for_lines(leader, announcement)
        standby = self.start(*command)
        self.wait_for_waiters("scheduler", 1, needs=[leader, standby])
        self.assertEqual(standby.lines(announcement), [])
        return leader, standby

    def expect_takeover(self, leader, standby):
        term = self.wait_for_lines(standby, LEADING)[-1]
        self.assertGreater(int(term), int(leader.lines(LEADING)[-1]))

    def revoke_leadership(self):
        forced = self.dlock("release", "--force", "scheduler")
        self.expect(forced.returncode == 0, forced.stderr)

    @runs("Leader election", *LANGUAGES)
    def test_a_standby_takes_over_after_a_loss_and_after_a_kill(self, language):
        self.write_script("scheduler", f'echo "{LEADING} $DLOCK_TOKEN"; exec sleep 600')
        first, second = self.start_leader_and_standby(self.example())
        self.assertIn("10.0.0.3:8080", self.dlock("status", "scheduler").stdout)

        self.revoke_leadership()
        self.expect_takeover(first, second)
        self.wait_for_waiters("scheduler", 1, needs=[first, second])

        second.kill()
        self.wait_for_lines(first, LEADING, 2)
        self.expect_takeover(second, first)

    @runs("Observing the leader", *LANGUAGES)
    def test_an_observer_sees_the_address_of_the_leader(self, language):
        self.assertRegex(self.run_to_end(*self.example()).output(), "free|there is no leader")
        leader = self.start("dlock", "lead", "--label", "10.0.0.3:8080", "scheduler", "-c", "echo leading; read line")
        self.wait_for_lines(leader, "leading")
        self.assertIn("10.0.0.3:8080", self.run_to_end(*self.example()).output())

    @runs("Graceful shutdown", "python", "js")
    def test_term_ends_a_standby_and_lets_a_leader_stop_its_work(self, language):
        leader, standby = self.start_leader_and_standby(self.example(), "started leading")
        standby.popen.terminate()
        self.expect_success(standby)
        self.assertEqual(standby.output(), "")

        leader.popen.terminate()
        self.expect_success(leader)
        self.assertEqual(leader.output(), "started leading\nstopped leading\n")
        self.expect_to_become_free("scheduler")

    def deno_command(self):
        """Saves the program, and returns the page's command for it. The command for ZooKeeper only adds the store."""
        (self.folder / "leader.mjs").write_text(self.blocks[0])
        plain, on_zookeeper = (shlex.split(block) for block in code_blocks(self.page)[DENO, "sh"])
        self.assertRegex(on_zookeeper[0], "^DLOCK_STORE=zookeeper://")
        self.assertEqual(on_zookeeper[1:], plain)
        return [self.program(".venv/bin/deno"), *plain[1:]]

    @runs(DENO, "js")
    def test_deno_with_the_npm_package_hands_over_on_ctrl_c(self, language):
        (self.folder / "package.json").write_text('{"dependencies": {"swift-distributed-locks": "file:client.tgz"}}')
        leader, standby = self.start_leader_and_standby(self.deno_command())
        self.wait_for_lines(leader, "scheduling")
        self.assertEqual(standby.output(), "campaigning\n")

        os.killpg(leader.popen.pid, signal.SIGINT)
        self.expect_success(leader)
        self.assertTrue(leader.output().endswith("stopped leading\n"), leader.output())
        self.expect_takeover(leader, standby)

    @runs(DENO, "js")
    def test_deno_with_an_import_map_stops_after_a_loss_and_takes_over_after_a_kill(self, language):
        shutil.rmtree(self.folder / "node_modules")
        [imports] = code_blocks(self.page)[DENO, "json"]
        (self.folder / "deno.json").write_text(imports.replace("/path/to/checkout", str(ROOT)))
        first, second = self.start_leader_and_standby(self.deno_command())

        self.revoke_leadership()
        self.wait_for_lines(first, "stopped leading")
        self.expect_takeover(first, second)
        self.wait_for_waiters("scheduler", 1, needs=[first, second])

        second.popen.kill()
        self.wait_for_lines(first, LEADING, 2)
        self.expect_takeover(second, first)
