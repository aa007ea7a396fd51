"""A shop with a lock for each order, a nightly job and a leader. Start any number of replicas in this folder:

    pip install fastapi uvicorn prometheus-client
    DLOCK_STORE=local uvicorn app:app --port 8001
    curl -X POST localhost:8001/orders/42/payment
    curl localhost:8001/metrics
"""

import asyncio
import logging
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import metrics
import orders
import partners
from distributed_locks import Lease, LockError, Locks, LockTimeoutError, PeriodRun
from fastapi import FastAPI, HTTPException, Response
from prometheus_client import CONTENT_TYPE_LATEST, generate_latest

log = logging.getLogger(__name__)
locks = Locks(on_event=metrics.record)


# The job can be repeated without harm, so the next call may retry a run that has failed or was cancelled.
@locks.once("invoices", each="day", guarantee="at_least_once")
async def write_invoices(run: PeriodRun) -> list[int]:
    return await asyncio.to_thread(orders.invoice, run.period_start.date())


async def write_invoices_nightly() -> None:
    """Asks each minute, so a day gets its run even if all replicas were down at midnight."""
    while True:
        try:
            await write_invoices()
        except Exception:  # Neither a failed run nor an outage of the store may end the loop.
            log.exception("The invoices have failed.")
        await asyncio.sleep(60)


async def send_receipts(term: Lease) -> None:
    """The leader's work. A loss or the shutdown cancels it, and the next leader may then repeat one receipt."""
    while True:
        for order_id in await asyncio.to_thread(orders.without_receipt):
            await partners.send_receipt(order_id)
            await asyncio.to_thread(orders.mark_receipt, order_id)
        await asyncio.sleep(1)


@asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    await locks.connect_async()  # A wrong URL or password stops the replica now.
    campaign = locks.lead("receipts", restart="always")
    candidate = asyncio.create_task(campaign.run_async(send_receipts))
    nightly = asyncio.create_task(write_invoices_nightly())
    try:
        yield
    finally:
        campaign.stop()
        nightly.cancel()
        await asyncio.wait([candidate, nightly])


app = FastAPI(lifespan=lifespan)


@app.post("/orders/{order_id}/payment")
async def pay(order_id: int) -> str:
    try:
        async with locks.lock(f"orders/{order_id}", timeout=2):
            if await asyncio.to_thread(orders.is_paid, order_id):
                return "already paid"
            await partners.charge(order_id)
            await asyncio.to_thread(orders.mark_paid, order_id)
            return "paid"
    except LockTimeoutError as error:
        raise HTTPException(409, "Another request works on this order.") from error
    except LockError as error:
        log.warning("The payment of order %d has failed: %s", order_id, error)
        raise HTTPException(503, "Try again later.") from error


@app.get("/metrics")
def show_metrics() -> Response:
    return Response(generate_latest(), media_type=CONTENT_TYPE_LATEST)
