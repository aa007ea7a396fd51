"""Finds and starts `dlock serve`."""

from __future__ import annotations

import os
import subprocess
import sys

from . import _fork
from ._channel import Channel
from ._errors import DlockError

_INSTALL = (
    "Install the wheel of swift-distributed-locks, which contains dlock; or put dlock 0.5.0 or later on PATH; "
    "or pass Locks(dlock=...)."
)
_BUNDLED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bin", "dlock")


class Program:
    def __init__(self, path: str | None, url: str | None) -> None:
        if path is None:
            path = _BUNDLED if os.path.exists(_BUNDLED) else "dlock"
        self._path = path
        self._url = url
        # After a chdir, a relative folder must still name the same store.
        is_relative = url is not None and not url.startswith("/") and "://" not in url
        self._folder = os.getcwd() if is_relative else None

    def start(self, channel: Channel) -> subprocess.Popen[bytes]:
        environment = dict(os.environ)
        if self._url is not None:
            environment["DLOCK_STORE"] = self._url
        try:
            # A fork would inherit the pipe whose end Popen waits for.
            with _fork.spawning, channel.child_input, channel.child_output:
                return subprocess.Popen(
                    [self._path, "serve", f"--owner={os.getpid()}", f"--label={_label()}"],
                    stdin=channel.child_input.fileno(),
                    stdout=channel.child_output.fileno(),
                    env=environment,
                    cwd=self._folder,
                    start_new_session=True,
                )
        except (OSError, ValueError) as error:
            raise self.unusable(f"cannot be started ({error})") from None

    def unusable(self, problem: str) -> DlockError:
        return DlockError(f"{self._path} {problem}. {_INSTALL}")

    def exited_at_start(self, code: int) -> DlockError:
        if code == os.EX_USAGE:
            return self.unusable("is too old")
        return self.unusable(f"ended with status {code} before it was ready")


def _label() -> str:
    folder, script = os.path.split(sys.argv[0] if sys.argv else "")
    if script == "__main__.py":
        script = os.path.basename(folder)
    if not script or script.startswith("-") or not script.isprintable():
        return "python"
    return script
