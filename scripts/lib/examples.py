# SPDX-License-Identifier: Apache-2.0
"""Tests the examples that are no part of the Swift tests: examples.py BUILD

BUILD is the folder with dlock and OrderServer. Files for Kubernetes, systemd and CI are checked against their schemas, and their
commands are run, failed and cancelled. The servers are started on a real Redis.
"""

import concurrent.futures
import contextlib
import datetime
import http.client
import json
import os
import pathlib
import re
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from typing import Any

import yaml

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2]))

from Benchmarks.servers.processes import free_port, wait_until
from Benchmarks.servers.redis import Server

BUILD = pathlib.Path(sys.argv[1]).resolve()
EXAMPLES = pathlib.Path("Examples").resolve()
DOCS = pathlib.Path("docs").resolve()
UNIT = pathlib.Path("scripts/lib/package/dlock@.service").resolve()
TOOLS = pathlib.Path(sys.executable).parent
HOSTS = pathlib.Path(".venv-hosts/bin").absolute()


def load(name: str) -> Any:
    """The last document of a file."""
    return list(yaml.safe_load_all((EXAMPLES / name).read_text()))[-1]


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.stack = self.enterContext(contextlib.ExitStack())
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.redis = Server(self.stack, "appendonly yes")
        self.environment = {"PATH": f"{BUILD}:{os.environ['PATH']}", "DLOCK_STORE": f"redis://{self.redis.address}"}

    def succeed(self, *words: object) -> str:
        command = [str(word) for word in words]
        done = subprocess.run(
            command, cwd=self.folder, env=self.environment, capture_output=True, text=True, timeout=120, check=False
        )
        self.assertEqual(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr


class Deployments(Case):
    def setUp(self) -> None:
        super().setUp()
        for name in ["report.sh", "deploy.sh", "scheduler"]:
            (self.folder / name).write_text('#!/bin/sh\necho "ran with $DLOCK_TOKEN"\n')
            (self.folder / name).chmod(0o700)

    def runs(self, *words: object) -> bool:
        """Whether a command has run its program under a lock."""
        return re.search(r"ran with \d+", self.succeed(*words)) is not None

    def test_a_retry_of_the_cronjob_waits_for_the_lock_of_the_failed_pod(self) -> None:
        self.succeed(TOOLS / "kubernetes-validate", "--strict", EXAMPLES / "kubernetes/cronjob.yaml")
        command = load("kubernetes/cronjob.yaml")["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]["command"]
        self.assertTrue(self.runs(*command))
        self.redis.ask("SET", "report", "another")
        self.script("report.sh", "touch finished")
        retry = self.start(*command)
        wait_until("waiter", lambda: retry.poll() is not None or self.count("report", "waiters") == 1)
        self.assertIsNone(retry.poll())
        self.redis.ask("DEL", "report")
        self.assertEqual(retry.wait(60), 0)
        self.assertTrue((self.folder / "finished").exists())

    def test_a_pod_that_is_no_leader_is_ready_and_alive(self) -> None:
        self.succeed(TOOLS / "kubernetes-validate", "--strict", EXAMPLES / "kubernetes/leader.yaml")
        container = load("kubernetes/leader.yaml")["spec"]["template"]["spec"]["containers"][0]
        self.assertTrue(self.runs(*container["command"]))
        self.redis.ask("SET", "scheduler", "another")
        self.succeed(*container["readinessProbe"]["exec"]["command"])
        self.environment["PATH"] = f"{self.folder}:{self.environment['PATH']}"

        def is_alive(curl: int) -> bool:
            """The result of the probe, if the request to the command has this exit code."""
            self.script("curl", f"exit {curl}")
            command = container["livenessProbe"]["exec"]["command"]
            return subprocess.run(command, env=self.environment, capture_output=True, timeout=120, check=False).returncode == 0

        self.assertTrue(is_alive(7))
        self.redis.ask("DEL", "scheduler")
        self.script("scheduler", "exec sleep 600")
        self.start(*container["command"])
        wait_until("failing probe of a leader that does not answer", lambda: not is_alive(7))
        self.assertTrue(is_alive(0))
        self.redis.process.kill()
        self.assertTrue(is_alive(7))

    def test_the_alert_rules_pass_their_tests_and_use_what_the_unit_exports(self) -> None:
        self.succeed("promtool", "test", "rules", EXAMPLES / "prometheus/alerts.test.yml")
        self.succeed("dlock", "run", "--once-each", "month", "--zone", "Europe/Berlin", "monthly-report", "--", "true")
        self.assertEqual(self.start("dlock", "run", "--once-each", "day", "--at-least-once", "report", "--", "false").wait(60), 1)
        unit = (EXAMPLES / "systemd/dlock-metrics.service").read_text()
        (line,) = re.findall(r"^ExecStart=(.*)$", unit, re.MULTILINE)
        self.succeed(*shlex.split(line))
        self.succeed("sh", "-c", "promtool check metrics <dlock.prom")
        metrics = (self.folder / "dlock.prom").read_text()
        for series in re.findall(r'dlock_\w+(?:{name="[^"]+"})?', (EXAMPLES / "prometheus/alerts.yml").read_text()):
            self.assertIn(f"\n{series}", metrics)
        self.redis.process.kill()
        self.assertEqual(self.start(*shlex.split(line)).wait(60), 69)
        self.assertEqual((self.folder / "dlock.prom").read_text(), metrics)

    def test_units_are_valid_and_the_timer_runs_once_a_day(self) -> None:
        (self.folder / "dlock").symlink_to(BUILD / "dlock")
        commands = {}
        for unit in (EXAMPLES / "systemd").iterdir():
            text = unit.read_text().replace("=dlock ", "=/usr/local/bin/dlock ").replace("/usr/local/bin", str(self.folder))
            (self.folder / unit.name).write_text(text)
            commands[unit.name] = shlex.split("".join(re.findall(r"^ExecStart=(.*)$", text, re.MULTILINE)))
        # Unknown keys get only a warning.
        self.assertNotIn(str(self.folder), self.succeed("systemd-analyze", "verify", *[self.folder / name for name in commands]))
        self.assertTrue(self.runs(*commands["scheduler.service"]))
        # A day may end between two starts, but not twice.
        runs = [self.runs(*commands["report.service"]) for _ in range(3)]
        self.assertTrue(runs[0] and not all(runs), runs)

    def test_workflows_are_valid_and_deploy(self) -> None:
        for schema, file in [("github-workflows", "ci/github.yml"), ("gitlab-ci", "ci/gitlab.yml")]:
            self.succeed(TOOLS / "check-jsonschema", "--builtin-schema", f"vendor.{schema}", EXAMPLES / file)
        self.environment |= {"GITHUB_WORKFLOW": "deploy", "GITHUB_RUN_ID": "7", "CI_PIPELINE_URL": "pipelines/7"}
        for line in [load("ci/github.yml")["jobs"]["deploy"]["steps"][-1]["run"], load("ci/gitlab.yml")["deploy"]["script"][0]]:
            self.environment |= {"GITHUB_RUN_NUMBER": "7", "CI_PIPELINE_ID": "7"}
            self.assertTrue(self.runs("sh", "-c", line))
            self.environment |= {"GITHUB_RUN_NUMBER": "6", "CI_PIPELINE_ID": "6"}
            self.assertEqual(self.start("sh", "-c", line).wait(60), 75)

    def start(self, *words: object) -> subprocess.Popen[bytes]:
        """Starts a command in a process group of its own, which ends with the test."""
        # A test that was started in the background would pass on that INT is ignored.
        command = ["env", "--default-signal=INT", *map(str, words)]
        process = subprocess.Popen(command, cwd=self.folder, env=self.environment, stderr=subprocess.DEVNULL, start_new_session=True)

        def end() -> None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

        self.stack.callback(end)
        return process

    def script(self, name: str, text: str) -> None:
        (self.folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.folder / name).chmod(0o700)

    def count(self, name: str, role: str) -> int:
        return len(json.loads(self.succeed("dlock", "status", "--json", name))[role])

    def test_each_timer_starts_once_in_each_period_in_every_time_zone(self) -> None:
        for file in [EXAMPLES / "systemd/report.timer", UNIT, DOCS / "operating/deployment.md"]:
            (calendar,) = re.findall(r"OnCalendar=(.*)", file.read_text())
            for zone in ["Europe/London", "Atlantic/Azores", "America/New_York"]:
                self.environment["TZ"] = zone
                starts = self.succeed("systemd-analyze", "calendar", "--iterations=365", "--base-time=2027-01-01 12:00", calendar)
                days = [datetime.date.fromisoformat(day).toordinal() for day in re.findall(r"in UTC\): \w+ (\S+)", starts)]
                self.assertEqual(days, list(range(days[0], days[0] + 365)), f"{file} in {zone}")

    def test_each_service_waits_for_the_network(self) -> None:
        for unit in [UNIT, *(EXAMPLES / "systemd").glob("*.service")]:
            lines = unit.read_text().splitlines()
            self.assertTrue({"Wants=network-online.target", "After=network-online.target"} <= set(lines), unit)

    def test_the_documented_job_of_the_packaged_unit_runs_once_a_day(self) -> None:
        job = dict(re.findall(r"^(COMMAND|OPTIONS)=(.*)$", (DOCS / "operating/deployment.md").read_text(), re.MULTILINE))
        (line,) = re.findall(r"^ExecStart=/usr/bin/(.*)$", UNIT.read_text().replace("%i", "report"), re.MULTILINE)
        # systemd splits the value of a variable into words, and expands nothing in it.
        parts = [shlex.split(job[word[1:]]) if word.startswith("$") else [word] for word in line.split()]
        command = [word.replace("/usr/local/bin", ".") for part in parts for word in part]
        runs = [self.runs(*command) for _ in range(3)]
        self.assertTrue(runs[0] and not all(runs), runs)

    def test_a_workflow_that_is_cancelled_neither_deploys_nor_keeps_the_lock(self) -> None:
        self.script("deploy.sh", "touch began; exec sleep 600")
        began = self.folder / "began"
        self.environment |= {"GITHUB_RUN_NUMBER": "7", "CI_PIPELINE_ID": "7"}
        steps = [
            (load("ci/github.yml")["jobs"]["deploy"]["steps"][-1]["run"], signal.SIGINT),
            (load("ci/gitlab.yml")["deploy"]["script"][-1], signal.SIGTERM),
        ]
        for line, number in steps:
            self.script("step.sh", line)
            self.redis.ask("SET", "deploy", "another")
            step = self.start("bash", "-e", "step.sh")
            wait_until("waiter", lambda: self.count("deploy", "waiters") == 1)
            # The least that a runner does: it signals the shell alone.
            step.send_signal(number)
            self.assertNotEqual(step.wait(60), 0)
            self.assertEqual(self.count("deploy", "waiters"), 0)
            self.redis.ask("DEL", "deploy")
            self.assertFalse(began.exists())

            step = self.start("bash", "-e", "step.sh")
            wait_until("deployment", began.exists)
            step.send_signal(number)
            self.assertNotEqual(step.wait(60), 0)
            self.assertEqual(self.count("deploy", "holders"), 0)
            began.unlink()

    def test_a_failed_migration_is_repeated_and_the_service_waits_for_it(self) -> None:
        pod = load("kubernetes/migration.yaml")["spec"]["template"]["spec"]
        (line,) = re.findall(r"`(dlock run [^`]* \./migrate && [^`]*)`", (DOCS / "guides/jobs.md").read_text())
        self.environment["VERSION"] = "v43"
        self.script("service", "true")
        runs = self.folder / "runs"
        for command in [pod["initContainers"][0]["command"], ["sh", "-c", line]]:
            self.script("migrate", "exit 3")
            self.assertEqual(self.start(*command).wait(60), 3)
            self.script("migrate", "echo ran >>runs; until [ -e end ]; do sleep 0.05; done")
            pods = [self.start(*command) for _ in range(2)]
            wait_until("waiting pod", lambda: runs.exists() and self.count("migrate", "waiters") == 1)
            self.assertEqual([pod.poll() for pod in pods], [None, None])
            (self.folder / "end").touch()
            self.assertEqual([pod.wait(60) for pod in [*pods, self.start(*command)]], [0, 0, 0])
            self.assertEqual(runs.read_text(), "ran\n")
            runs.unlink()
            (self.folder / "end").unlink()


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def request(port: int, method: str, path: str) -> tuple[int, str]:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as connection:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.read().decode()


def ship(port: int, order: int) -> int:
    return request(port, "POST", f"/orders/{order}/ship")[0]


def pay(port: int, order: int) -> str:
    return request(port, "POST", f"/orders/{order}/payment")[1]


class OrderServer(Case):
    def start(self) -> tuple[subprocess.Popen[bytes], int]:
        port = free_port()
        log = self.stack.enter_context((self.folder / "log").open("a"))
        server = subprocess.Popen([BUILD / "OrderServer"], env={**self.environment, "HTTP_PORT": str(port)}, stdout=log, stderr=log)
        self.stack.callback(server.wait)
        self.stack.callback(server.kill)
        wait_until("order server", lambda: listens(port))
        return server, port

    def test_conflict_and_outage(self) -> None:
        _, port = self.start()
        self.redis.ask("SET", "orders/42", "another")
        # A machine that stands still makes the answer of the store late, which is 503.
        wait_until("conflict", lambda: ship(port, 42) == 409)
        self.redis.process.kill()
        self.assertEqual(ship(port, 43), 503)

    def test_a_shutdown_ends_the_leader_first_and_a_request_finishes_under_its_lock(self) -> None:
        server, port = self.start()
        wait_until("leader", lambda: self.redis.ask("EXISTS", "outbox") == "1")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            request = pool.submit(ship, port, 42)
            wait_until("lock", lambda: request.done() or self.redis.ask("EXISTS", "orders/42") == "1")
            server.terminate()
            wait_until("closed port", lambda: not listens(port))
            self.assertEqual(self.redis.ask("EXISTS", "outbox"), "0")
            self.assertEqual(request.result(), 200)
        self.assertEqual(server.wait(120), 0)
        self.assertEqual(self.redis.ask("EXISTS", "orders/42"), "0")


class Shop(Case):
    def setUp(self) -> None:
        super().setUp()
        self.environment["PYTHONPATH"] = f"{EXAMPLES}/python/shop:{EXAMPLES.parent}/Clients/Python"
        self.environment["PYTHONDONTWRITEBYTECODE"] = "1"
        self.log = self.folder / "log"

    def start(self) -> tuple[subprocess.Popen[bytes], int]:
        port = free_port()
        log = self.stack.enter_context(self.log.open("a"))
        command = [str(HOSTS / "uvicorn"), "app:app", f"--port={port}"]
        server = subprocess.Popen(command, cwd=self.folder, env=self.environment, stdout=log, stderr=log)
        self.stack.callback(server.wait)
        self.stack.callback(server.kill)
        wait_until("shop", lambda: listens(port))
        return server, port

    def status(self, name: str) -> Any:
        return json.loads(self.succeed("dlock", "status", "--json", name))

    def test_its_unit_tests_pass_without_a_store(self) -> None:
        del self.environment["DLOCK_STORE"]
        self.succeed(HOSTS / "pytest", "-p", "no:cacheprovider", "--basetemp=tests", EXAMPLES / "python/shop")

    def test_two_replicas_charge_once_run_the_job_and_hand_over_the_leadership(self) -> None:
        leader, leader_port = self.start()
        wait_until("leader", lambda: bool(self.status("receipts")["holders"]))
        _, port = self.start()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            # On a machine that stands still, one of them times out.
            replies = list(pool.map(pay, [leader_port, port], [42, 42]))
        self.assertEqual(self.log.read_text().count("charged order 42"), replies.count('"paid"'))
        self.assertEqual(replies.count('"paid"'), 1, replies)
        wait_until("invoices", lambda: bool(self.status("invoices").get("last_run")))

        leader.terminate()
        leader.wait(120)
        wait_until("payment", lambda: "paid" in pay(port, 43))
        wait_until("receipt", lambda: "sent the receipt for order 43" in self.log.read_text())
        self.assertNotIn("Traceback", self.log.read_text())

        series = 'lock_acquire_seconds_count{kind="term",outcome="acquired"} 1.0'
        wait_until("metrics", lambda: series in request(port, "GET", "/metrics")[1])
        (self.folder / "metrics").write_text(request(port, "GET", "/metrics")[1])
        self.succeed("sh", "-c", "grep -E '^(# [A-Z]+ )?lock_' metrics | promtool check metrics")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
