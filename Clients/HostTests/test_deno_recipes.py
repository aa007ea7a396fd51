"""The recipes in Examples/deno, started with the commands from their comments."""

import json
import re
import shlex
import signal
import urllib.request

from support import ROOT, WAIT, HostTest

REPLICAS = 3
SENDING = "Sending the report of"
SENT = "Sent the report of"
SKIPPED = "Skipped the report:"


class DenoRecipeTest(HostTest):
    def command_of(self, example):
        """The command in the example's comment, without the example's own arguments."""
        path = f"Examples/deno/{example}"
        comment = re.search(rf"^// +deno (.* {re.escape(path)})", (ROOT / path).read_text(), re.MULTILINE)
        # Only an argument may tell the example of the store. In UTC, a day of Berlin begins on the day before.
        env = ["env", f"--chdir={ROOT}", "--unset=DLOCK_STORE", "TZ=UTC"]
        return [*env, self.program(".venv/bin/deno"), *shlex.split(comment[1])]

    def start_replica(self):
        return self.start(*self.command_of("replica.js"), self.environment["DLOCK_STORE"], 0)

    def wait_for_attempt(self, replica):
        self.wait_until("an attempt at the job", lambda: replica.lines(SENDING) or replica.lines(SKIPPED), needs=[replica])

    def stop(self, replicas):
        for replica in replicas:
            replica.popen.send_signal(signal.SIGTERM)
        for replica in replicas:
            self.expect_success(replica)
            self.expect("failed" not in replica.output(), "A report failed.")

    def last_run(self, replica):
        [address] = self.wait_for_lines(replica, "Listening on")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(address, timeout=WAIT) as response:
            return json.load(response)

    def test_replicas_send_one_report_a_day_and_a_restart_does_not_repeat_it(self):
        replicas = [self.start_replica() for _ in range(REPLICAS)]
        for replica in replicas:
            self.wait_for_attempt(replica)
        # The report usually still runs now, and must finish.
        self.stop(replicas)

        restarted = self.start_replica()
        self.wait_for_attempt(restarted)
        last_run = self.last_run(restarted)
        self.stop([restarted])

        begun = [day for replica in [*replicas, restarted] for day in replica.lines(SENDING)]
        sent = [day for replica in [*replicas, restarted] for day in replica.lines(SENT)]
        self.assertEqual(sent, begun)
        # Midnight may pass during the test, and bring a second day.
        self.expect(len(sent) == len(set(sent)) > 0, f"The reports are {sent}.")
        self.assertIn(last_run["pid"], [replica.popen.pid for replica in [*replicas, restarted]])
        self.assertGreater(max(sent), last_run["slot"][:10], "The report has the day of UTC.")
        self.expect_to_become_free("report")

    def test_a_unit_test_makes_a_lease_lost(self):
        self.environment["TMPDIR"] = str(self.folder)
        self.assertIn("1 passed", self.run_to_end(*self.command_of("loss.test.js")).output())
