"""gunicorn forks with os.fork(). Its gevent worker patches after --preload has imported the application."""

import signal

from web import WebTest

WORKERS = 2


class GunicornTest(WebTest):
    def start_gunicorn(self, *options, app="web_app"):
        self.serve_with_gunicorn(f"--workers={WORKERS}", *options, app)

    def expect_locks_to_work(self, requests):
        self.expect_requests_to_take_turns(requests)
        self.expect_worker_to_see_loss()
        self.stop_server()

    def test_sync_workers(self):
        self.lock_at_import()
        self.start_gunicorn()
        self.expect_locks_to_work(requests=WORKERS)

    def test_sync_workers_with_preload(self):
        self.lock_at_import()
        self.start_gunicorn("--preload")
        self.expect_locks_to_work(requests=WORKERS)

    def test_gevent_workers(self):
        self.lock_at_import()
        self.start_gunicorn("--worker-class=gevent")
        self.expect_locks_to_work(requests=3 * WORKERS)

    def test_gevent_workers_with_preload(self):
        self.lock_at_import()
        self.start_gunicorn("--worker-class=gevent", "--preload")
        self.expect_locks_to_work(requests=3 * WORKERS)

    def test_gevent_workers_with_preload_and_no_lock_at_import(self):
        self.start_gunicorn("--worker-class=gevent", "--preload")
        self.expect_locks_to_work(requests=3 * WORKERS)

    def test_a_killed_worker_frees_its_lock(self):
        self.lock_at_import()
        self.start_gunicorn("--worker-class=gevent", "--preload")
        self.expect_killed_worker_to_free_its_lock()
        self.expect_requests_to_take_turns(3 * WORKERS)

    def test_the_master_keeps_its_lock(self):
        self.keep_lock_from_import()
        self.start_gunicorn("--preload")
        self.expect_master_to_keep_its_lock(signal.SIGTERM, WORKERS)

    def test_a_master_that_is_patched_keeps_its_lock(self):
        self.keep_lock_from_import()
        self.start_gunicorn("--worker-class=gevent", "--preload", app="patched_web_app")
        self.expect_master_to_keep_its_lock(signal.SIGTERM, WORKERS)
