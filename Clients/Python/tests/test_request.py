import unittest

from distributed_locks._request import Request

HELD = {"event": "held", "tokens": ["1"], "deadline": 10, "reason": "held_too_long"}
LOST = {"event": "lost", "reason": "revoked"}
ENDED = {"event": "ended"}
WAITING = {"event": "waiting", "seconds": 25}


def request_after(*events, **options):
    request = Request("a", options)
    for event in events:
        request.apply(event)
    return request


class RequestTests(unittest.TestCase):
    def test_a_release_waits_for_its_own_answer(self):
        request = request_after(HELD)
        self.assertTrue(request.begin_release())
        request.apply(HELD)
        self.assertFalse(request.answered or request.in_use)
        request.apply(ENDED)
        request.apply(ENDED)
        self.assertTrue(request.answered and request.over)
        self.assertIsNone(request.error)

    def test_a_loss_is_final_but_ends_nothing(self):
        request = request_after(HELD, LOST, HELD)
        request.expire()
        self.assertEqual(request.error.reason, "revoked")
        self.assertTrue(request.in_use)
        self.assertFalse(request.held or request.over)
        self.assertFalse(request.begin_release())

    def test_an_end_without_a_release_is_a_loss_or_fails_the_wait(self):
        self.assertEqual(request_after(ENDED).error.kind, "dlock")
        self.assertEqual(request_after(HELD, ENDED).error.reason, "dlock_ended")

    def test_only_an_open_step_can_time_out(self):
        request = request_after(HELD, timeout=1)
        request.pass_time(1000)
        self.assertTrue(request.held)
        request.begin_release()
        request.pass_time(1000)
        self.assertEqual(request.error.kind, "dlock")
        self.assertTrue(request.over)

    def test_each_wait_for_a_period_extends_the_time_for_the_answer(self):
        for timeout, limit in [(0, 60), (1, 16)]:
            request = request_after(timeout=timeout)
            for _ in range(2):
                request.apply(WAITING)
                request.pass_time(WAITING["seconds"] + limit - 1)
                self.assertTrue(request.waiting)
            request.pass_time(1)
            self.assertEqual(request.error.kind, "dlock")

    def test_the_limit_says_when_the_work_has_to_end(self):
        for limit, text in [(3, "hold_at_most=3, .* within 2 s"), (60, "hold_at_most=60, .* within 55 s")]:
            request = request_after(HELD, hold_at_most=limit)
            request.expire()
            self.assertRegex(str(request.error), text)
