"""The examples of docs/guides/elections.md."""

import os
import re
import shlex
import shutil
import signal

from manual import PageTests, code_blocks, runs
from support import ROOT, HostTest

LANGUAGES = ("sh", "python", "js")
DENO = "A leader in Deno on ZooKeeper"
SHUTDOWN = "Graceful shutdown"
LEADING = "leading in term"
REFERENCE_PRELUDE = """
import { setTimeout as sleep } from "node:timers/promises";
import { Locks } from "swift-distributed-locks";

const locks = new Locks();

function runScheduler(signal, token) {
  console.log(`leading in term ${token}`);
  return sleep(600_000, undefined, { signal });
}
"""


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

    def expect_term_to_end(self, *processes):
        for process in processes:
            process.popen.terminate()
            self.expect_success(process)
        self.expect_to_become_free("scheduler")

    def with_shutdown(self, example):
        """Puts the leader's function of `example` into the program that the page has for the shutdown."""
        [shutdown] = code_blocks(self.page)[SHUTDOWN, self.language]
        if self.language == "python":
            function = re.compile(r"^def run_scheduler.*?\n\n", re.MULTILINE | re.DOTALL)
            imports = ""
        else:
            function = re.compile(r"async \(\{.*\}\);\n", re.DOTALL)
            imports = example.splitlines(keepends=True)[0]
        program, count = function.subn(lambda _: function.search(example)[0], shutdown)
        self.assertEqual(count, 1)
        return imports + program

    @runs("Leader election", "python", "js")
    def test_the_first_example_ends_with_the_shutdown_of_the_page_also_after_a_loss(self, language):
        self.blocks = [self.with_shutdown(self.blocks[0])]
        first, second = self.start_leader_and_standby(self.example())
        self.revoke_leadership()
        self.expect_takeover(first, second)
        self.wait_for_waiters("scheduler", 1, needs=[first, second])
        self.expect_term_to_end(first, second)

    def test_the_leader_of_the_javascript_reference_ends_on_term_also_after_a_loss(self):
        declarations = (ROOT / "Clients/JavaScript/mod.d.ts").read_text()
        comments = re.sub(r"(?m)^ +\* ?", "", declarations)
        examples = re.findall(r"(?s)```js\n(.*?)```", comments)
        [fragment] = [code for code in examples if "locks.lead(" in code]
        (self.folder / "leader.mjs").write_text(REFERENCE_PRELUDE + fragment)
        first, second = self.start_leader_and_standby([self.program("node"), "leader.mjs"])
        self.revoke_leadership()
        self.expect_takeover(first, second)
        self.wait_for_waiters("scheduler", 1, needs=[first, second])
        self.expect_term_to_end(first, second)

    @runs("Leader election", "sh")
    def test_term_ends_the_command_of_a_leader(self, language):
        self.write_script("scheduler", f"trap 'exit 0' TERM; echo {LEADING} 1; while sleep 0.1; do :; done")
        leader = self.start(*shlex.split(self.blocks[0]))
        self.wait_for_lines(leader, LEADING)
        self.expect_term_to_end(leader)

    @runs(SHUTDOWN, "python", "js")
    def test_a_loss_and_term_let_a_leader_stop_its_work_and_term_ends_a_standby(self, language):
        first, second = self.start_leader_and_standby(self.example(), "started leading")
        self.revoke_leadership()
        self.wait_for_lines(second, "started leading")
        self.wait_for_waiters("scheduler", 1, needs=[first, second])
        self.expect_term_to_end(first, second)
        for process in (first, second):
            self.assertEqual(re.findall(r"^(\w+) leading$", process.output(), re.MULTILINE), ["started", "stopped"])

    @runs("A leader under FastAPI", "python")
    def test_a_lifespan_leads_hands_over_after_a_loss_and_shuts_down(self, language):
        (self.folder / "app.py").write_text(self.blocks[0])
        command = [self.program(".venv-hosts/bin/uvicorn"), "--host=127.0.0.1", "--port=0", "app:app"]
        first, second = self.start_leader_and_standby(command)
        self.revoke_leadership()
        self.expect_takeover(first, second)
        self.wait_for_waiters("scheduler", 1, needs=[first, second])

        # The first is a standby now. uvicorn ends by raising its signal again.
        for server in (first, second):
            self.wait_until("the start", lambda server=server: "Uvicorn running" in server.output(), needs=[server])
            server.popen.terminate()
            self.wait_until("the shutdown", server.has_ended)
            self.assertRegex(server.output(), "stopped leading(.|\n)*Application shutdown complete")
            self.assertNotIn("Traceback", server.output())
            self.assertEqual(len(server.lines(LEADING)), 1)
        self.expect_to_become_free("scheduler")

    def deno_command(self):
        """Saves the program, and returns the page's command for it. The command for ZooKeeper differs only in its store."""
        (self.folder / "leader.mjs").write_text(self.blocks[0])
        plain, on_zookeeper = (shlex.split(block) for block in code_blocks(self.page)[DENO, "sh"])
        self.assertRegex(on_zookeeper[0], "^DLOCK_STORE=zookeeper://")
        self.assertEqual(["DLOCK_STORE=local", *on_zookeeper[1:]], plain)
        return [self.program(".venv/bin/deno"), *plain[2:]]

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
        self.expect_term_to_end(first)
