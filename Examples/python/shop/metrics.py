"""Turns the events of locks, jobs and terms into metrics. The names of locks are no labels: there is one for each order."""

from distributed_locks import LockEvent
from prometheus_client import Counter, Histogram

waits = Histogram("lock_acquire_seconds", "Wait time", ["kind", "outcome"])
holds = Histogram("lock_hold_seconds", "Hold time", ["kind"])
losses = Counter("lock_losses_total", "Lost leases")
runs = Counter("lock_job_runs_total", "Runs of jobs", ["result"])


def record(event: LockEvent) -> None:
    if event.stage == "acquire":
        waits.labels(event.kind, event.outcome).observe(event.wait_seconds)
    if event.hold_seconds is not None:
        holds.labels(event.kind).observe(event.hold_seconds)
    if event.outcome == "lost":
        losses.inc()
    if event.stage == "release" and event.outcome in ("succeeded", "failed"):
        runs.labels(event.outcome).inc()
