"""gevent and eventlet, whose patch comes before the import of the client, after it, or after the first lock."""

from support import PROGRAMS, HostTest

THREADS = 5


class GeventTest(HostTest):
    library = "gevent"

    def expect_locks_to_work(self, moment):
        program = [self.program(".venv-hosts/bin/python"), PROGRAMS / "green_threads.py", self.library, moment]
        self.expect_turns(THREADS, lambda name: [self.start(*program, "take_turn", name, THREADS)])
        self.expect_loss_to_be_seen(lambda name: self.start(*program, "hold_until_lost", name, 1))

    def test_patched_before_the_import(self):
        self.expect_locks_to_work("before-import")

    def test_patched_after_the_import(self):
        self.expect_locks_to_work("after-import")

    def test_patched_after_the_first_lock(self):
        self.expect_locks_to_work("after-lock")


class EventletTest(GeventTest):
    library = "eventlet"
