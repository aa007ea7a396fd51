"""Contends for a job or an election with the Python client: contestant.py once|job|lead NAME FOLDER LABEL PERIOD_MS TTL_MS

DLOCK and DLOCK_STORE name the program and the store. It prints "ready", and appends lines for RefereeLog.swift to FOLDER/log:

    ran LABEL START END    a run has begun for this period, in milliseconds since 1970
    hangs LABEL            repeated by a run while FOLDER/hang exists
    leads LABEL TERM       repeated by a leader, with a check of its lease between two lines
"""

import os
import pathlib
import sys
import time

from distributed_locks import InvalidRequestError, Lease, LockError, Locks, PeriodRun

ROLE, NAME, FOLDER, LABEL, PERIOD_MS, TTL_MS = sys.argv[1:]
PERIOD = int(PERIOD_MS) / 1000
TTL = int(TTL_MS) / 1000
STEP = 0.2


def record(line: str) -> None:
    with open(f"{FOLDER}/log", "ab", buffering=0) as log:
        log.write(f"{line}\n".encode())


def job(run: PeriodRun) -> None:
    start = round(run.period_start.timestamp() * 1000)
    end = round(run.period_end.timestamp() * 1000)
    record(f"ran {LABEL} {start} {end}")
    while pathlib.Path(FOLDER, "hang").exists():
        record(f"hangs {LABEL}")
        time.sleep(STEP)


def attempt(locks: Locks) -> None:
    job_if_due = locks.once(NAME, per=PERIOD, ttl=TTL)(job)
    job_if_due()


def keep_attempting(locks: Locks) -> None:
    while True:
        try:
            attempt(locks)
        except InvalidRequestError:
            raise
        except LockError as error:
            print(error, file=sys.stderr)
        time.sleep(STEP)


def serve_term(term: Lease) -> None:
    while True:
        record(f"leads {LABEL} {term.token}")
        time.sleep(STEP)
        term.check()


def lead(locks: Locks) -> None:
    locks.lead(NAME, ttl=TTL, label=LABEL).run(serve_term)


def main() -> None:
    roles = {"once": attempt, "job": keep_attempting, "lead": lead}
    with Locks(dlock=os.environ["DLOCK"]) as locks:
        print("ready", flush=True)
        roles[ROLE](locks)


main()
