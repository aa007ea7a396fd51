import asyncio
import functools
import inspect
from contextlib import contextmanager

from distributed_locks import InvalidRequestError, LockBusyError, LockLostError
from distributed_locks.testing import simulate_loss

from .support import LocksTest, recorded_warnings
from .test_asyncio import for_ever, in_loop


class DecoratorTests(LocksTest):
    def test_each_call_of_a_method_holds_the_lock(self):
        test = self

        class Importer:
            @test.locks.lock("a", timeout=0)
            def run(self, count, *, step=1):
                """Imports."""
                test.assert_held("a")
                return count // step

        self.assertEqual([Importer().run(4), Importer().run(4, step=2)], [4, 2])
        self.assertRaises(ZeroDivisionError, Importer().run, 4, step=0)
        with self.rival.try_acquire("a"):
            self.assertRaises(LockBusyError, Importer().run, 4)
        self.assertEqual((Importer.run.__doc__, str(inspect.signature(Importer().run))), ("Imports.", "(count, *, step=1)"))

    @in_loop
    async def test_calls_of_an_async_function_take_turns_and_a_loss_cancels_one(self):
        steps = []

        @self.locks.lock("a")
        async def work(number):
            steps.append(number)
            if number == 2:
                simulate_loss(self.locks, "a")
                await for_ever()
            await asyncio.sleep(0.01)
            steps.append(number)
            return number

        self.assertTrue(inspect.iscoroutinefunction(work))
        self.assertEqual(await asyncio.gather(work(0), work(1)), [0, 1])
        self.assertEqual(steps, [0, 0, 1, 1])
        with self.assertRaises(LockLostError):
            await work(2)

    def test_a_function_that_was_decorated_before_a_fork_works_in_both_processes(self):
        words = self.run_program("""
            @locks.lock("a")
            def work():
                print(locks.status("a").holders[0].pid == os.getpid(), flush=True)
            work()
            if os.fork() == 0:
                work()
                os._exit(0)
            os.wait()
            work()
        """)
        self.assertEqual(words, ["True"] * 3)

    def test_code_that_would_run_after_the_release_is_refused(self):
        def rows():
            yield

        async def async_rows():
            yield

        decorate = self.locks.lock("a")
        for generator in (rows, async_rows, contextmanager(rows)):
            self.assertRaisesRegex(InvalidRequestError, "is a generator", decorate, generator)
        for other in (dict, staticmethod(print), property(print)):
            self.assertRaisesRegex(InvalidRequestError, "decorates functions", decorate, other)
        self.assertRaisesRegex(InvalidRequestError, "returned a coroutine", decorate(lambda: for_ever()))

    def test_the_wrapper_has_the_parameters_of_the_function(self):
        def work(first, second=2, /, third=3, *rest, fourth, fifth=5, **others):
            return first, second, third, rest, fourth, fifth, others

        locked = self.locks.lock("a", timeout=0)(work)
        self.assertEqual(inspect.getfullargspec(locked), inspect.getfullargspec(work))
        self.assertEqual(locked(1, fourth=4, first=0), work(1, fourth=4, first=0))
        self.assertEqual(locked(*range(5), fourth=4, fifth=6), work(*range(5), fourth=4, fifth=6))
        with self.rival.lock("a"):
            self.assertRaisesRegex(TypeError, "fourth", locked, 1)

    def test_a_decorator_that_adds_an_argument_keeps_its_own_parameters(self):
        def with_session(function):
            @functools.wraps(function)
            def call(*arguments):
                return function("session", *arguments)

            return call

        def work(session, number):
            return session, number

        lock = self.locks.lock("a")
        for decorated in (lock(with_session(work)), with_session(lock(work))):
            self.assertEqual(decorated(1), ("session", 1))
            self.assertEqual(inspect.getfullargspec(decorated).args, [])
            self.assertEqual(inspect.signature(decorated), inspect.signature(work))

    def warnings_of(self, action, *arguments):
        self.forget_warnings()
        with recorded_warnings() as caught:
            action(*arguments)
            action(*arguments)
        return caught

    def test_a_result_whose_work_runs_after_the_release_warns_once(self):
        async def start_task():
            return asyncio.create_task(for_ever())

        lock = self.locks.lock("a")
        finished = self.threads.submit(int)
        finished.result()
        [warning] = self.warnings_of(lock(lambda: (row for row in [1])))
        self.assertRegex(warning, f"^{__file__}:.*unfinished generator")
        [warning] = self.warnings_of(lambda: asyncio.run(lock(start_task)()))
        self.assertIn("unfinished Task", warning)
        self.assertEqual(self.warnings_of(lock(lambda: finished)), [])
        self.assertEqual(self.warnings_of(lock(lambda: iter([1]))), [])
