"""Warns of code that is allowed, but is most likely a mistake."""

from __future__ import annotations

import asyncio
import sys
import threading
from contextvars import ContextVar
from types import FrameType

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
_given_topics: set[str] = set()


def enter_block(child: Child, request: Request) -> None:
    """The block counts until its release."""
    _blocks.set((*_held_blocks()[1 - _MAX_BLOCKS :], _Block(child, request)))


def waits_for_own_block(child: Child, request: Request, *, blocks_thread: bool) -> bool:
    if not request.can_queue or request.options.get("timeout") == 0:
        return False
    return _is_inside_own_block(child, request, blocks_thread)


def _is_inside_own_block(child: Child, request: Request, blocks_thread: bool) -> bool:
    held = _held_blocks()
    if not held:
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


def warn_if_job_is_blocked(child: Child, request: Request, *, blocks_thread: bool) -> None:
    """A leader often starts its jobs in other threads or tasks, so its term counts wherever it was entered."""
    if child.holds_term(request.name_bytes):
        holder = "this process leads an election of that name"
    elif request.options["timeout"] == 0 and _is_inside_own_block(child, request, blocks_thread):
        holder = "an enclosing block holds the lock of that name"  # A job that waits gets `warn_of_own_block`.
    else:
        return
    warn_once("blocked job", f"The job {request.title} cannot run, since {holder}. Give the job a name of its own.")


def warn_of_timeout_none(request: Request) -> None:
    warn_once(
        "timeout of None",
        f"For the job {request.title}, timeout=None means the default, and not a wait without a limit. "
        "Pass timeout=math.inf to wait, or leave it out.",
    )


def warn_of_exit_in_job(request: Request) -> None:
    """The exit stays a failure: a handler of TERM exits in the same way, in the middle of the work."""
    warn_once(
        "exit in a job",
        f"The run of {request.title} counts as failed, since it has ended with sys.exit(0). "
        "If its work was done, return from the job, and exit after it.",
    )


def warn_of_short_terms(request: Request) -> None:
    warn_once(
        "short terms",
        f"The terms of {request.title} keep ending at once, so the campaign pauses between them, for up to a minute. "
        "A leader must not return while its work runs: let it call term.wait_lost(), and then stop the work.",
    )


def warn_of_default_store() -> None:
    warn_once(
        "URL of None",
        "The URL passed to Locks() is None, so the locks are local files, which exclude no other machine or user. "
        "Pass a URL, or write Locks() if you mean that.",
    )


def warn_of_local_work(request: Request) -> None:
    """For a job, a leader or a pool on the default store, which each machine would have for itself."""
    warn_once(
        "local work",
        f"No store is named, so only processes of this user on this machine take part in {request.title}. "
        "Name a server, or a folder if one machine is enough, in DLOCK_STORE or in Locks().",
    )


def warn_once(topic: str, message: str) -> None:
    """A process gets one warning on each topic."""
    if topic not in _given_topics:
        _given_topics.add(topic)
        _warn(message)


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


def calling_frame() -> FrameType:
    """The frame that has called this package."""
    frame = sys._getframe()
    while frame.f_back is not None and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    return frame


def _warn(message: str) -> None:
    frame = calling_frame()
    warn(f"{frame.f_code.co_filename}:{frame.f_lineno}: {message}")
