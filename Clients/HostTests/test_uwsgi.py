"""uWSGI imports the application in its master, and forks from C. By default it runs no hook of os.register_at_fork."""

import signal

from web import WebTest

WORKERS = 4


class UWSGITest(WebTest):
    options = ()

    def start_uwsgi(self, *options):
        server = [self.program("uwsgi_python3"), "--master", f"--processes={WORKERS}", "--die-on-term", "--need-app"]
        # A worker that hangs at its exit must not be ended.
        patience = "--worker-reload-mercy=900"
        self.serve(*server, patience, *self.options, *options, "--http-socket={socket}", "--module=web_app")

    def test_workers_lock_after_the_master_has(self):
        self.lock_at_import()
        self.start_uwsgi()
        self.expect_requests_to_take_turns(WORKERS)
        self.expect_worker_to_see_loss()
        self.stop_server()

    def test_the_master_is_slow_to_fork(self):
        # If a thread of the master has the GIL or waits for it at the fork, the worker hangs on a thread that it lacks.
        self.lock_at_import()
        self.start_uwsgi("--exec-post-app=sleep 2")
        self.expect_requests_to_take_turns(WORKERS)

    def test_a_killed_worker_frees_its_lock_and_its_successor_works(self):
        self.lock_at_import()
        self.start_uwsgi()
        self.expect_killed_worker_to_free_its_lock()
        self.expect_requests_to_take_turns(WORKERS)

    def test_a_rival_holds_two_names_and_releases_one(self):
        self.lock_at_import()
        self.start_uwsgi()
        self.expect_grant_to_reach_only_its_worker()

    def test_the_master_keeps_its_lock(self):
        self.keep_lock_from_import()
        self.start_uwsgi()
        self.expect_master_to_keep_its_lock(signal.SIGHUP, WORKERS)
