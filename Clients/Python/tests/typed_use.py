"""What a type checker must infer for the function forms. scripts/lint checks this file; nothing runs it.

Each `type: ignore` marks a mistake that must be reported: the check fails if one is unused.
"""

from __future__ import annotations

import math
from datetime import date, datetime, timedelta
from zoneinfo import ZoneInfo

from typing_extensions import assert_type

from distributed_locks import HoldRecord, Lease, LockEvent, Locks, OnceScope, PeriodRun, Run, Skipped, testing

locks = Locks()


@locks.once("a", per=timedelta(hours=1), timeout=math.inf)
def plain(count: int) -> int:
    return count


@locks.once("a", each="day", zone=ZoneInfo("Europe/Berlin"))
def with_run(run: PeriodRun, count: int) -> datetime:
    return run.period_start


@locks.once("a", slot="1")
async def plain_async(count: int) -> int:
    return count


@locks.once("a", each="day")
async def with_run_async(run: Run, count: int) -> int:
    return count


@locks.once("a", slot="1")  # A slot has no period, so its run does not fit.
def with_wrong_run(run: PeriodRun) -> None: ...


class Jobs:
    @locks.once("a", slot="1")
    def plain(self, count: int) -> int:
        return count

    @locks.once("a", each="day")
    def with_run(self, run: PeriodRun, count: int) -> int:
        return count

    @locks.once("a", each="day")
    async def with_run_async(self, run: PeriodRun, count: int) -> int:
        return count


async def jobs() -> None:
    assert_type(plain(1), int | Skipped)
    assert_type(with_run(count=1), datetime | Skipped)
    assert_type(await plain_async(1), int | Skipped)
    assert_type(await with_run_async(1), int | Skipped)
    assert_type(Jobs().plain(1), int | Skipped)
    assert_type(Jobs().with_run(1), int | Skipped)
    assert_type(await Jobs().with_run_async(1), int | Skipped)
    with_run("1")  # type: ignore[arg-type]
    with_wrong_run()  # type: ignore[call-arg]


async def reruns() -> None:
    assert_type(plain.rerun(date(2027, 1, 7), 1), int)
    assert_type(with_run.rerun(period="2027-01-07", count=1), datetime)
    assert_type(await plain_async.rerun(count=1), int)
    assert_type(await with_run_async.rerun(datetime.now(ZoneInfo("UTC")), 1), int)
    assert_type(Jobs.with_run.rerun("2027-01-07", Jobs(), 1), int)
    plain.rerun(1, 1)  # type: ignore[arg-type]
    plain.rerun(count="1")  # type: ignore[arg-type]
    Jobs().with_run.rerun("2027-01-07", 1)  # type: ignore[attr-defined]


def bill(run: PeriodRun, count: int) -> int:
    return count


async def migrate(count: int) -> int:
    return count


async def reruns_of_a_changing_name(name: str) -> None:
    assert_type(locks.once(name, each="day").rerun(bill, period="2027-01-07", count=1), int)
    assert_type(await locks.once(name, slot="1").rerun_async(migrate, count=1), int)
    await locks.once(name, each="day").rerun_async(bill, count=1)  # type: ignore[call-overload]
    assert_type(locks.history(name), tuple[HoldRecord, ...])
    assert_type(await locks.history_async(name), tuple[HoldRecord, ...])
    assert_type(locks.status(name).last_failure, HoldRecord | None)


async def direct_runs(name: str) -> OnceScope:
    assert_type(locks.once(name, each="day").run(bill, 1), int | Skipped)
    assert_type(await locks.once(name, slot="1").run_async(migrate, count=1), int | Skipped)
    locks.once(name, each="day").run(bill, "1")  # type: ignore[call-overload]
    with locks.once(name, each="day"):  # type: ignore[attr-defined]
        pass
    return locks.once("a", each="day")


@locks.lock(lambda order: f"orders/{order}")
def pay(order: int) -> int:
    return order


@locks.once(lambda tenant: f"invoices/{tenant}", each="day")
def invoice(run: PeriodRun, tenant: str) -> datetime:
    return run.period_start


def names_from_arguments() -> None:
    assert_type(pay(1), int)
    assert_type(invoice("ada"), datetime | Skipped)


def record(event: LockEvent) -> None:
    assert_type(event.hold_seconds, float | None)


def kit() -> None:
    with testing.isolated(Locks(on_event=record)) as store:
        assert_type(store, testing.SimulatedStore)


def lead(term: Lease) -> None: ...


async def lead_async(term: Lease) -> None: ...


async def leaders() -> None:
    locks.lead("a").run(lead)
    await locks.lead("a").run_async(lead_async)
    await locks.lead("a").run_async(lead)  # type: ignore[arg-type]
    locks.lead("a", restart="never")  # type: ignore[arg-type]
    for _term in locks.lead("a"):  # type: ignore[attr-defined]
        pass
