"""The paid orders. A SQLite file in the working folder stands for the database that all replicas share."""

import sqlite3
from contextlib import closing
from datetime import date


def execute(statement: str, *values: object) -> list[int]:
    """Commits one statement, and returns the first column of its rows."""
    with closing(sqlite3.connect("shop.db", timeout=60, isolation_level=None)) as database:
        database.execute("CREATE TABLE IF NOT EXISTS paid (id INTEGER PRIMARY KEY, has_receipt BOOLEAN, invoice_day TEXT)")
        return [row[0] for row in database.execute(statement, values)]


def is_paid(order_id: int) -> bool:
    return bool(execute("SELECT id FROM paid WHERE id = ?", order_id))


def mark_paid(order_id: int) -> None:
    execute("INSERT OR IGNORE INTO paid (id, has_receipt) VALUES (?, FALSE)", order_id)


def without_receipt() -> list[int]:
    return execute("SELECT id FROM paid WHERE NOT has_receipt ORDER BY id")


def mark_receipt(order_id: int) -> None:
    execute("UPDATE paid SET has_receipt = TRUE WHERE id = ?", order_id)


def invoice(day: date) -> list[int]:
    """Puts the orders without an invoice on that of this day, and returns them."""
    return execute("UPDATE paid SET invoice_day = ? WHERE invoice_day IS NULL RETURNING id", day.isoformat())
