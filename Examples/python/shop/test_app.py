"""The shop's unit tests. They need Python 3.11 and dlock, but no server:

    pip install pytest httpx2
    pytest
"""

import asyncio
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from queue import Queue

import orders
import partners
import pytest
from app import app, locks, write_invoices
from distributed_locks import Skipped
from distributed_locks.testing import SimulatedStore, isolated
from fastapi.testclient import TestClient
from prometheus_client import REGISTRY

PATIENCE = 120  # Only a test that fails waits this long.

client = TestClient(app)  # Outside of a `with`, it starts neither the job nor the leader.


@pytest.fixture(autouse=True)
def store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[SimulatedStore]:
    monkeypatch.chdir(tmp_path)  # for an empty database
    with isolated(locks, now=datetime(2027, 1, 7, 3, tzinfo=UTC)) as store:
        yield store


def test_an_order_is_paid_once() -> None:
    assert client.post("/orders/42/payment").json() == "paid"
    assert client.post("/orders/42/payment").json() == "already paid"


def test_a_busy_order_is_a_conflict_and_delays_no_other(store: SimulatedStore) -> None:
    store.busy("orders/42")
    assert client.post("/orders/42/payment").status_code == 409
    assert client.post("/orders/43/payment").status_code == 200


def test_a_loss_cancels_the_payment_and_is_counted(store: SimulatedStore, monkeypatch: pytest.MonkeyPatch) -> None:
    async def charge(order_id: int) -> None:
        store.lose(f"orders/{order_id}")
        await asyncio.sleep(PATIENCE)

    monkeypatch.setattr(partners, "charge", charge)
    losses = REGISTRY.get_sample_value("lock_losses_total")
    assert client.post("/orders/42/payment").status_code == 503
    assert not orders.is_paid(42)
    store.flush_events()
    assert REGISTRY.get_sample_value("lock_losses_total") == losses + 1


def test_invoices_are_written_once_a_day(store: SimulatedStore) -> None:
    orders.mark_paid(42)
    assert asyncio.run(write_invoices()) == [42]
    orders.mark_paid(43)
    assert isinstance(asyncio.run(write_invoices()), Skipped)
    store.advance(days=1)
    assert asyncio.run(write_invoices()) == [43]


def test_the_leader_stops_after_a_loss(store: SimulatedStore, monkeypatch: pytest.MonkeyPatch) -> None:
    steps: Queue[str] = Queue()

    async def send_receipt(order_id: int) -> None:
        steps.put("sending")
        try:
            await asyncio.sleep(2 * PATIENCE)
        finally:
            steps.put("stopped")

    monkeypatch.setattr(partners, "send_receipt", send_receipt)
    orders.mark_paid(42)
    with TestClient(app):
        assert steps.get(timeout=PATIENCE) == "sending"
        store.lose("receipts")
        assert steps.get(timeout=PATIENCE) == "stopped"
    assert orders.without_receipt() == [42]


def test_the_leader_survives_its_own_error(monkeypatch: pytest.MonkeyPatch) -> None:
    attempts: Queue[int] = Queue()

    async def send_receipt(order_id: int) -> None:
        attempts.put(order_id)
        raise ConnectionError("The mail service is down.")

    monkeypatch.setattr(partners, "send_receipt", send_receipt)
    orders.mark_paid(42)
    with TestClient(app):
        assert [attempts.get(timeout=PATIENCE) for _ in range(2)] == [42, 42]
