"""Locks under threads, interrupts, signal handlers and forks.

Holds never overlap, an interrupt leaks no lock, and a fork neither uses nor releases its parent's leases. `locks` and
`rival` are two clients of one store. `stop_ticks` turns off polls that would hide a missed wake-up, and `run_program`
returns the words that a new interpreter prints.
"""

import asyncio
import itertools
import sys
import time
from contextlib import contextmanager, suppress

from .support import WAIT, LocksTest


def is_in_finalizer(frame):
    """Python discards the exceptions of a finalizer."""
    while frame is not None and frame.f_code.co_name != "__del__":
        frame = frame.f_back
    return frame is not None


@contextmanager
def at_step(step, action):
    """Runs `action` at point number `step` where a signal handler could: the start of a function, or after a call into C.

    Only the client's code counts. The yielded list stays empty if the block has fewer such points.
    """
    steps = itertools.count()
    reached = []

    def profile(frame, event, argument):
        if reached or event not in ("call", "c_return"):
            return
        is_ours = frame.f_globals.get("__package__") == "distributed_locks" and not is_in_finalizer(frame)
        if is_ours and next(steps) == step:
            reached.append(step)
            action()

    sys.setprofile(profile)
    try:
        yield reached
    finally:
        sys.setprofile(None)


def interrupt():
    raise KeyboardInterrupt


class ThreadTests(LocksTest):
    def test_threads_and_event_loops_take_turns(self):
        """Ten workers hold the lock 15 times each. Overlapping holds would put their fencing tokens out of order."""
        self.stop_ticks()
        tokens = []

        def in_thread():
            for _ in range(15):
                with self.locks.lock("a") as lease:
                    tokens.append(lease.token)
                    time.sleep(0)
                    tokens.append(lease.token)

        async def in_task():
            for _ in range(15):
                async with self.locks.lock("a") as lease:
                    tokens.append(lease.token)
                    await asyncio.sleep(0)
                    tokens.append(lease.token)

        for loops in (0, 2):
            workers = [self.threads.submit(in_thread) for _ in range(4)]
            workers += [self.threads.submit(asyncio.run, in_task()) for _ in range(loops)]
            for worker in workers:
                worker.result()
        self.assertEqual(tokens, sorted(tokens))
        self.assertEqual(len(set(tokens)), 150)

    def test_the_next_thread_reads_when_the_first_has_its_answer(self):
        """The first waiting thread reads dlock's output for all. The second would hang if that job were not passed on."""
        self.stop_ticks()
        turns = []
        for name in "ab":
            turns.append((self.rival.acquire(name), self.threads.submit(self.locks.acquire, name)))
            self.wait_for_waiters(name, 1)
        for lease, waiter in turns:
            lease.release()
            self.addCleanup(waiter.result(WAIT).release)

    def test_an_interrupt_at_any_step_leaks_no_lock_and_ends_no_other(self):
        self.patch("_monitor.TICK_SECONDS", 0.05)
        with self.locks.lock("other"):
            for step in itertools.count():
                with at_step(step, interrupt) as reached, suppress(KeyboardInterrupt), self.locks.lock("a"):
                    pass
                self.locks.acquire("a", timeout=WAIT).release()
                if not reached:
                    break
        self.assertGreater(step, 50)  # The interrupts have really reached the client's code.

    def test_a_signal_handler_can_release_at_any_step(self):
        self.patch("_threads.TICK_SECONDS", 0.01)
        for step in itertools.count():
            with self.locks.lock("b", timeout=WAIT) as lease, at_step(step, lease.release) as reached:
                self.locks.acquire("a").release()
            if not reached:
                break

    def test_a_fork_in_a_block_neither_uses_nor_ends_the_lease(self):
        words = self.run_program("""
            with locks.lock("a") as lease:
                if os.fork() == 0:
                    try:
                        lease.check()
                    except LockLostError as error:
                        print(error.reason, locks.try_acquire("a"), flush=True)
                    locks.close()
                    sys.exit()
                print(os.wait()[1], locks.try_acquire("a"))
        """)
        self.assertEqual(words, ["forked", "None", "0", "None"])

    def test_a_fork_needs_no_mutex_of_another_thread(self):
        words = self.run_program("""
            lease = locks.acquire("a")
            barrier = threading.Barrier(2)
            def hold_mutex():
                with locks._child._connection.mutex:
                    barrier.wait()
                    barrier.wait()
            threading.Thread(target=hold_mutex).start()
            barrier.wait()
            if os.fork() == 0:
                lease.release()
                locks.acquire("b").release()
                os._exit(0)
            barrier.wait()
            print(os.wait()[1], locks.try_acquire("a"))
        """)
        self.assertEqual(words, ["0", "None"])
