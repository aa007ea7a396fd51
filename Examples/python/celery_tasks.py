"""A Celery task that never overlaps with itself, on any worker.

    export DLOCK_STORE=redis://db1 CELERY_BROKER_URL=redis://db1
    celery --workdir Examples/python --app celery_tasks worker
"""

import csv

from celery import Celery
from distributed_locks import LockBusyError, Locks

app = Celery()
locks = Locks()


# A call that finds the lock busy goes back to the broker, and so occupies no worker while it waits.
@app.task(autoretry_for=[LockBusyError], retry_backoff=True, max_retries=None)
@locks.lock("import", timeout=0)
def import_orders(path: str) -> int:
    """Returns the number of orders in a CSV file."""
    with open(path, newline="") as file:
        orders = list(csv.reader(file))
    for order in orders:
        print("importing", order)
    return len(orders)
