"""Runs the recipes in Examples/python as they are."""

import os
import signal

from broker import BrokerTest
from support import ROOT
from web import WebTest

EXAMPLES = ROOT / "Examples/python"
WORKERS = 4


class SchedulerTest(WebTest):
    def leader(self, term):
        """Waits for that term and two of its reports, and returns its pid. Until then, no other scheduler has started."""
        pid = self.wait_for_lines(self.server, "scheduler started in", term)[term - 1]
        self.wait_for_waiters("scheduler", WORKERS - 1, needs=[self.server])
        self.wait_until(f"two reports from {pid}", lambda: len(self.periods(pid)) >= 2, needs=[self.server])
        self.expect(len(self.server.lines("scheduler started in")) == term, "Two schedulers run.")
        return pid

    def periods(self, pid=None):
        reports = [line.split(" from ") for line in self.server.lines("report for")]
        return [period for period, sender in reports if pid in (None, sender)]

    def test_one_of_four_workers_schedules_through_a_kill_and_a_loss_and_no_period_runs_twice(self):
        self.environment["REPORT_SECONDS"] = "0.5"
        # An unbuffered print writes its line break separately, so the lines of two workers could mix.
        self.environment.pop("PYTHONUNBUFFERED", None)
        options = [f"--config={EXAMPLES}/gunicorn_scheduler.py", f"--workers={WORKERS}"]
        self.serve_with_gunicorn(*options, "web_app")

        first = self.leader(term=1)
        os.kill(int(first), signal.SIGKILL)
        second = self.leader(term=2)

        forced = self.dlock("release", "--force", "scheduler")
        self.expect(forced.returncode == 0, forced.stderr)
        stopped = self.wait_for_lines(self.server, "scheduler stopped in")
        self.expect(stopped == [second], "The leader has not stopped its scheduler after the loss.")
        third = self.leader(term=3)

        self.stop_server()
        self.expect(third in self.server.lines("scheduler stopped in"), "The shutdown has not stopped the scheduler.")
        self.expect(len({first, second, third}) == 3, "No other worker has taken over.")
        self.expect(len(set(self.periods())) == len(self.periods()), "A period has run twice.")


class CeleryTaskTest(BrokerTest):
    def test_a_second_call_is_retried_until_the_first_has_ended(self):
        self.environment["PYTHONPATH"] += f":{EXAMPLES}"
        self.start_celery("celery_tasks", "--concurrency=2", "--loglevel=INFO", "--without-mingle")
        slow, quick = self.folder / "slow.csv", self.folder / "quick.csv"
        os.mkfifo(slow)
        quick.write_text("3,pears\n")

        first = self.call("celery_tasks.import_orders", slow)
        self.wait_until("the first call's lock", self.is_import_locked, needs=[self.worker, first])
        second = self.call("celery_tasks.import_orders", quick)
        self.wait_until("a retry", lambda: "retry: Retry in" in self.worker.output(), needs=[self.worker, first, second])
        self.expect("importing" not in self.worker.output(), "The calls overlap.")

        self.run_to_end("sh", "-c", r"printf '1,apples\n2,plums\n' >slow.csv")
        self.expect_results([first, second], ["2", "1"])

    def is_import_locked(self):
        return self.dlock("status", "--held-here", "import").returncode == 0
