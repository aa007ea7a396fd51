"""Finds and starts `dlock serve`, the child process that holds the locks, and makes the errors for a failed start.

The store's URL may have a password, so it goes into the environment, and never into an argument.
"""

from __future__ import annotations

import copy
import errno
import os
import re
import shutil
import subprocess
import sys
from typing import Any

from ._channel import Channel
from ._descriptor import DescriptorLost
from ._errors import DlockError, InvalidRequestError, LockError, cannot_open, error_from
from ._origin import Origin
from ._process import Process, current_process, in_uwsgi_master
from ._version import __version__

_INSTALL = (
    f"Install the wheel of swift-distributed-locks, which contains dlock; or put dlock {__version__} or later on PATH; "
    "or pass Locks(dlock=...)."
)
_ONE_PROCESS = "The store of testing.isolated() exists only in one process. Test several with a temporary folder as the store."
_EXHAUSTED = (errno.EAGAIN, errno.EMFILE, errno.ENFILE, errno.ENOMEM)
_BUNDLED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bin", "dlock")
# Other text stays as it is, so that dlock can refuse it: `db1:6379/0` or `~/locks` must not become a folder.
_RELATIVE_FOLDER = re.compile(r"\.\.?/.*|[\w.-]+/([\w.-]+/)*[\w.-]*")


def default_path() -> str:
    """The dlock in the wheel is preferred to the one on PATH, unless an archive has dropped its execute bit."""
    if os.access(_BUNDLED, os.X_OK):
        return _BUNDLED
    return _BUNDLED if os.path.exists(_BUNDLED) and shutil.which("dlock") is None else "dlock"


def start_problem(path: str, error: Exception) -> str:
    if isinstance(error, PermissionError) and os.path.isfile(path):
        return f"{path} may not be executed. Run 'chmod +x' on it, and do not keep it on a file system with noexec."
    return f"{path} cannot be started ({error}). {_INSTALL}"


class Program:
    """Which dlock to run, and for which store."""

    def __init__(self, path: str | None, url: str | None) -> None:
        self._given_path = path
        self._origin: Origin | None = None  # Only in a copy.
        self._simulating_process: Process | None = None
        # After a chdir, a relative folder must still name the same store.
        if url is not None and _RELATIVE_FOLDER.fullmatch(url):
            url = os.path.join(os.getcwd(), url.removeprefix("./"))
        self._url = url

    @property
    def _path(self) -> str:
        return default_path() if self._given_path is None else self._given_path

    @property
    def is_simulation(self) -> bool:
        return self._simulating_process is not None

    def current_store(self) -> str | None:
        """What names the store of a child that starts now. None leaves that to the machine's file."""
        if self.is_simulation:
            return f"simulation {id(self)}"
        if self._origin is not None and self._origin.uses_file:
            return None
        return self._url or os.environ.get("DLOCK_STORE") or None

    def simulation(self) -> Program:
        """The same dlock, with a store in its memory."""
        program = Program(self._given_path, None)
        program._simulating_process = current_process()
        return program

    def for_copy(self, store: str | None) -> Program:
        """The same dlock, bound to `store` whatever the environment of the process that uses it."""
        if self.is_simulation:
            raise InvalidRequestError(_ONE_PROCESS)
        if self._origin is not None and self._origin.names_store:
            return self
        program = copy.copy(self)
        program._url = store
        program._origin = Origin(store)
        return program

    def check_process(self) -> None:
        """Raises if a child of this process would get another store than the one that is meant."""
        if self._simulating_process not in (None, current_process()):
            raise InvalidRequestError(_ONE_PROCESS)
        if self._origin is not None:
            self._origin.check()

    def start(self, popen: type[subprocess.Popen[bytes]], channel: Channel) -> subprocess.Popen[bytes]:
        """Starts the child on the far ends of `channel`. The child releases its locks when `--owner`, this process, ends."""
        environment = dict(os.environ)
        environment.pop("DLOCK_STORE", None)
        command = [self._path, "serve", f"--owner={os.getpid()}", f"--label={_label()}"]
        if self.is_simulation:
            command.append("--simulate")
        elif store := self.current_store():
            environment["DLOCK_STORE"] = store
        # A uWSGI master has no thread that could read and log warnings, so there dlock writes them to standard error.
        environment.pop("DLOCK_SERVE_WARNINGS", None)
        if not in_uwsgi_master():
            environment["DLOCK_SERVE_WARNINGS"] = "1"
        with current_process().spawning:  # A fork would inherit the pipe whose end Popen waits for.
            try:
                return popen(
                    command,
                    stdin=channel.child_input.socket().fileno(),
                    stdout=channel.child_output.socket().fileno(),
                    env=environment,
                    start_new_session=True,
                )
            except DescriptorLost:
                raise DlockError("This program has closed its descriptors while dlock started. Try again.") from None
            except (OSError, ValueError) as error:
                raise self._start_failure(error) from None
            finally:
                channel.close_child_ends()

    def refusal(self, event: dict[str, Any]) -> LockError:
        """The error for a child whose first event is `error` instead of `hello`."""
        if self._url is not None and "url_problem" in event:
            event = {**event, "message": f"The URL passed to Locks() is wrong: {event['url_problem']}"}
        return error_from(event["error"], event)

    def _start_failure(self, error: OSError | ValueError) -> DlockError:
        if isinstance(error, OSError) and error.errno in _EXHAUSTED:
            return cannot_open(error)
        return DlockError(start_problem(self._path, error))

    def unusable(self, problem: str) -> DlockError:
        return DlockError(f"{self._path} {problem}. {_INSTALL}")

    def too_old(self, version: str) -> DlockError:
        path = shutil.which(self._path) or self._path  # A service can have another PATH than its administrator.
        return DlockError(f"{path} is too old: it has version {version}, and this client has {__version__}. {_INSTALL}")

    def exited_at_start(self, code: int) -> DlockError:
        if code == os.EX_USAGE:
            return self.unusable("is too old")
        return self.unusable(f"ended with status {code} before it was ready")


def _label() -> str:
    """The name of the script, which a lock's status shows beside the holder."""
    folder, script = os.path.split(sys.argv[0] if sys.argv else "")
    if script == "__main__.py":
        script = os.path.basename(folder)
    if not script or script.startswith("-") or not script.isprintable():
        return "python"
    return script
