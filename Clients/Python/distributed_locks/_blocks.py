"""Records which code runs inside a lock, and refuses a request that only its own caller could let through.

A block is a `with` statement, a decorated call or a leader's term. A lease from `acquire` is none: any thread may release it.
For the same reason, a block in an `ExitStack` makes no wait certain to fail.
"""

from __future__ import annotations

import inspect
import sys
import threading
import weakref
from collections.abc import Iterable
from contextvars import Context, ContextVar
from types import FrameType

from ._asyncio import asyncio, running_loop
from ._child import Child
from ._errors import InvalidRequestError
from ._operations import JobRequest
from ._request import Request
from ._warnings import warn_of_block_around_loop

_MAX_BLOCKS = 64  # Only the innermost ones count, so that a request's cost is bounded.
_ENTER_METHODS = ("__enter__", "__aenter__")
_STACK_METHODS = ("enter_context", "enter_async_context")
_GENERATOR_FLAGS = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR


class _Block:
    __slots__ = ("child", "request", "task", "thread")

    def __init__(self, child: Child, request: Request, *, can_move: bool) -> None:
        self.child = child
        self.request = request
        self.thread = None if can_move else threading.get_ident()  # Under gevent and eventlet, the greenlet.
        task = None if can_move else _current_task()
        self.task = None if task is None else weakref.ref(task)


# A new task inherits these, although the block need not wait for it.
_blocks: ContextVar[tuple[_Block, ...]] = ContextVar("distributed_locks.blocks", default=())


def enter_block(child: Child, request: Request) -> None:
    """The block counts until its release."""
    block = _Block(child, request, can_move=_is_entered_by_call(sys._getframe(1)))
    request.block_task = block.task
    _blocks.set((*_held_blocks()[1 - _MAX_BLOCKS :], block))


def _is_entered_by_call(frame: FrameType | None) -> bool:
    """Whether no `with` statement ties the block to its caller. It looks through the context managers in between."""
    while frame is not None:
        code = frame.f_code
        if code.co_name not in _ENTER_METHODS and not code.co_flags & _GENERATOR_FLAGS:
            return code.co_name in _STACK_METHODS or "__enter__" in code.co_names or "__aenter__" in code.co_names
        frame = frame.f_back
    return False


def is_inside(request: Request, context: Context) -> bool:
    """Whether `context` was copied inside the block of `request`."""
    return any(block.request is request for block in context.get(_blocks, ()))


def refuse_own_lock(child: Child, request: Request, *, blocks_thread: bool) -> None:
    """Raises for a job inside its own lock, and for a wait without a timeout that cannot end."""
    if not request.can_queue:
        return
    blocks = [block for block in _held_blocks() if block.child.has_store_of(child)]
    if isinstance(request, JobRequest):
        _refuse_blocked_job(child, request, blocks)
    if request.has_timeout:
        return
    in_thread = [block for block in blocks if block.thread == threading.get_ident()]
    if blocks_thread:
        _refuse_wait_of_thread(child, request, in_thread)
    elif in_thread:
        _refuse_wait_of_task(request, in_thread)


def _refuse_blocked_job(child: Child, request: JobRequest, blocks: list[_Block]) -> None:
    """A leader often starts its jobs in other threads, so its term counts wherever it was entered."""
    if _must_wait(request, child.held_terms()):
        holder = "this process leads an election of that name"
    elif _must_wait(request, (block.request for block in blocks)):
        holder = "an enclosing block holds the lock of that name"
    else:
        return
    raise InvalidRequestError(f"The job {request.title} cannot run, since {holder}. Give the job a name of its own.")


def _refuse_wait_of_thread(child: Child, request: Request, blocks: list[_Block]) -> None:
    enclosing = {block.request for block in blocks}
    if enclosing and _must_wait(request, enclosing):
        raise _own_block_error(request)
    loop = running_loop()
    if loop is None:
        return
    frozen = {held for held in child.held_requests() if _needs_loop(held, loop)}
    if _must_wait(request, enclosing | frozen):
        raise InvalidRequestError(
            f"The request for {request.title} would block the event loop for ever, since another of its tasks holds that lock. "
            "Write 'async with', or decorate an 'async def'."
        )


def _refuse_wait_of_task(request: Request, blocks: list[_Block]) -> None:
    task = _current_task()
    own = {block.request for block in blocks if block.task is not None and block.task() is task}
    if _must_wait(request, own):
        raise _own_block_error(request)
    # The program can stop the loop, leave such a block, and then run the loop again.
    around_loop = {block.request for block in blocks if block.task is None}
    if _must_wait(request, own | around_loop):
        warn_of_block_around_loop(request)


def _own_block_error(request: Request) -> InvalidRequestError:
    return InvalidRequestError(
        f"The request for {request.title} would wait for ever for an enclosing block of the same task or thread. "
        "Locks are not re-entrant: pass the lease to the inner code instead."
    )


def _needs_loop(held: Request, loop: asyncio.AbstractEventLoop) -> bool:
    """A task that has finished has passed its block on, possibly to another thread."""
    task = None if held.block_task is None else held.block_task()
    return task is not None and not task.done() and task.get_loop() is loop


def _held_blocks() -> list[_Block]:
    return [block for block in _blocks.get() if block.request.held]


def _must_wait(request: Request, holders: Iterable[Request]) -> bool:
    """Whether `holders` suffice to keep the request waiting."""
    names_of = {holder: holder.name_bytes for holder in holders}
    return any(_conflicts(request, [holder for holder in names_of if name in names_of[holder]]) for name in request.name_bytes)


def _conflicts(request: Request, holders: list[Request]) -> bool:
    """`holders` all have one name of the request."""
    if not holders:
        return False
    if _is_exclusive(request) or any(map(_is_exclusive, holders)):
        return True
    options = request.options
    if resources := options.get("one_of"):
        taken = {resource for holder in holders for resource in holder.grant.get("resources") or ()}
        return bool(taken) and len(set(resources) - taken) < (options.get("count") or 1)
    if permits := options.get("permits"):
        return bool(sum(1 for holder in holders if holder.options.get("permits")) >= permits)
    return False


def _is_exclusive(request: Request) -> bool:
    return not any(request.options.get(mode) for mode in ("shared", "permits", "one_of"))


def _current_task() -> asyncio.Task[object] | None:
    loop = running_loop()
    return None if loop is None else asyncio.current_task(loop)
