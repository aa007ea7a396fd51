"""Stands in for `asyncio` until it is used. Its import takes longer than that of this whole package."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING

__all__ = ["asyncio", "running_loop"]

if TYPE_CHECKING:
    import asyncio
else:

    class _LazyAsyncio:
        def __getattr__(self, name):
            import asyncio

            # A lock looks up nine names, and this method is slow. Unlike a copy, a shared namespace shows later patches.
            self.__dict__ = vars(asyncio)
            return getattr(asyncio, name)

    asyncio = _LazyAsyncio()


def running_loop() -> asyncio.AbstractEventLoop | None:
    """The loop that runs in this thread. It imports nothing."""
    find = getattr(sys.modules.get("asyncio"), "_get_running_loop", None)  # Another thread may be importing it.
    return None if find is None else find()
