"""The functions of work.py as Celery tasks."""

import asyncio

import work
from celery import Celery
from celery.exceptions import SoftTimeLimitExceeded

app = Celery()
app.task(work.take_turn, name="take_turn")
app.task(work.hold_until_lost, name="hold_until_lost")


async def hold(name):
    async with work.locks.lock(name, ttl=work.TTL):
        work.announce_hold(name)
        await asyncio.sleep(work.TTL)


@app.task(name="hold_on_own_loop")
def hold_on_own_loop(name):
    """Unlike asyncio.run, this closes the loop without cancelling its task."""
    loop = asyncio.new_event_loop()
    try:
        loop.run_until_complete(hold(name))
    except SoftTimeLimitExceeded:
        return "out of time"
    finally:
        loop.close()
    return "in time"
