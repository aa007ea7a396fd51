"""Stand-ins for a payment provider and a mail service."""

import asyncio


async def charge(order_id: int) -> None:
    """Give a real provider the order as its idempotency key: a request can lose its lock just after the charge."""
    await asyncio.sleep(0.1)
    print(f"charged order {order_id}", flush=True)


async def send_receipt(order_id: int) -> None:
    print(f"sent the receipt for order {order_id}", flush=True)
