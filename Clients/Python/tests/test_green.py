"""The client under the patches of gevent and eventlet: a waiting greenlet lets others run, and misses no wake-up.

Each test runs a program in a new interpreter. There, `green` is the library, `outcome(call)` is "ok", or the reason or kind
of the LockError, and `is_free` tries the lock from another process. Of the waiting greenlets, the first reads dlock's
output for all. The hub is the library's event loop, and the monitor thread is the client's native background thread.

If this Python lacks a library, its tests are skipped. The long test run (DLOCK_SOAK) uses the Python of .venv-hosts
instead.
"""

import importlib.util
import os
import textwrap
import unittest
from pathlib import Path

from .support import LocksTest

HOSTS_PYTHON = Path(__file__).resolve().parents[3] / ".venv-hosts/bin/python"
PATCHES = {
    "gevent": "import gevent as green, gevent.monkey; gevent.monkey.patch_all()\n",
    "eventlet": "import warnings; warnings.simplefilter('ignore'); import eventlet as green; green.monkey_patch()\n",
}


class Green:
    library = ""

    def setUp(self):
        if importlib.util.find_spec(self.library) is None:
            if not os.environ.get("DLOCK_SOAK"):
                raise unittest.SkipTest(f"This Python has no {self.library}, and DLOCK_SOAK is not set.")
            self.python = HOSTS_PYTHON
        super().setUp()

    def assert_prints(self, expected, text):
        """Runs `text` three times: patched before the import, after it, and after a first lock.

        The client's periodic polls (ticks) are off, so that a missed wake-up hangs.
        """
        patch = PATCHES[self.library]
        no_ticks = "for name in ('_monitor', '_threads'): sys.modules[f'distributed_locks.{name}'].TICK_SECONDS = 10 * WAIT\n"
        text = textwrap.dedent(text)
        self.assertEqual(self.run_program(no_ticks + text, before_import=patch), expected)
        self.assertEqual(self.run_program(no_ticks + patch + text), expected)
        self.assertEqual(self.run_program(no_ticks + "locks.acquire('first').release()\n" + patch + text), expected)

    def test_a_killed_or_timed_out_greenlet_leaves_nothing_and_the_next_one_reads(self):
        self.assert_prints(["ok"], """
            lease = Locks(STORE, dlock=DLOCK).acquire("a")
            with green.Timeout(0.05, False):
                locks.acquire("a")
            waiters = [green.spawn(outcome, locks.acquire, "a") for _ in range(3)]
            wait_for_waiters("a", 3)
            waiters[1].kill()
            waiters[0].kill()
            wait_for_waiters("a", 1)
            lease.release()
            print(waiters[2].get() if hasattr(waiters[2], "get") else waiters[2].wait())
        """)

    def test_the_monitor_thread_wakes_all_greenlets(self):
        self.assert_prints(["closed"] * 3, """
            lease = locks.acquire("a")
            waiters = [threading.Thread(target=lambda: print(outcome(locks.acquire, "a"))) for _ in range(3)]
            for waiter in waiters:
                waiter.start()
            wait_for_waiters("a", 3)
            locks._child.close_soon()
            for waiter in waiters:
                waiter.join()
        """)

    def test_greenlets_and_native_threads_take_turns(self):
        """Six workers hold the lock ten times each. Overlapping holds would put their fencing tokens out of order."""
        self.assert_prints(["True", "60"], """
            tokens = []
            def work():
                for _ in range(10):
                    with locks.lock("a") as lease:
                        tokens.append(lease.token)
                        time.sleep(0.001)
                        tokens.append(lease.token)
            def work_natively():
                if green.__name__ == "gevent":
                    green.get_hub().threadpool.apply(work)
                else:
                    __import__("eventlet.tpool").tpool.execute(work)
            workers = [threading.Thread(target=target) for target in [work_natively] * 2 + [work] * 4]
            for worker in workers:
                worker.start()
            for worker in workers:
                worker.join()
            locks.close()
            print(tokens == sorted(tokens), len(set(tokens)))
        """)

    def test_a_signal_handler_in_the_hub_can_release(self):
        self.assert_prints(["ok", "True"], """
            lease = locks.acquire("a")
            outcomes = []
            signal.signal(signal.SIGALRM, lambda *_: outcomes.append(outcome(lease.release)))
            signal.setitimer(signal.ITIMER_REAL, 0.02)
            while not outcomes:
                time.sleep(0.05)
            print(*outcomes, is_free("a"))
        """)

    def test_a_waiting_greenlet_fails_in_a_fork_and_goes_on_in_the_parent(self):
        self.assert_prints(["dlock", "ok", "ok"], """
            sys.modules["distributed_locks._threads"].TICK_SECONDS = 0.05
            lease = locks.acquire("a")
            outcomes = []
            green.spawn(lambda: outcomes.append(outcome(locks.acquire, "a")))
            wait_for_waiters("a", 1)
            def print_outcome():
                while not outcomes:
                    time.sleep(0.01)
                print(*outcomes, flush=True)
            if (pid := os.fork()) == 0:
                print_outcome()
                print(outcome(locks.acquire, "b"), flush=True)
                os._exit(0)
            os.waitpid(pid, 0)
            lease.release()
            print_outcome()
        """)

    def test_greenlets_wait_for_a_loss_and_for_the_end_of_a_campaign(self):
        """The first term is lost, and `stop` ends the second."""
        self.assert_prints(["False", "True", "True", "False"], """
            from distributed_locks.testing import simulate_loss
            campaign = locks.lead("a")
            terms = []
            def lead(term):
                terms.append(term)
                print(term.wait_lost())
            def wait_for_terms(count):
                while len(terms) < count:
                    time.sleep(0.01)
            leader = threading.Thread(target=campaign.run, args=[lead])
            leader.start()
            wait_for_terms(1)
            print(terms[0].wait_lost(0.01))
            green.spawn(simulate_loss, locks, "a")
            print(terms[0].wait_lost())
            wait_for_terms(2)
            campaign.stop()
            leader.join()
        """)

    def test_a_log_handler_runs_in_a_greenlet_and_can_take_a_lock(self):
        """The returned generator causes the warning that reaches the handler."""
        self.assert_prints(["True"], """
            import logging
            threads = []
            def emit(record):
                with locks.lock("log"):
                    threads.append(threading.get_native_id())
            handler = logging.Handler()
            handler.emit = emit
            logging.getLogger("distributed_locks").addHandler(handler)
            locks.lock("a")(lambda: (step for step in ()))()
            while not threads:
                time.sleep(0.01)
            print(threads == [threading.get_native_id()])
        """)

    def test_on_event_runs_in_a_greenlet(self):
        self.assert_prints(["True"], """
            threads = []
            with Locks(STORE, dlock=DLOCK, on_event=lambda event: threads.append(threading.get_native_id())).lock("a"):
                pass
            while len(threads) < 2:
                time.sleep(0.01)
            print(threads == [threading.get_native_id()] * 2)
        """)

    def test_an_exit_that_the_hub_throws_into_a_job_is_a_failure(self):
        """`gevent.signal_handler` runs its handler in a new greenlet, as this test does."""
        self.assert_prints(["1"], """
            def job():
                green.spawn(sys.exit, 0)
                time.sleep(WAIT)
            try:
                locks.once("a", slot=str(os.getpid())).run(job)
            except SystemExit:
                print(locks.status("a").last_run.exit_code)
        """)


class GeventTests(Green, LocksTest):
    library = "gevent"


class EventletTests(Green, LocksTest):
    library = "eventlet"
