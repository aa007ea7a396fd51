"""What a copy of a `Locks` remembers of its original's machine, so that it cannot lock in another store."""

from __future__ import annotations

import os
import zlib
from pathlib import Path

from ._errors import InvalidRequestError

_STORE_FILE = Path("/etc/dlock/store")
_REMEDY = "Pass the URL of a server to the original Locks(), or create a Locks() in this process."


class Origin:
    """A URL means the same everywhere. The machine's file and the word `local` do not."""

    def __init__(self, store: str | None) -> None:
        """`store` is the original's URL or variable."""
        content = _read_store_file() if store is None else None
        self._checksum = _checksum(content)  # The file may have a password.
        is_local = store == "local" or (content is not None and b"local" in map(bytes.strip, content.splitlines()))
        self._user = _user() if is_local else None
        self.names_store = store is not None or content is not None

    @property
    def uses_file(self) -> bool:
        return self._checksum is not None

    def check(self) -> None:
        """Raises if the store would be another one in this process."""
        if self.uses_file and _checksum(_read_store_file()) != self._checksum:
            raise InvalidRequestError(f"This Locks is a copy, and {_STORE_FILE} is not the file that its original has used. {_REMEDY}")
        if self._user not in (None, _user()):
            raise InvalidRequestError(f"This Locks is a copy, and its store 'local' is that of another user or machine. {_REMEDY}")


def _user() -> tuple[str, int]:
    return os.uname().nodename, os.geteuid()


def _checksum(content: bytes | None) -> int | None:
    return None if content is None else zlib.crc32(content)


def _read_store_file() -> bytes | None:
    try:
        return _STORE_FILE.read_bytes()
    except OSError:
        return None
