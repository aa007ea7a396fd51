"""What the decorators check at the definition, and names from arguments. `locks` and `rival` are two clients of one store."""

import functools
import sys
import uuid
import weakref
from datetime import datetime, timezone

from distributed_locks import InvalidRequestError

from .support import LocksTest
from .test_asyncio import in_loop

LONG_PERIOD = {"per": 1000 * 86400}


def counted(function):
    """A decorator that registers nothing, although its wrapper refers to itself."""

    @functools.wraps(function)
    def wrapper():
        wrapper.calls += 1
        return function()

    wrapper.calls = 0
    return wrapper


class Retried:
    def __init__(self, function):
        functools.update_wrapper(self, function)
        self.attempts = [functools.partial(function)]

    def __call__(self):
        return self.attempts[0]()


def with_garbage(function):
    cycle = [function]
    cycle.append(cycle)
    return function


class OrderTests(LocksTest):
    def setUp(self):
        super().setUp()
        self.registry = []

    def define(self, upper, lower):
        self.patch("_order._accepted", set())

        @upper
        @lower
        def work():
            return self.registry  # A function may refer to its application.

        return work

    def registering_decorators(self):
        class Task(Retried):
            def apply_async(self): ...

        def route(function):
            self.registry.append(function)
            return function

        def blueprint(function):
            self.registry.append(lambda: function)
            return function

        def receiver(function):
            self.registry.append(weakref.ref(function))
            return function

        return [route, blueprint, receiver, Task, lambda function: counted(route(function))]

    def test_only_the_place_above_a_decorator_that_registers_is_refused(self):
        for ours in (self.locks.lock("a"), self.locks.once("a", slot="1")):
            for theirs in self.registering_decorators():
                self.assertRaisesRegex(InvalidRequestError, "registered 'work'.*directly above the 'def'", self.define, ours, theirs)
                self.define(theirs, ours)

    def test_other_decorators_may_be_below_also_under_a_debugger(self):
        def trace(frame, event, argument):
            len(frame.f_locals)
            return trace

        ours = [self.locks.lock("b"), self.locks.once("c", slot="1")]
        self.addCleanup(sys.settrace, sys.gettrace())
        for tracer in (None, trace):
            sys.settrace(tracer)
            for lower in (lambda function: function, counted, Retried, functools.cache, with_garbage, *ours):
                self.assertEqual(self.define(self.locks.lock("a"), lower).__name__, "work")
                self.define(self.locks.once("a", slot="1"), lower)

    def test_a_function_that_is_passed_by_name_may_have_other_users(self):
        def work():
            return "ran"

        self.registry.append(work)
        self.assertEqual(self.locks.lock("a")(work)(), "ran")
        self.assertEqual(self.locks.lock("a")(counted(work))(), "ran")


class OptionTests(LocksTest):
    def test_the_definition_refuses_what_dlock_would(self):
        wrong_jobs = [
            ({"each": "day", "guarantee": "at-least-once"}, "at_least_once"),
            ({"each": "day", "zone": "Europe/Berln"}, "Europe/Berln"),
            ({"per": 60, "zone": "UTC"}, "zone needs"),
            ({"each": "day", "start": datetime.now(timezone.utc)}, "start needs"),
            ({"per": 0}, "per must"),
            ({"slot": ""}, "slot must"),
        ]
        wrong_locks = [
            ({"ttl": 0}, "ttl must"),
            ({"hold_at_most": 0}, "hold_at_most must"),
            ({"shared": True, "permits": 2}, "exclude"),
            ({"count": 2}, "count needs"),
            ({"pick": "first"}, "pick needs"),
            ({"one_of": ["0"], "pick": "last"}, "random"),
        ]
        for options, message in wrong_jobs:
            self.assertRaisesRegex(InvalidRequestError, message, self.locks.once("a", **options), print)
            self.assertRaises(InvalidRequestError, self.locks.once("a", **options).run, self.fail)
        for options, message in wrong_locks:
            self.assertRaisesRegex(InvalidRequestError, message, self.locks.lock("a", **options), print)
            self.assertRaises(InvalidRequestError, self.locks.acquire, "a", **options)


class NameTests(LocksTest):
    @in_loop
    async def test_a_lock_gets_its_name_from_the_arguments_that_it_asks_for(self):
        @self.locks.lock(lambda order, shop: f"{shop}/{order}")
        def pay(card, order, *, shop="main"):
            self.assert_held(f"{shop}/{order}")
            return card

        def both(source, target):
            return [source, target]

        @self.locks.lock(both)
        async def move(source, target):
            self.assert_held(source)
            self.assert_held(target)

        self.assertEqual([pay("visa", 1), pay(order=2, card="amex", shop="outlet")], ["visa", "amex"])
        await move("a", "b")

    def test_each_name_is_a_job_of_its_own(self):
        @self.locks.once(lambda tenant: f"invoices/{tenant}", **LONG_PERIOD)
        def bill(run, tenant):
            return tenant

        self.assertEqual([bill("ada"), bill("bob"), bill(tenant="ada")], ["ada", "bob", "skipped: already_done"])
        self.assertEqual(bill.rerun(tenant="bob"), "bob")
        self.assertEqual(self.rival.status("invoices/bob").last_run.exit_code, 0)

    def test_a_name_that_cannot_work_is_refused(self):
        def bill(tenant): ...

        for decorator in (self.locks.lock, functools.partial(self.locks.once, slot="1")):
            self.assertRaisesRegex(InvalidRequestError, "lambda tenant: f'a/{tenant!r}'", decorator("a/{tenant!r}"), bill)
            self.assertRaisesRegex(InvalidRequestError, "cannot get 'customer'.*tenant", decorator(lambda customer: ""), bill)
            self.assertRaisesRegex(InvalidRequestError, r"cannot get '\*tenant'", decorator(lambda *tenant: ""), bill)
            self.assertRaisesRegex(InvalidRequestError, "str or bytes", decorator(lambda tenant: tenant)(bill), 7)
            decorator("{hash_tag}/a")(bill)("ada")
        with self.assertRaisesRegex(InvalidRequestError, "Pass the name itself"), self.locks.lock(lambda: "a"):
            pass


class OtherArgumentTests(LocksTest):
    def test_a_skip_for_other_arguments_raises_and_shows_none(self):
        def send(customer):
            return "ran"

        pairs = [("ada", "bob"), (-1, -2), (b"ada", b"bob"), (uuid.uuid4(), uuid.uuid4())]
        for number, (first, second) in enumerate(pairs):
            job = self.locks.once(f"job-{number}", **LONG_PERIOD)
            self.assertEqual([job.run(send, first), job.run(send, first)], ["ran", "skipped: already_done"])
            with self.assertRaisesRegex(InvalidRequestError, "other arguments") as caught:
                job.run(send, second)
            self.assertNotIn("bob", str(caught.exception))

    def test_so_does_the_second_skip_after_a_run_elsewhere(self):
        self.rival.once("a", **LONG_PERIOD).run(int)
        job = self.locks.once("a", **LONG_PERIOD)(lambda customer: self.fail(customer))
        self.assertFalse(job("ada"))
        self.assertRaises(InvalidRequestError, job, "bob")

    def test_a_poll_may_pass_new_objects_and_another_slot_other_values(self):
        def poll(value):
            return "ran"

        job = self.locks.once("a", slot="1")
        self.assertEqual([bool(job.run(poll, value)) for value in (object(), 1.5, datetime.now(timezone.utc))], [True, False, False])
        self.rival.once("a", slot="2").run(int)
        self.assertFalse(self.locks.once("a", slot="2").run(poll, "2"))
