"""Notices a job that is called for several things under one name: only the first of them would be served."""

from __future__ import annotations

import sys
from collections.abc import Hashable

_MAX_JOBS = 1000


def fingerprint(arguments: tuple[object, ...], options: dict[str, object]) -> int:
    """Only values that identify something count. A poll may well pass a new connection or time with each call."""
    types = (str, bytes, int, getattr(sys.modules.get("uuid"), "UUID", str))
    values = [*enumerate(arguments), *sorted(options.items())]
    return hash(tuple((place, repr(value)) for place, value in values if isinstance(value, types)))


class EarlierCalls:
    """The slot and the fingerprint of the first call that has found it due or done, for each job. It needs no mutex."""

    def __init__(self) -> None:
        self._calls: dict[Hashable, tuple[object, int]] = {}

    def record(self, job: Hashable, slot: object, arguments: int) -> None:
        if job not in self._calls and len(self._calls) >= _MAX_JOBS:
            self._calls = dict(list(self._calls.copy().items())[_MAX_JOBS // 2 :])
        self._calls[job] = (slot, arguments)

    def forget(self, job: Hashable) -> None:
        self._calls.pop(job, None)

    def admits_skip(self, job: Hashable, slot: object, arguments: int) -> bool:
        """Returns False if an earlier call in that slot had other arguments."""
        earlier = self._calls.get(job)
        if earlier is not None and earlier[0] == slot:
            return earlier[1] == arguments
        self.record(job, slot, arguments)
        return True
