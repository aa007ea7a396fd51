"""`python -m distributed_locks` is the command `dlock`: the one in the wheel, or else the one on PATH."""

import os
import signal
import sys

from ._program import default_path, start_problem

_NOT_FOUND = 127
_NOT_EXECUTABLE = 126


def _main() -> None:
    # Python ignores these, and the command under the lock would inherit that.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    path = default_path()
    try:
        os.execvp(path, [path, *sys.argv[1:]])
    except OSError as error:
        print(start_problem(path, error), file=sys.stderr)
        sys.exit(_NOT_FOUND if isinstance(error, FileNotFoundError) else _NOT_EXECUTABLE)


if __name__ == "__main__":
    _main()
