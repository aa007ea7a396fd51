"""The examples of docs/guides/jobs.md. A period can end during a test, so the tests compare runs with periods."""

import json
import re
import shlex
import signal
from datetime import date, timedelta

from manual import PageTests, code_blocks, runs
from web import WebTest

LANGUAGES = ("sh", "python", "js")
GUNICORN = "A daily job under gunicorn"
WORKERS = 4


class JobsPageTest(PageTests, WebTest):
    page = "docs/guides/jobs.md"

    def last_run(self, name):
        return json.loads(self.dlock("status", "--json", name).stdout)["last_run"]

    def second_run(self, name, work):
        """Runs the example until two starts fall into one period, and returns the output of the second."""
        slot = None
        while True:
            output = self.run_to_end(*self.example()).output()
            previous, slot = slot, self.last_run(name)["slot"]
            self.assertEqual(work in output, slot != previous, output)
            if slot == previous:
                return output

    @runs("Scheduled jobs", *LANGUAGES)
    def test_only_the_first_start_of_a_day_runs_the_job(self, language):
        self.write_script("report.sh", "echo sending the report")
        self.second_run("report", "sending the report")
        self.assertRegex(self.last_run("report")["slot"], r"T00:00:00")

    @runs("Which period is it?", *LANGUAGES)
    def test_the_job_gets_the_first_day_of_the_month_in_its_zone(self, language):
        self.environment["TZ"] = "UTC"
        self.write_script("bill.sh", 'echo "billing up to $2"')
        [day] = self.run_to_end(*self.example()).lines("billing up to")
        self.assertRegex(day, r"^\d{4}-\d\d-01$")

    @runs("If the job has already run", *LANGUAGES)
    def test_a_skipped_start_shows_the_last_run(self, language):
        self.write_script("nightly.sh", "echo running the job")
        output = self.second_run("nightly", "running the job")
        self.assertRegex(output, r"last run.*exit code 0")

    @runs("If the job has already run", *LANGUAGES)
    def test_a_skipped_start_reports_a_failed_run(self, language):
        self.write_script("nightly.sh", "echo running the job")
        self.assertEqual(self.dlock("run", "--once-each", "day", "nightly", "-c", "exit 3").returncode, 3)
        start = self.start(*self.example())
        self.wait_until("the end of the start", start.has_ended)
        if self.last_run("nightly")["failed"]:
            self.assertIn("has failed", start.output())
            self.assertEqual(start.popen.returncode, 3 if language == "sh" else 0)

    @runs("Find and repeat a failed run", *LANGUAGES)
    def test_a_failed_day_is_found_and_repeated_and_today_still_runs(self, language):
        day = str(date.today() - timedelta(days=2))
        job = ["run", "--once-each", "day", "--zone", "Europe/Berlin"]
        self.assertEqual(self.dlock(*job, "--period", day, "invoices", "-c", "exit 3").returncode, 3)

        self.write_script("bill.sh", 'echo "billing ${DLOCK_PERIOD_START%%T*}"')
        self.blocks = [self.blocks[0].replace("2027-01-07", day)]
        repair = self.run_to_end(*self.example())
        self.assertRegex(repair.output(), rf"{day}T00:00\+0[12]:00 .*(exit code|ended) 3")
        self.assertEqual(repair.lines("billing"), [day])
        self.assertFalse(self.last_run("invoices")["failed"])
        self.assertEqual(self.dlock(*job, "invoices", "--", "echo", "today").stdout, "today\n")

    @runs("If the job fails", *LANGUAGES)
    def test_a_failed_job_is_retried_until_it_has_succeeded(self, language):
        [example] = self.blocks
        self.write_script("clean-up.sh", "echo broken; exit 1")
        self.blocks = [example.replace("print(", "raise OSError('broken', ").replace("console.log(", "throw Error('broken', ")]
        failing = self.start(*self.example())
        self.wait_until("the failure", failing.has_ended)
        self.assertEqual(failing.popen.returncode, 1)
        self.assertIn("broken", failing.output())

        self.write_script("clean-up.sh", "echo cleaning up")
        self.blocks = [example]
        self.second_run("clean-up", "cleaning up")

    @runs("Notice a hung job", "sh")
    def test_an_overlap_is_silent_and_an_old_holder_is_reported(self, language):
        command = shlex.split(self.blocks[0])[5:]
        self.write_script("sync.sh", "echo synced")
        rival = self.start_rival("sync")
        self.assertEqual(self.run_to_end(*command).output(), "")

        alert = self.start(*["1ms" if word == "2h" else word for word in command])
        self.wait_until("the alert", alert.has_ended)
        self.assertEqual(alert.popen.returncode, 75)
        self.assertIn(f"pid {rival.popen.pid}", alert.output())

    @runs("Notice a hung job", "sh")
    def test_a_script_that_takes_the_lock_again_is_told_so(self, language):
        self.write_script("sync.sh", "dlock run --quiet --no-wait --conflict-exit-code 0 sync -- echo synced")
        output = self.run_to_end(*shlex.split(self.blocks[0])[5:]).output()
        self.assertIn("an enclosing dlock holds", output)
        self.assertNotIn("synced", output)

    def serve_until_each_worker_has_tried(self, stop_signal):
        """Starts gunicorn with the page's command, and returns the days for which it has sent a report."""
        [command] = code_blocks(self.page)[GUNICORN, "sh"]
        self.serve_with_gunicorn("--log-level=debug", *shlex.split(command)[1:])

        def attempts():
            return len(re.findall("sent the report for|skipped the report", self.server.output()))

        self.wait_until("an attempt of each worker", lambda: attempts() >= WORKERS, needs=[self.server])
        self.assertEqual(self.reply(self.request("")), "hello\n")
        self.server.popen.send_signal(stop_signal)
        self.expect_success(self.server)
        return re.findall(r"sent the report for (\d{4}-\d\d-\d\d) from worker \d+", self.server.output())

    @runs(GUNICORN, "python")
    def test_four_workers_send_one_report_a_day_and_a_restart_does_not_repeat_it(self, language):
        application, configuration = self.blocks
        (self.folder / "app.py").write_text(application)
        (self.folder / "gunicorn.conf.py").write_text(configuration)

        days = self.serve_until_each_worker_has_tried(signal.SIGINT)
        self.expect(days, "No worker has sent the report.")
        days += self.serve_until_each_worker_has_tried(signal.SIGTERM)
        self.assertEqual(len(days), len(set(days)), days)
        self.assertEqual(self.last_run("daily-report")["slot"][:10], max(days))

    @runs(GUNICORN, "python")
    def test_a_worker_that_exits_while_it_waits_for_the_day_leaves_it_without_a_run(self, language):
        application, configuration = self.blocks
        early_call = "per=86400, start=datetime.now(timezone.utc) + timedelta(seconds=29)"
        imports = "from datetime import datetime, timedelta, timezone\n"
        (self.folder / "app.py").write_text(application)
        (self.folder / "gunicorn.conf.py").write_text(imports + configuration.replace('each="day"', early_call))

        self.serve_with_gunicorn("--config=gunicorn.conf.py", "--workers=1", "app:application")
        self.assertEqual(self.reply(self.request("")), "hello\n")
        self.server.popen.send_signal(signal.SIGTERM)
        self.expect_success(self.server)
        self.assertNotRegex(self.server.output(), "sent the report|the report failed")
