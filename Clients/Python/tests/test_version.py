"""The client refuses a dlock that is older than itself. Scripts stand in for dlock, and claim a version in their `hello`."""

import asyncio
import os
import shlex
from collections.abc import Callable
from unittest import mock

from distributed_locks import DlockError, Locks
from distributed_locks._version import __version__, is_older_than_client

from .support import DLOCK, LocksTest, exists, say_hello

REMEDY = f"put dlock {__version__} or later on PATH"
CALLS: list[Callable[[Locks], object]] = [
    lambda locks: locks.acquire("a"),
    lambda locks: locks.once("a", slot="1").run(print),
    lambda locks: locks.lead("a").run(print),
    lambda locks: asyncio.run(locks.status_async("a")),
    lambda locks: locks.connect(),
]


class VersionTests(LocksTest):
    def test_an_older_dlock_is_refused_gets_no_request_and_ends(self) -> None:
        # It ends at the first request, so that a client that sends one fails and does not hang.
        old = self.script("dlock", f'echo $$ >"$0.pid"; {say_hello(version="0.7.0")}; head -n 1 >>"$0.input"')
        locks = self.open(old)
        for call in CALLS:
            with self.assertRaises(DlockError) as caught:
                call(locks)
            self.assertIn(f"{old} is too old: it has version 0.7.0, and this client has {__version__}.", str(caught.exception))
            self.assertIn(REMEDY, str(caught.exception))
            self.wait_for_monitors_to_end()
            self.assertFalse(exists(self.child()))
        self.assertEqual((self.folder / "dlock.input").read_text(), "")

    def test_the_refusal_says_where_on_the_path_the_dlock_is(self) -> None:
        old = self.script("dlock", say_hello(version="0.7.0"))
        with mock.patch.dict(os.environ, PATH=str(self.folder)), self.assertRaises(DlockError) as caught:
            self.open("dlock").connect()
        self.assertIn(f"{old} is too old", str(caught.exception))

    def test_a_dlock_without_serve_gets_the_same_remedy(self) -> None:
        self.assertRaisesRegex(DlockError, f"too old.*{REMEDY}", self.open(self.script("old", "exit 64")).connect)

    def test_a_hello_without_a_version_is_refused(self) -> None:
        for version in (None, 8, "", "latest"):
            locks = self.open(self.script("other", say_hello(version=version)))
            self.assertRaisesRegex(DlockError, "does not speak", locks.connect)

    def test_a_newer_dlock_is_accepted(self) -> None:
        newer = self.script("newer", f'{say_hello(version="100.0.0")}; exec {shlex.quote(DLOCK)} "$@"')
        with self.open(newer).lock("a"):
            self.assert_held("a")

    def test_versions_are_compared_as_numbers(self) -> None:
        self.patch("_version.__version__", "0.8.2")
        for version in ("0.7.10", "0.8.1"):
            self.assertTrue(is_older_than_client(version), version)
        for version in ("0.8.2", "0.8.10", "0.10.0", "1.0.0", "0.9.0-beta"):
            self.assertFalse(is_older_than_client(version), version)
