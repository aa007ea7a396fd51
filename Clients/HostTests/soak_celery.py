"""Celery's prefork and gevent pools."""

import os
import signal

from broker import BrokerTest

CONCURRENCY = 4


class CeleryTest(BrokerTest):
    def start_worker(self, *options):
        self.environment["LOCK_AT_IMPORT"] = self.name("migration")
        self.start_celery("celery_app", f"--concurrency={CONCURRENCY}", *options)

    def expect_locks_to_work(self):
        self.expect_turns(CONCURRENCY, lambda name: [self.call("take_turn", name, CONCURRENCY)])
        self.expect_loss_to_be_seen(lambda name: self.call("hold_until_lost", name), host=self.worker)
        self.worker.popen.terminate()
        self.expect_success(self.worker)

    def test_prefork_pool(self):
        self.start_worker("--pool=prefork")
        self.expect_locks_to_work()

    def test_prefork_pool_with_a_new_process_for_each_task(self):
        self.start_worker("--pool=prefork", "--max-tasks-per-child=1")
        self.expect_locks_to_work()

    def test_gevent_pool(self):
        self.start_worker("--pool=gevent")
        self.expect_locks_to_work()

    def test_a_soft_time_limit_ends_a_block_on_a_closed_event_loop(self):
        self.start_worker("--pool=prefork")
        name = self.name("abandoned")
        caller = self.call("hold_on_own_loop", name)
        # This signal is how the pool announces the soft time limit.
        os.kill(self.wait_for_holder(self.worker, name), signal.SIGUSR1)
        self.expect_results([caller], ["out of time"])
        self.expect_to_become_free(name)
