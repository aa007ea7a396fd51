"""The checks in one step of a lock: an acquire, a release, or `Lease.check`.

A step compares the pid when it begins, and checks each descriptor just before its use. A lone thread waits briefly between
its send and its read, where a signal handler can fork, or reuse a descriptor. `test_descriptors.py` explains the programs.

They have no periodic poll, and each read counts as current. So only the step itself can notice a change.
"""

import mmap
import sys
import textwrap

from .support import LocksTest
from .test_descriptors import HELPERS

STEP_HELPERS = """
    from distributed_locks import _connection, _monitor, _process, _threads

    _monitor.TICK_SECONDS = _threads.TICK_SECONDS = _connection._FRESH_SECONDS = 10 * WAIT
    _connection._PROMPT_MILLISECONDS = 1000 * WAIT

    def channel():
        return locks._child._connection.channel

    def take_over_input():
        return take_over_all([channel()._input.socket().fileno()])[0]

    def end_brief_wait_with(action):
        "Runs `action` once, when the answer has arrived but is still unread."
        waiting, readable = channel(), channel()._readable

        def poll(milliseconds):
            waiting._readable = readable
            events = readable.poll(milliseconds)
            action()
            return events

        waiting._readable = types.SimpleNamespace(poll=poll)
"""
# Each of them leaves the process without a mark that tells of a fork.
WITHOUT_MARK = (
    "_process._MADV_WIPEONFORK = -1",
    "_process._MADV_WIPEONFORK = _process._INVALID_ADVICE = 0",
    "sys.modules['mmap'] = None",
)


def kernel_wipes_at_fork():
    """Linux flags such memory as "wf"."""
    if sys.platform != "linux":
        return False
    with mmap.mmap(-1, 1, mmap.MAP_PRIVATE) as memory:
        try:
            memory.madvise(18)
            with open("/proc/self/smaps") as mappings:
                return "wf" in mappings.read().split()
        except OSError:
            return False


