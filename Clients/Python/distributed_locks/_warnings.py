"""Warns of code that is allowed, but is most likely a mistake."""

from __future__ import annotations

import asyncio
import sys
import threading
from contextvars import ContextVar

from ._child import Child
from ._log import warn
from ._request import Request

_MAX_BLOCKS = 64  # Only the innermost ones count, so that a request's cost is bounded.


class _Block:
    __slots__ = ("child", "request", "task", "thread")

    def __init__(self, child: Child, request: Request) -> None:
        self.child = child
        self.request = request
        self.thread = threading.get_ident()  # Under gevent and eventlet, the greenlet.
        self.task = _task_id()


# A new task inherits these, but does not run inside them.
_blocks: ContextVar[tuple[_Block, ...]] = ContextVar("distributed_locks.blocks", default=())
_has_warned_of_store = False
_has_warned_of_local_work = False


def enter_block(child: Child, request: Request) -> None:
    """The block counts until its release."""
    _blocks.set((*_held_blocks()[1 - _MAX_BLOCKS :], _Block(child, request)))


def waits_for_own_block(child: Child, request: Request, *, blocks_thread: bool) -> bool:
    held = _held_blocks()
    if not held or not request.can_queue or request.options.get("timeout") == 0:
        return False
    enclosing = [block.request for block in held if block.child.has_store_of(child) and _encloses(block, blocks_thread)]
    for name in request.name_bytes:
        if _must_wait(request, [holder for holder in enclosing if name in holder.name_bytes]):
            return True
    return False


def warn_of_own_block(request: Request) -> None:
    _warn(
        f"The request for {request.title} waits for an enclosing block of the same task or thread. "
        "Locks are not re-entrant: pass the lease to the inner code instead."
    )


def warn_of_default_store() -> None:
    global _has_warned_of_store
    if not _has_warned_of_store:
        _has_warned_of_store = True
        _warn(
            "The URL passed to Locks() is None, so the locks are local files, which exclude no other machine or user. "
            "Pass a URL, or write Locks() if you mean that."
        )


def warn_of_local_work(request: Request) -> None:
    """For a job, a leader or a pool on the default store, which each machine would have for itself."""
    global _has_warned_of_local_work
    if not _has_warned_of_local_work:
        _has_warned_of_local_work = True
        _warn(
            f"No store is named, so only processes of this user on this machine take part in {request.title}. "
            "Name a server, or a folder if one machine is enough, in DLOCK_STORE or in Locks()."
        )


def _held_blocks() -> list[_Block]:
    return [block for block in _blocks.get() if block.request.held]


def _encloses(block: _Block, blocks_thread: bool) -> bool:
    if block.thread != threading.get_ident():
        return False
    return blocks_thread or block.task is None or block.task == _task_id()


def _must_wait(request: Request, holders: list[Request]) -> bool:
    """Whether `holders`, which all have one name of the request, suffice to keep it waiting."""
    if not holders:
        return False
    options = request.options
    if resources := options.get("one_of"):
        taken = {resource for holder in holders for resource in holder.grant.get("resources") or ()}
        return bool(taken) and len(set(resources) - taken) < (options.get("count") or 1)
    holders = [holder for holder in holders if not holder.options.get("one_of")]
    if any(_is_exclusive(holder) for holder in holders):
        return True
    permits: int | None = options.get("permits")
    if permits:
        return sum(1 for holder in holders if holder.options.get("permits")) >= permits
    return bool(holders) and _is_exclusive(request)


def _is_exclusive(request: Request) -> bool:
    return not (request.options.get("shared") or request.options.get("permits"))


def _task_id() -> int | None:
    loop = asyncio._get_running_loop()
    return None if loop is None else id(asyncio.current_task(loop))


def _warn(message: str) -> None:
    """Names the line that has called this package."""
    frame = sys._getframe()
    while frame.f_back is not None and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    warn(f"{frame.f_code.co_filename}:{frame.f_lineno}: {message}")
