"""Tests of docs/redis_client.py on a real server: queueing_tests.py PORT.

A test stalls a client by acting inside one of its calls. Leases are long, and end when a test says so.
"""

import sys
import unittest
from pathlib import Path
from unittest import mock

import redis

sys.path.insert(0, str(Path(__file__).resolve().parents[5] / "docs"))
import redis_client  # noqa: E402

PORT = int(sys.argv.pop(1))
LEASE = 900
WAIT = 100


class Crash(Exception):
    pass


def after_next_call(target, method, action):
    """Runs an action between the next call of a method and its return."""
    original = getattr(target, method)

    def call(*arguments, **options):
        setattr(target, method, original)
        result = original(*arguments, **options)
        action()
        return result

    setattr(target, method, call)


class ExampleClientTests(unittest.TestCase):
    def setUp(self):
        self.server = redis.Redis("127.0.0.1", PORT)
        self.name = self.id().encode()
        self.lock, self.other = self.make_lock(), self.make_lock()
        self.skipped = 0
        real_now = redis_client.now
        clock = mock.patch.object(redis_client, "now", lambda: real_now() + self.skipped)
        clock.start()
        self.addCleanup(clock.stop)

    def make_lock(self):
        return redis_client.Lock(redis_client.Client("127.0.0.1", PORT), self.name, LEASE)

    def skip(self, seconds):
        self.skipped += seconds

    def holder(self):
        return (self.server.get(self.name) or b"")[:32].decode()

    def expire(self):
        self.assertEqual(self.server.delete(self.name), 1)

    def test_a_granted_message_that_has_expired_is_no_grant(self):
        self.other.acquire(WAIT)
        successor = self.make_lock()

        def stall():
            # The wait for a message has just timed out. So `granted` is read after the next heartbeat.
            self.other.release()
            self.assertEqual(self.holder(), self.lock.owner)
            self.expire()
            self.assertIsNotNone(successor.acquire(WAIT))
            after_next_call(self.lock.client.messages, "get_message", end_wait_later)

        def end_wait_later():
            after_next_call(self.lock.client.messages, "get_message", lambda: self.skip(WAIT))

        after_next_call(self.lock.client.messages, "get_message", stall)
        self.assertIsNone(self.lock.acquire(WAIT))
        self.assertEqual(self.holder(), successor.owner)

    def test_a_grant_that_arrives_after_its_deadline_is_no_grant(self):
        def stall():
            self.skip(LEASE)
            self.expire()
            self.other.acquire(WAIT)

        after_next_call(self.lock.client, "call", stall)
        self.assertIsNone(self.lock.acquire(WAIT))
        self.assertEqual(self.holder(), self.other.owner)

    def test_a_renewal_extends_the_deadline(self):
        self.lock.acquire(WAIT)
        for _ in range(4):
            self.skip(LEASE / 3)
            self.assertTrue(self.lock.renew())

    def test_a_renewal_after_the_deadline_revives_nothing(self):
        self.lock.acquire(WAIT)
        self.skip(LEASE)
        self.assertFalse(self.lock.renew())

    def test_a_renewal_that_is_confirmed_after_the_deadline_revives_nothing(self):
        self.lock.acquire(WAIT)
        self.skip(LEASE / 2)
        after_next_call(self.lock.client, "call", lambda: self.skip(LEASE / 2))
        self.assertFalse(self.lock.renew())

    def test_a_refused_renewal_ends_the_lease(self):
        self.lock.acquire(WAIT)
        self.expire()
        self.assertFalse(self.lock.renew())
        self.assertLess(self.lock.deadline, redis_client.now())

    def test_a_release_ends_the_lease(self):
        self.lock.acquire(WAIT)
        self.lock.release()
        self.assertLess(self.lock.deadline, redis_client.now())

    def test_a_claim_with_an_unknown_outcome_is_withdrawn(self):
        after_next_call(self.lock.client, "call", mock.Mock(side_effect=Crash))
        self.assertRaises(Crash, self.lock.acquire, WAIT)
        self.assertEqual(self.holder(), "")

    def test_messages_that_a_script_may_not_publish_are_published(self):
        # This line makes the server's scripts behave as on a service that refuses PUBLISH in them.
        refusal = (
            "local redis = setmetatable({ pcall = function(name, ...) if name == 'PUBLISH' then return { err = 'ERR no' } end "
            "return redis.pcall(name, ...) end }, { __index = redis })\n"
        )
        client = self.other.client
        client.scripts["release"] = client.server.register_script(refusal + redis_client.script_text("release"))
        self.other.acquire(WAIT)
        after_next_call(self.lock.client, "call", self.other.release)
        with mock.patch.object(client.server, "publish", wraps=client.server.publish) as publish:
            self.assertIsNotNone(self.lock.acquire(WAIT))
        publish.assert_called_once_with(mock.ANY, f"first {self.lock.owner}".encode())


if __name__ == "__main__":
    unittest.main()
