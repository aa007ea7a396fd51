"""The program forks from C, or closes the client's file descriptors and reuses them.

The client talks over sockets to `dlock serve`, the child process that holds its locks. It must never read, write or close
an fd that the program has reused, and a fork must neither use nor release its parent's locks. A fork from C, as in uWSGI,
runs none of Python's fork hooks. The monitor thread is the client's background thread.

Each test runs a program in a new interpreter, and compares the words that it prints. There, `outcome(call)` is "ok", or the
reason or kind of the LockError, and `is_free` tries the lock from another process.
"""

import textwrap

from .support import LocksTest

HELPERS = """
    import asyncio, ctypes, gc, socket, stat, types
    from concurrent.futures import ThreadPoolExecutor
    from distributed_locks._monitor import running_monitors

    def sockets():
        fds = map(int, os.listdir("/dev/fd"))
        paths = {fd: f"/dev/fd/{fd}" for fd in fds if fd > 2}
        return [fd for fd, path in paths.items() if os.path.exists(path) and stat.S_ISSOCK(os.stat(path).st_mode)]

    def take_over(fd):
        "Reuses the fd for a socket with unread data. Returns a function that tells whether it was left alone."
        own, peer = socket.socketpair()
        peer.send(b"mine")
        os.dup2(own.fileno(), fd)

        def is_untouched():
            peer.send(b"!")
            os.write(fd, b"first")
            return os.read(fd, 100) == b"mine!" and peer.recv(100) == b"first" and own.fileno() >= 0

        return is_untouched

    def take_over_all(fds):
        with locks._child._connection.mutex:  # Otherwise the client would free some of them meanwhile.
            return [take_over(fd) for fd in fds]

    def wait_for_monitors():
        while running_monitors:
            time.sleep(0.01)
        gc.collect()

    def fork_from_c():
        return ctypes.PyDLL(None).fork()

    def be_uwsgi_master():
        "Without its hooks, a fork is only safe while the monitor thread pauses."
        sys.modules["uwsgi"] = types.SimpleNamespace(worker_id=lambda: 0, masterpid=lambda pid=os.getpid(): pid)
"""


