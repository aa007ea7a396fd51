"""The Python client's decorators, together with those of Celery, APScheduler and FastAPI."""

import os
import signal
import textwrap
from pathlib import Path

from broker import BrokerTest
from support import HostTest

PYTHON = ".venv-hosts/bin/python"
WRONG_ORDER = "directly above the 'def'"
PRELUDE = """
from __future__ import annotations
from distributed_locks import *
locks = Locks()
NAME = {name!r}
"""


class ProgramTests:
    def save_program(self, text):
        (self.folder / "jobs.py").write_text(PRELUDE.format(name=self.name("job")) + textwrap.dedent(text))
        return [self.program(PYTHON), "jobs.py"]


class CeleryDecoratorTest(ProgramTests, BrokerTest):
    def test_a_task_runs_once_stores_its_results_and_has_its_arguments_checked(self):
        command = self.save_program("""
            from celery import Celery
            app = Celery()

            @app.task(name="job", bind=True)
            @locks.once(NAME, slot="1")
            def job(self, run: Run, path):
                run.check()
                return f"{self.name} of {path}"

            @app.task(name="locked")
            @locks.lock(NAME)
            def locked(path):
                return f"locked {path}"

            if __name__ == "__main__":
                for task in (job, job, locked):
                    try:
                        task.delay()
                    except TypeError:
                        print("result:", task.delay("orders").get())
                print("result:", job.run.rerun(None, job, "stock"))
        """)
        self.start_celery("jobs", "--concurrency=1", "--without-mingle")
        self.expect_results([self.start(*command)], ["job of orders", "skipped: already_done", "locked orders", "job of stock"])


class DecoratorTest(ProgramTests, HostTest):
    def test_apscheduler_runs_a_job_once(self):
        command = self.save_program("""
            from apscheduler.events import EVENT_JOB_EXECUTED
            from apscheduler.schedulers.background import BackgroundScheduler
            from queue import SimpleQueue
            scheduler = BackgroundScheduler()

            @scheduler.scheduled_job("interval", seconds=0.05, args=["sales"], misfire_grace_time=None)
            @locks.once(NAME, slot="1")
            def report(run: Run, to):
                return f"report to {to}"

            results = SimpleQueue()
            scheduler.add_listener(lambda event: results.put(event.retval), EVENT_JOB_EXECUTED)
            scheduler.start()
            for result in sorted([results.get(), results.get()]):
                print("result:", result)
            scheduler.shutdown()
        """)
        program = self.start(*command)
        self.expect_results([program], ["report to sales", "skipped: already_done"])

    def test_a_decorator_above_a_task_or_a_route_is_refused(self):
        decorators = [
            ("from celery import Celery; app = Celery()", "app.task"),
            ("from apscheduler.schedulers.background import *; scheduler = BackgroundScheduler()", "scheduler.scheduled_job('date')"),
            ("from fastapi import APIRouter; router = APIRouter()", "router.post('/report')"),
        ]
        for start, decorator in decorators:
            command = self.save_program(f"""
                {start}

                try:
                    @locks.once(NAME, slot="1")
                    @{decorator}
                    def report(): ...
                except InvalidRequestError as error:
                    print(error)
            """)
            self.assertIn(WRONG_ORDER, self.run_to_end(*command).output())

    def test_fastapi_reads_the_parameters_of_a_route(self):
        command = self.save_program("""
            from decimal import Decimal
            from fastapi import FastAPI
            app = FastAPI()

            @app.post("/job")
            @locks.once(NAME, slot="1")
            async def job(run: Run, amount: Decimal): ...

            @app.post("/locked")
            @locks.lock(lambda amount: f"{NAME}/{amount}")
            def locked(amount: Decimal): ...

            for path in app.openapi()["paths"].values():
                print("result:", *[parameter["name"] for parameter in path["post"]["parameters"]])
        """)
        self.expect_results([self.start(*command)], ["amount", "amount"])

    def test_the_retry_of_a_job_that_has_died_with_its_dlock_does_the_work(self):
        command = self.save_program("""
            import sys

            @locks.once(NAME, slot="1", guarantee="at_least_once", ttl=int(sys.argv[1]))
            def job():
                print("began", flush=True)
                input()

            job()
        """)
        first = self.start(*command, 5)
        self.wait_for_lines(first, "began")
        # The end of a container kills all its processes.
        for pid in [*descendants(first.popen.pid), first.popen.pid]:
            os.kill(pid, signal.SIGKILL)
        # The retry has a long lease, so that a slow machine cannot make it fail.
        retry = self.start(*command, 60)
        self.wait_for_lines(retry, "began")
        retry.send_line()
        self.expect_success(retry)


def descendants(pid):
    children = [int(child) for task in Path(f"/proc/{pid}/task").iterdir() for child in (task / "children").read_text().split()]
    return [each for child in children for each in [*descendants(child), child]]