class StepTests(LocksTest):
    def run_program(self, text):
        return super().run_program("".join(map(textwrap.dedent, (HELPERS, STEP_HELPERS, text))))

    def test_a_step_checks_the_process_and_each_descriptor_once(self):
        """Each check is a system call. Unless the kernel wipes memory at a fork, the pid is compared after a wait too."""
        steps = self.run_program("""
            locks.acquire("a").release()
            calls = []

            def record(owner, attribute, name):
                call = getattr(owner, attribute)

                def recorded():
                    if threading.get_ident() == threading.main_thread().ident:
                        calls.append(name)
                    return call()

                setattr(owner, attribute, recorded)

            def print_calls():
                print(",".join(calls))
                calls.clear()

            record(_process, "getpid", "pid")
            record(channel()._input, "_identify", "input")
            record(channel()._output, "_identify", "output")
            with locks.lock("a", ttl=10 * WAIT) as lease:
                print_calls()
                lease.check()
                print_calls()
            print_calls()
            locks.close()  # At the exit, `recorded` would find its globals cleared.
        """)
        exchange = "pid,input,output" if kernel_wipes_at_fork() else "pid,input,pid,output"
        self.assertEqual(steps, [exchange, "pid,output,input", exchange])

    def test_a_fork_from_c_in_the_brief_wait_leaves_the_answer_to_the_parent(self):
        for setting in ("pass", *WITHOUT_MARK):
            words = self.run_program(f"""
                {setting}
                _process._processes.clear()
                be_uwsgi_master()
                locks.acquire("a").release()
                parent = os.getpid()

                def fork():
                    if fork_from_c() != 0:
                        os.wait()

                end_brief_wait_with(fork)
                before = channel().bytes_read
                result = outcome(locks.acquire, "a")
                print(result, channel().bytes_read > before, flush=True)
                if os.getpid() != parent:
                    os._exit(0)
            """)
            self.assertEqual(words, ["dlock", "False", "ok", "True"], setting)

    def test_a_fork_from_c_in_the_pause_of_a_check_reads_nothing(self):
        """The first `verify` is undecided, as after a full channel. So the check sleeps, and asks again."""
        words = self.run_program("""
            be_uwsgi_master()
            lease = locks.acquire("a")
            parent = os.getpid()
            callers = []

            def verify(request):
                callers.append(os.getpid())
                return len(callers) > 1

            def fork(seconds):
                if fork_from_c() != 0:
                    os.wait()

            locks._child._connection.verify = verify
            sys.modules["distributed_locks._green"].native_sleep = fork
            print(outcome(lease.check), len(callers), flush=True)
            if os.getpid() != parent:
                os._exit(0)
        """)
        self.assertEqual(words, ["dlock_ended", "1", "ok", "2"])

    def test_an_fd_that_is_reused_in_the_brief_wait_is_not_read(self):
        words = self.run_program("""
            for releases in (False, True):
                lease = locks.acquire("a", timeout=WAIT)
                step = lease.release if releases else lambda: locks.acquire("b")
                if not releases:
                    lease.release()
                checks = []
                fd = channel()._output.socket().fileno()
                end_brief_wait_with(lambda: checks.append(take_over(fd)))
                print(outcome(step), checks[0]())
        """)
        self.assertEqual(words, ["dlock", "True", "dlock_ended", "True"])

    def test_a_brief_wait_on_a_reused_and_silent_fd_notices_the_loss(self):
        words = self.run_program("""
            locks.acquire("a")
            _connection._PROMPT_MILLISECONDS = 0
            connection = locks._child._connection
            silent, peer = socket.socketpair()
            with connection.mutex:
                os.dup2(silent.fileno(), channel()._output.socket().fileno())
                connection.read_prompt_answer()
                print("closed the descriptors" in str(connection.failure))
        """)
        self.assertEqual(words, ["True"])

    def test_a_request_that_finds_the_input_reused_goes_to_a_new_child(self):
        words = self.run_program("""
            import logging
            logging.basicConfig(stream=sys.stdout)  # A warning would add words.
            logging.getLogger("distributed_locks").addFilter(lambda record: "The lock 'a' was lost" not in record.msg)
            campaign = locks.lead("b")
            for request in (
                lambda: locks.acquire("b").release(),
                lambda: asyncio.run(locks.acquire_async("b")).release(),
                lambda: campaign.run(lambda term: campaign.stop()),
            ):
                lease = locks.acquire("a", timeout=WAIT)
                is_untouched = take_over_input()
                print(outcome(request), outcome(lease.release), is_untouched())
        """)
        self.assertEqual(words, ["ok", "dlock_ended", "True"] * 3)

    def test_a_request_goes_to_a_new_child_if_another_thread_notices_the_reuse_first(self):
        """That happens between the choice of the child and the send. The retry's error shows nothing of it."""
        words = self.run_program("""
            rival = Locks(STORE, dlock=DLOCK).acquire("b")
            locks.acquire("a").release()
            take_over_input()
            child, acquire = locks._child, locks._child.acquire

            def notice_and_acquire(request):
                child._connection.locked(child._connection.check_input)
                acquire(request)

            child.acquire = notice_and_acquire
            try:
                locks.acquire("b", timeout=0.01)
            except LockError as error:
                print(type(error).__name__, error.__context__)
        """)
        self.assertEqual(words, ["LockTimeoutError", "None"])

    def test_the_monitor_thread_sends_a_request_that_did_not_fit(self):
        words = self.run_program("""
            locks.acquire("a").release()
            _connection._PROMPT_MILLISECONDS = 0
            flush = channel().flush
            channel().flush = lambda: threading.get_ident() != threading.main_thread().ident and flush()
            locks.acquire("a", ttl=10 * WAIT)
            print("held")
            channel().flush = flush
        """)
        self.assertEqual(words, ["held"])

    def test_a_child_that_is_still_starting_takes_no_request_after_its_input_is_closed(self):
        """Nothing is sent before `hello`, so no send would notice it."""
        words = self.run_program("""
            connection = _connection.Connection(locks._program)
            print(connection.takes_requests(sends_at_once=True))
            os.close(connection.channel._input.socket().fileno())
            print(connection.takes_requests(sends_at_once=True))
        """)
        self.assertEqual(words, ["True", "False"])

    def test_a_release_writes_nothing_to_a_reused_input(self):
        words = self.run_program("""
            for release in (Lease.release, lambda lease: asyncio.run(lease.release_async())):
                lease = locks.acquire("a", timeout=WAIT)
                is_untouched = take_over_input()
                print(outcome(release, lease), is_untouched())
        """)
        self.assertEqual(words, ["dlock_ended", "True"] * 2)

    def test_a_waiting_task_reads_nothing_from_a_reused_output(self):
        words = self.run_program("""
            async def wait():
                waiter = asyncio.create_task(locks.acquire_async("a"))
                await asyncio.to_thread(wait_for_waiters, "a", 1)
                checks.extend(take_over_all([channel()._output.socket().fileno()]))
                rival.release()
                await waiter

            checks = []
            rival = Locks(STORE, dlock=DLOCK).acquire("a")
            print(outcome(asyncio.run, wait()), checks[0]())
        """)
        self.assertEqual(words, ["dlock", "True"])

    def test_a_uwsgi_master_leaves_the_monitor_of_a_replaced_child_paused(self):
        words = self.run_program("""
            be_uwsgi_master()
            lease = locks.acquire("a")
            take_over_input()
            locks.acquire("b").release()
            print(lease._child is not locks._child, lease._child._monitor._should_pause)
        """)
        self.assertEqual(words, ["True", "True"])
