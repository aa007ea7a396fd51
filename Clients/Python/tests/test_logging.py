"""Warnings reach `logging`, and no handler can harm a lock."""

import socket
import threading

from distributed_locks import LockLostError, LocksClosedError
from distributed_locks._log import _MAX_MESSAGES, warn

from .support import DLOCK, WAIT, LocksTest, lead_once, log_handler, recorded_warnings, wait_for_warnings, wait_until


class LoggingTests(LocksTest):
    def cause_warning(self, message):
        """Passes an event to the connection, as a read under the mutex would."""
        connection = self.locks._child._connection
        connection.locked(connection._handle, b'{"event":"warning","message":"%b"}' % message.encode())

    def test_a_warning_of_dlock_is_logged(self):
        records = []
        with socket.socket() as refusing, log_handler(records.append):
            refusing.bind(("127.0.0.1", 0))
            locks = self.open(DLOCK, f"redis://127.0.0.1:{refusing.getsockname()[1]}")
            waiter = self.threads.submit(locks.acquire, "a")
            wait_until(lambda: records)
            locks.close()
            self.assertRaises(LocksClosedError, waiter.result)
        self.assertEqual((records[0].name, records[0].levelname), ("distributed_locks", "WARNING"))
        self.assertIn("store", records[0].getMessage())

    def test_terms_and_jobs_are_logged_as_information(self):
        with self.assertLogs("distributed_locks", "INFO") as logs:
            token = lead_once(self.locks.lead("100%s"))
            job = self.locks.once("job", slot="1")(lambda: None)
            job()
            job()
            wait_for_warnings()
        expected = [
            f"This process leads '100%s', in term {token}.",
            "This process no longer leads '100%s'.",
            "The job 'job' runs.",
            "The job 'job' is skipped (already_done).",
        ]
        self.assertEqual([record.getMessage() for record in logs.records], expected)
        self.assertEqual([(record.levelname, record.msg) for record in logs.records], [("INFO", text) for text in expected])

    def test_a_loss_is_logged_once_although_the_holder_does_not_look(self):
        with recorded_warnings() as caught:
            lease = self.locks.acquire("a")
            self.revoke("a")
            wait_until(lambda: caught)
            self.kill_child()
            self.assertRaises(LockLostError, lease.release)
        self.assertEqual(caught, ["The lock 'a' was lost (revoked)."])

    def test_a_handler_that_waits_for_a_lock_delays_no_call_and_no_deadline(self):
        messages = []

        def emit(record):
            with self.locks.lock("a", timeout=WAIT):
                messages.append(record.getMessage())

        with log_handler(emit):
            lease = self.locks.acquire("a")
            self.cause_warning("100 %s")
            self.wait_for_waiters("a", 1)
            self.cause_warning("second")
            lease._request.deadline = 0
            self.assertTrue(lease.wait_lost())
            self.assertRaises(LockLostError, lease.release)
        self.assertEqual(messages, ["100 %s", "second", "The lock 'a' was lost (expired)."])

    def test_a_handler_that_fails_gets_the_next_warning(self):
        messages = []

        def emit(record):
            messages.append(record.getMessage())
            raise KeyError

        with log_handler(emit), self.locks.lock("a"):
            self.cause_warning("first")
            self.cause_warning("second")
        self.assertEqual(messages, ["first", "second"])

    def test_only_the_latest_warnings_wait_for_a_handler_that_hangs(self):
        gate = threading.Event()
        with recorded_warnings() as caught, log_handler(lambda record: gate.wait(WAIT)):
            warn("first")
            wait_until(lambda: caught)
            for number in range(2 * _MAX_MESSAGES):
                warn(str(number))
            gate.set()
        self.assertEqual(caught[1:], [str(number) for number in range(_MAX_MESSAGES, 2 * _MAX_MESSAGES)])

    def test_the_exit_delivers_waiting_warnings_but_a_fork_does_not(self):
        words = self.run_program("""
            import logging
            logging.basicConfig(stream=sys.stdout, format="%(message)s")
            sys.modules["distributed_locks._log"].current_log().add(logging.WARNING, "late")
            if os.fork() != 0:
                os.wait()
        """)
        self.assertEqual(words, ["late"])


class UsageWarningTests(LocksTest):
    """dlock warns of a use that is most likely a mistake. The warning must reach a program that exits at once, too."""

    def output_of(self, text, **options):
        setup = "import logging, sys; logging.basicConfig(stream=sys.stdout)"
        return " ".join(self.run_program(text, before_import=setup, **options))

    def test_a_period_whose_run_has_failed(self):
        output = self.output_of("""
            from contextlib import suppress
            for _ in range(3):
                with suppress(ZeroDivisionError):
                    locks.once("a", per=1000 * 86400)(lambda: 1 / 0)()
        """)
        self.assertEqual(output.count("WARNING:distributed_locks:"), 1, output)
        self.assertIn("failed", output)

    def test_a_wait_for_an_enclosing_dlock(self):
        program = """
            def print_and_exit(record):
                print(record.getMessage(), flush=True)
                os._exit(0)

            logging.getLogger("distributed_locks").addFilter(print_and_exit)
            locks.acquire("a")
        """
        self.assertIn('an enclosing dlock holds "a"', self.output_of(program, under_lock="a"))
