"""The scenarios that gunicorn and uWSGI share. Both serve programs/web_app.py."""

import http.client
import os
import signal
import socket
import threading
from pathlib import Path

from support import WAIT, HostTest


def has_exited(pid):
    """A zombie counts: gunicorn's master reaps no worker once gevent has patched it."""
    try:
        return "State:\tZ" in Path(f"/proc/{pid}/status").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return True


class Request:
    """An HTTP request in the background. As in a process, its results are lines."""

    def __init__(self, port, path):
        self.command = ["GET", path]
        self.reply = None
        threading.Thread(target=self.fetch, args=(port, path), daemon=True).start()

    def fetch(self, port, path):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=2 * WAIT)
        try:
            connection.request("GET", path)
            self.reply = connection.getresponse().read().decode()
        except (OSError, http.client.HTTPException) as error:
            self.reply = repr(error)
        finally:
            connection.close()

    def output(self):
        return self.reply or "(no reply)"

    def has_ended(self):
        return self.reply is not None


class WebTest(HostTest):
    def serve(self, *command):
        """Starts the server. `{socket}` in a word stands for a socket that already listens on a free port."""
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port = listener.getsockname()[1]
            words = [word.replace("{socket}", f"fd://{listener.fileno()}") for word in command]
            self.server = self.start(*words, pass_fds=[listener.fileno()])

    def serve_with_gunicorn(self, *arguments):
        # A slow machine must not end a worker, and a worker that hangs at its exit must not be ended either.
        patience = ("--timeout=900", "--graceful-timeout=900")
        # All servers would share one control socket in the home folder.
        self.serve(self.program(".venv-hosts/bin/gunicorn"), "--bind={socket}", "--no-control-socket", *patience, *arguments)

    def lock_at_import(self):
        self.environment["LOCK_AT_IMPORT"] = self.name("migration")

    def keep_lock_from_import(self):
        self.environment["KEEP_FROM_IMPORT"] = self.name("instance")

    def request(self, action, name=""):
        request = Request(self.port, f"/{action}/{name}")
        self.processes.append(request)
        return request

    def reply(self, request):
        self.wait_until(f"the reply to {request.command[1]}", request.has_ended, needs=[self.server])
        return request.reply

    def expect_results(self, callers, expected):
        results = [self.reply(request) for request in callers]
        self.expect(results == expected, f"Expected {expected}, but got {results}.")

    def queue_requests(self, name, count):
        """One after the other, so that each finds a worker that is free."""
        requests = []
        for _ in range(count):
            requests.append(self.request("take_turn", name))
            self.wait_for_waiters(name, len(requests), needs=[self.server, *requests])
        return requests

    def expect_requests_to_take_turns(self, count):
        self.expect_turns(count, lambda name: self.queue_requests(name, count))

    def expect_grant_to_reach_only_its_worker(self):
        """Needs four workers. If they share a channel, one of them reads the grant of another."""
        first, second = self.name("first"), self.name("second")
        first_rival, second_rival = self.start_rival(first), self.start_rival(second)
        for_first = self.queue_requests(first, 1)
        for_second = self.queue_requests(second, 3)

        self.release_rival(first_rival)
        self.expect_results(for_first, ["alone"])
        self.expect(not any(request.has_ended() for request in for_second), "A worker has entered the rival's lock.")

        self.release_rival(second_rival)
        self.expect_results(for_second, ["alone"] * 3)

    def expect_worker_to_see_loss(self):
        self.expect_loss_to_be_seen(lambda name: self.request("hold_until_lost", name), host=self.server)

    def expect_killed_worker_to_free_its_lock(self):
        name = self.name("killed")
        self.request("hold_until_lost", name)
        os.kill(self.wait_for_holder(self.server, name), signal.SIGKILL)
        self.expect_to_become_free(name)

    def expect_master_to_keep_its_lock(self, stop_signal, requests):
        """A worker does not own the lease that it has inherited, and its normal exit does not release it."""
        self.expect_results([self.request("check_inherited")], ["forked"])
        pid = int(self.reply(self.request("pid")))
        os.kill(pid, stop_signal)
        self.wait_until("the end of the worker", lambda: has_exited(pid), needs=[self.server])
        self.expect_requests_to_take_turns(requests)
        self.expect_held(self.name("instance"))

        self.stop_server()
        self.expect_to_become_free(self.name("instance"))

    def stop_server(self):
        self.server.popen.terminate()
        self.expect_success(self.server)
