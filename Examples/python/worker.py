"""A worker that adds to a balance under a lock. The database refuses a holder that has lost the lock without knowing it.

    python3 Examples/python/worker.py [STORE [DATABASE]]

Without STORE, it uses DLOCK_STORE. `local` is enough for one machine.
Start several with the same SQLite file as DATABASE: no deposit is lost. Without it, the database is in memory.
"""

import sqlite3
import sys
from contextlib import closing

from distributed_locks import LockError, Locks

ACCOUNT = 42


class StaleTokenError(Exception):
    """A later holder has used the account."""


def read_balance(database: sqlite3.Connection, token: int) -> int:
    # Advance the fence first, so that no earlier holder can write between this read and the write that follows it.
    database.execute("UPDATE accounts SET fence = max(fence, ?) WHERE id = ?", (token, ACCOUNT))
    rows = database.execute("SELECT balance FROM accounts WHERE id = ?", (ACCOUNT,)).fetchall()
    return int(rows[0][0])


def write_balance(database: sqlite3.Connection, balance: int, token: int) -> None:
    update = database.execute(
        "UPDATE accounts SET balance = :balance, fence = :token WHERE id = :id AND fence <= :token",
        {"id": ACCOUNT, "balance": balance, "token": token},
    )
    if update.rowcount == 0:
        raise StaleTokenError(f"refused a write with the stale token {token}")


def deposit(locks: Locks, database: sqlite3.Connection, amount: int) -> int:
    """Returns the fencing token that it has used."""
    with locks.lock(f"accounts/{ACCOUNT}", timeout=60) as lease:
        balance = read_balance(database, lease.token) + amount
        lease.check()  # Nothing else stops synchronous code after a loss.
        write_balance(database, balance, lease.token)
        print(f"wrote the balance {balance} with token {lease.token}")
        return lease.token


def main() -> None:
    locks = Locks(sys.argv[1]) if len(sys.argv) > 1 else Locks()
    path = sys.argv[2] if len(sys.argv) > 2 else ":memory:"
    with locks, closing(sqlite3.connect(path, timeout=60, isolation_level=None)) as database:
        database.execute("CREATE TABLE IF NOT EXISTS accounts (id INTEGER PRIMARY KEY, balance INTEGER, fence INTEGER)")
        database.execute("INSERT OR IGNORE INTO accounts VALUES (?, 0, 0)", (ACCOUNT,))
        tokens = [deposit(locks, database, 10) for _ in range(3)]

        # The first holder would do this if it had been paused just after its check.
        try:
            write_balance(database, 10, tokens[0])
        except StaleTokenError as error:
            print(error)


if __name__ == "__main__":
    try:
        main()
    except (LockError, StaleTokenError) as failure:
        sys.exit(f"worker: {failure}")
