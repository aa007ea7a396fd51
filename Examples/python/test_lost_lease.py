"""A unit test of code that must stop when its lock is lost. It needs no server.

    python3 Examples/python/test_lost_lease.py
"""

import tempfile
import unittest
from collections.abc import Callable

from distributed_locks import LockLostError, Locks
from distributed_locks.testing import simulate_loss


def import_batches(locks: Locks, batches: list[str], save: Callable[[str], None]) -> None:
    with locks.lock("import") as lease:
        for batch in batches:
            lease.check()
            save(batch)


class ImportTests(unittest.TestCase):
    def test_the_import_stops_after_a_loss(self) -> None:
        saved = []

        def save(batch: str) -> None:
            saved.append(batch)
            simulate_loss(locks, "import")

        with tempfile.TemporaryDirectory() as folder, Locks(folder) as locks:
            self.assertRaises(LockLostError, import_batches, locks, ["first", "second"], save)
        self.assertEqual(saved, ["first"])


if __name__ == "__main__":
    unittest.main()