class DescriptorTests(LocksTest):
    def run_program(self, text):
        return super().run_program(textwrap.dedent(HELPERS) + textwrap.dedent(text))

    def test_a_fork_from_c_closes_its_copies_and_starts_its_own_child(self):
        words = self.run_program("""
            be_uwsgi_master()
            lease = locks.acquire("a")
            if fork_from_c() == 0:
                print(outcome(lease.check), len(sockets()), outcome(lease.release), locks.try_acquire("a"))
                locks.acquire("b").release()
                locks.close()
                sys.exit()
            print(os.wait()[1], outcome(lease.check), is_free("a"), outcome(lease.release))
        """)
        self.assertEqual(words, ["forked", "0", "ok", "None", "0", "ok", "False", "ok"])

    def test_a_fork_from_c_that_only_exits_releases_nothing(self):
        words = self.run_program("""
            be_uwsgi_master()
            lease = locks.acquire("a")
            if fork_from_c() == 0:
                sys.exit()
            print(os.wait()[1], is_free("a"), outcome(lease.release))
        """)
        self.assertEqual(words, ["0", "False", "ok"])

    def test_a_fork_from_c_leaves_reused_fds_alone(self):
        words = self.run_program("""
            be_uwsgi_master()
            locks.acquire("a").release()
            if fork_from_c() == 0:
                checks = take_over_all(sockets())
                locks.acquire("a").release()
                print(len(checks) >= 2, all(check() for check in checks), flush=True)
                os._exit(0)
            os.wait()
        """)
        self.assertEqual(words, ["True", "True"])

    def test_no_thread_of_a_uwsgi_master_wants_the_gil_between_its_calls(self):
        """A fork hangs if another thread waited for the GIL at that moment. Only an async block keeps the monitor running."""
        words = self.run_program("""
            be_uwsgi_master()
            sys.modules["distributed_locks._monitor"].TICK_SECONDS = 0.001

            def fork_survives():
                ctypes.PyDLL(None).usleep(30_000)  # Keeps the GIL.
                if (pid := fork_from_c()) == 0:
                    signal.alarm(WAIT // 2)
                    os._exit(outcome(Locks(STORE, dlock=DLOCK).try_acquire, "c") != "ok")
                return os.waitpid(pid, 0)[1] == 0

            async def block():
                async with locks.lock("b"):
                    await asyncio.sleep(0.01)
                    assert not locks._child._monitor._paused

            lease = locks.acquire("a")
            print(fork_survives())
            print(outcome(locks.acquire, "a", timeout=0.01), fork_survives())
            asyncio.run(block())
            print(fork_survives())
            locks.close()
            print(outcome(lease.check), fork_survives())
            lease.release()
            print(len(running_monitors))
        """)
        self.assertEqual(words, ["True", "timed_out", "True", "True", "ok", "True", "0"])

    def test_closed_descriptors_lose_the_lease_and_the_next_request_works(self):
        words = self.run_program("""
            lease = locks.acquire("a")
            os.closerange(3, 1000)
            try:
                lease.check()
            except LockLostError as error:
                print("closed the descriptors" in str(error))
            print(outcome(lease.release), outcome(locks.acquire, "a", timeout=WAIT))
        """)
        self.assertEqual(words, ["True", "dlock_ended", "ok"])

    def test_reused_fds_are_left_alone(self):
        for cookie in ("57", "-1"):  # 57 is SO_COOKIE. With an invalid option, a socket is known by its inode.
            words = self.run_program(f"""
                sys.modules["distributed_locks._descriptor"]._SO_COOKIE = {cookie}
                lease = locks.acquire("a")
                checks = take_over_all(sockets())
                print(outcome(lease.check), outcome(lease.release))
                locks.acquire("a", timeout=WAIT).release()
                locks.close()
                del lease, locks
                wait_for_monitors()
                print(len(checks) >= 2, all(check() for check in checks))
            """)
            self.assertEqual(words, ["dlock_ended", "dlock_ended", "True", "True"])

    def test_a_blocked_thread_fails_and_leaves_reused_fds_alone(self):
        words = self.run_program("""
            lease = locks.acquire("a")
            fds = sockets()
            rival = Locks(STORE, dlock=DLOCK).acquire("b")
            waiter = ThreadPoolExecutor().submit(outcome, locks.acquire, "b")
            wait_for_waiters("b", 1)
            checks = take_over_all(fds)
            print(waiter.result(), outcome(lease.release), outcome(rival.release))
            wait_for_monitors()
            print(len(checks) >= 2, all(check() for check in checks))
        """)
        self.assertEqual(words, ["dlock", "dlock_ended", "ok", "True", "True"])

    def test_the_finalizer_of_an_event_loop_leaves_a_reused_fd_alone(self):
        words = self.run_program("""
            locks.acquire("a").release()
            loop = asyncio.new_event_loop()
            before = sockets()
            lease = loop.run_until_complete(locks.acquire_async("a"))
            (fd,) = set(sockets()) - set(before)
            check = take_over(fd)
            loop.close()
            gc.collect()
            print(check(), outcome(lease.release))
        """)
        self.assertEqual(words, ["True", "ok"])

    def test_the_loss_of_any_one_descriptor_is_noticed_or_harmless(self):
        """The channel leads to dlock, so its loss ends the lease. The doorbell only wakes waiting threads, and is replaced.

        A doorbell is a socket pair (`_bell`, `_button`) and a copy of the channel's output. It belongs to `_lines[None]`,
        the queue of native threads that wait for a reply. That queue is made only when a reply does not come at once, so
        the program repeats `try_acquire` until one is slow enough.
        """
        words = self.run_program("""
            for name in ("channel._input", "channel._output", "doorbell._output", "doorbell._bell", "doorbell._button"):
                with Locks(STORE, dlock=DLOCK) as locks:
                    lease = locks.acquire("a", timeout=WAIT)
                    while not locks._child._threads._lines:  # Only a real wait needs a doorbell.
                        locks.try_acquire("a")
                    channel, doorbell = locks._child._connection.channel, locks._child._threads._lines[None]._doorbell
                    check = take_over(eval(name).socket().fileno())
                    checked = outcome(lease.check)
                    assert checked != "ok" or not is_free("a")
                    assert outcome(lease.release) == checked
                    locks.acquire("a", timeout=WAIT).release()
                wait_for_monitors()
                assert check()
                print(checked)
        """)
        self.assertEqual(words, ["dlock_ended"] * 2 + ["ok"] * 3)

    def test_the_fds_of_closed_standard_streams_stay_free(self):
        words = self.run_program("""
            os.close(0)
            with locks.lock("a"):
                print(os.open(os.devnull, os.O_RDONLY))
        """)
        self.assertEqual(words, ["0"])
