"""The fixture of the Python client's tests: a store in a temporary folder, and two clients with a real dlock each.

A client holds its locks through a `dlock serve` process (the child), which a background thread (the monitor) watches.
"""

import faulthandler
import json
import logging
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from unittest import mock

from distributed_locks import Locks
from distributed_locks._log import current_log
from distributed_locks._monitor import running_monitors
from distributed_locks._version import __version__

DLOCK = os.environ.get("DLOCK", "dlock")
# Seconds until a wait counts as a hang.
WAIT = 120
# The start of each program of `run_program`. `outcome` gives "ok", or the reason or kind of the call's LockError.
PRELUDE = """
import json, os, signal, subprocess, sys, threading, time
from distributed_locks import *

STORE, DLOCK, WAIT = {store!r}, {dlock!r}, {wait}
locks = Locks(STORE, dlock=DLOCK)

def is_free(name, wait=0):
    command = [DLOCK, "run", "--store", STORE, f"--wait={{wait}}s" if wait else "--no-wait", name, "--", "true"]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True).returncode == 0

def wait_for_waiters(name, count):
    while len(json.loads(subprocess.check_output([DLOCK, "status", "--json", "--store", STORE, name]))["waiters"]) != count:
        time.sleep(0.01)

def outcome(call, *arguments, **options):
    try:
        call(*arguments, **options)
    except LockError as error:
        return getattr(error, "reason", error.kind)
    return "ok"
"""


def say_hello(**fields: object) -> str:
    """The shell command with which a script that stands in for dlock greets the client."""
    hello = {"event": "hello", "protocol": 1, "version": __version__, **fields}
    return f"echo {shlex.quote(json.dumps(hello))}"


def wait_until(condition):
    deadline = time.monotonic() + WAIT
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("The condition did not come true.")
        time.sleep(0.01)


@contextmanager
def log_handler(emit):
    """Passes the client's records to `emit`. The end of the block waits for all that are on their way."""
    handler = logging.Handler()
    handler.emit = emit
    logger = logging.getLogger("distributed_locks")
    wait_for_warnings()
    logger.addHandler(handler)
    try:
        yield
        wait_for_warnings()
    finally:
        logger.removeHandler(handler)


@contextmanager
def recorded_warnings():
    messages = []
    with log_handler(lambda record: messages.append(record.getMessage())):
        yield messages


def wait_for_warnings():
    log = current_log()
    wait_until(lambda: not log._items and log._turn)


def lead_once(campaign, function=lambda term: term.token):
    """Runs `function` in one term, and returns its result."""
    results = []

    def lead(term):
        try:
            results.append(function(term))
        finally:
            campaign.stop()

    campaign.run(lead)
    [result] = results
    return result


def exists(pid):
    """A process that was not reaped still exists."""
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    return True


class LocksTest(unittest.TestCase):
    """`locks` is the client under test; its dlock is a wrapper that records its pid and arguments. `rival` competes with it."""

    python = sys.executable

    def setUp(self):
        faulthandler.dump_traceback_later(2 * WAIT, exit=True)
        self.addCleanup(faulthandler.cancel_dump_traceback_later)
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.store = str(self.folder / "store")
        self.dlock = self.script("dlock", f'echo $$ >"$0.pid"; echo "$@" >"$0.arguments"; exec {shlex.quote(DLOCK)} "$@"')
        self.earlier_monitors = set(running_monitors)
        self.threads = ThreadPoolExecutor(16)
        self.addCleanup(self.threads.shutdown)
        self.locks = self.open(self.dlock)
        self.rival = self.open(DLOCK)
        self.forget_warnings()
        self.patch("_operations._OVERRUN_SECONDS", 10 * WAIT)  # A slow machine must not add a warning.
        self.patch("_operations.EXIT_SECONDS", 10 * WAIT)
        self.patch("_canceller._GRACE_SECONDS", 10 * WAIT)

    def forget_warnings(self):
        """Lets the warnings come again that a process gets only once."""
        self.patch("_warnings._given_topics", set())

    def open(self, dlock, store=None):
        locks = Locks(store or self.store, dlock=dlock)
        self.addCleanup(locks.close)
        return locks

    def script(self, name, text):
        path = self.folder / name
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
        return path

    def patch(self, name, value):
        patch = mock.patch(f"distributed_locks.{name}", value)
        patch.start()
        self.addCleanup(patch.stop)

    def stop_ticks(self):
        """Turns off the client's periodic polls. A missed wake-up then hangs the test, where a poll would hide it."""
        self.patch("_monitor.TICK_SECONDS", 10 * WAIT)
        self.patch("_threads.TICK_SECONDS", 10 * WAIT)

    def child(self):
        """The pid of the latest dlock that `locks` has started."""
        return int((self.folder / "dlock.pid").read_text())

    def wait_for_monitors_to_end(self):
        wait_until(lambda: running_monitors <= self.earlier_monitors)

    def kill_child(self):
        os.kill(self.child(), signal.SIGKILL)

    @contextmanager
    def stopped_child(self):
        os.kill(self.child(), signal.SIGSTOP)
        os.waitpid(self.child(), os.WUNTRACED)
        try:
            yield
        finally:
            os.kill(self.child(), signal.SIGCONT)

    def status(self, name):
        return json.loads(subprocess.check_output([DLOCK, "status", "--json", "--store", self.store, name]))

    def wait_for_waiters(self, name, count):
        wait_until(lambda: len(self.status(name)["waiters"]) == count)

    @contextmanager
    def held_by_rival(self, name):
        """Unlike a block of `rival`, it lets this thread wait for the lock, and start a job of that name."""
        lease = self.rival.acquire(name)
        try:
            yield
        finally:
            lease.release()

    def assert_held(self, name):
        self.assertIsNone(self.rival.try_acquire(name))

    def assert_becomes_free(self, name):
        self.rival.acquire(name, timeout=WAIT).release()

    def revoke(self, name):
        subprocess.run([DLOCK, "release", "--force", "--store", self.store, name], check=True, capture_output=True)

    def run_program(self, text, before_import="", under_lock=None):
        """Runs `text` in a new interpreter that has `locks` and `is_free`, and returns the words that it prints.

        With `under_lock`, the interpreter is the command of a `dlock run` that holds the lock of that name.
        """
        result = self.finish_program(text, before_import, under_lock)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertNotIn("Traceback", result.stderr)
        return result.stdout.split()

    def finish_program(self, text, before_import="", under_lock=None):
        """Like `run_program`, but returns the ended process, whatever its status."""
        start = textwrap.dedent(before_import) + PRELUDE.format(store=self.store, dlock=DLOCK, wait=WAIT)
        command = [self.python, "-B", "-W", "ignore::DeprecationWarning", "-c", start + textwrap.dedent(text)]
        if under_lock is not None:
            command = [DLOCK, "run", "--store", self.store, under_lock, "--", *command]
        return subprocess.run(command, cwd=Path(__file__).parents[1], capture_output=True, text=True, timeout=WAIT, check=False)
