"""A gunicorn configuration that runs APScheduler in one worker, among all workers of all machines.

    export DLOCK_STORE=redis://db1
    gunicorn --config Examples/python/gunicorn_scheduler.py --workers 4 myapp:application

REPORT_SECONDS sets the period of the report; the default is an hour.
"""

import os
from contextlib import suppress
from threading import Thread
from typing import Any

from distributed_locks import Lease, Locks, LocksClosedError, PeriodRun

PERIOD = float(os.environ.get("REPORT_SECONDS", "3600"))

locks = Locks()


# A new leader's scheduler does not know what has run. The store does.
@locks.once("report", per=PERIOD)
def report(run: PeriodRun) -> None:
    print(f"report for {run.period_start} from {os.getpid()}", flush=True)


def report_unless_exiting() -> None:
    with suppress(LocksClosedError):
        report()


def run_scheduler(term: Lease) -> None:
    # A gevent worker patches `threading` after it has read this file. A scheduler that was imported before cannot shut down.
    from apscheduler.schedulers.background import BackgroundScheduler

    scheduler = BackgroundScheduler()  # One that was shut down cannot serve another term.
    # It tries often, so that a change of leader skips no period.
    scheduler.add_job(report_unless_exiting, "interval", seconds=PERIOD / 10)
    scheduler.start()
    print(f"scheduler started in {os.getpid()}", flush=True)
    try:
        term.wait_lost()
    finally:
        scheduler.shutdown()
        print(f"scheduler stopped in {os.getpid()}", flush=True)


def post_worker_init(worker: Any) -> None:
    worker.campaign = locks.lead("scheduler", restart="always")
    worker.candidate = Thread(target=worker.campaign.run, args=[run_scheduler])
    worker.candidate.start()


def worker_exit(server: Any, worker: Any) -> None:
    if hasattr(worker, "candidate"):  # gunicorn also calls this for a worker that has failed to start.
        worker.campaign.stop()
        locks.close()  # Ends a report's wait for its period. A running report keeps its lock.
        worker.candidate.join()
