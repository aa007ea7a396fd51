"""A copy of a `Locks` uses the store of its original, or is refused. `rival` is another client of the original's store."""

import os
import pickle
from unittest import mock

from distributed_locks import InvalidRequestError, Locks

from .support import DLOCK, LocksTest


class CopyTests(LocksTest):
    def setUp(self):
        super().setUp()
        self.other_store = mock.patch.dict(os.environ, DLOCK_STORE=str(self.folder / "other"))

    def test_a_copy_has_the_store_of_the_variable_of_its_original(self):
        with Locks(dlock=DLOCK) as original:
            with mock.patch.dict(os.environ, DLOCK_STORE=self.store):
                before_use = pickle.dumps(original)
                original.connect()
            with self.other_store:
                for data in (before_use, pickle.dumps(original), pickle.dumps(pickle.loads(before_use))):
                    with pickle.loads(data) as copy, copy.lock("a"):
                        self.assert_held("a")

    def test_a_copy_needs_the_file_of_its_original_and_ignores_the_variable(self):
        file = self.folder / "store-file"
        file.write_text("redis://:hunter2@db1\n")
        self.patch("_origin._STORE_FILE", file)
        with mock.patch.dict(os.environ, DLOCK_STORE=""):
            data = pickle.dumps(Locks(dlock=self.folder / "missing"))
        self.assertNotIn(b"hunter2", data)
        with self.other_store:
            program = pickle.loads(data)._program
            program.check_process()
            self.assertIsNone(program.current_store())
            for change in (lambda: file.write_text("redis://db2\n"), file.unlink):
                change()
                self.assertRaisesRegex(InvalidRequestError, "is a copy, and .*store-file", pickle.loads(data).acquire, "a")

    def test_a_copy_of_a_local_store_needs_the_same_user(self):
        copy = pickle.loads(pickle.dumps(Locks("local", dlock=self.folder / "missing")))
        copy._program.check_process()
        with mock.patch("os.geteuid", return_value=os.geteuid() + 1):
            self.assertRaisesRegex(InvalidRequestError, "another user or machine", copy.acquire, "a")
