"""The version of this client, which is also the oldest dlock that it accepts. flit reads it from here for the package."""

import re

__version__ = "0.8.0"

_NUMBERS = re.compile(r"(\d+)\.(\d+)\.(\d+)")


def is_older_than_client(version: str) -> bool:
    """Raises ValueError if the text does not begin with a version."""
    return _numbers(version) < _numbers(__version__)


def _numbers(version: str) -> tuple[int, ...]:
    match = _NUMBERS.match(version)
    if match is None:
        raise ValueError(f"{version!r} is no version.")
    return tuple(map(int, match.groups()))
