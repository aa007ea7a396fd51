import asyncio
import inspect
from contextlib import contextmanager

from distributed_locks import InvalidRequestError, LockBusyError, LockLostError
from distributed_locks.testing import simulate_loss

from .support import LocksTest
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
