"""The package as a whole: its annotations and its imports."""

import ast
import graphlib
import inspect
import sys
import typing
import unittest
from pathlib import Path

import distributed_locks

from .support import LocksTest


class PackageTests(unittest.TestCase):
    @unittest.skipIf(sys.version_info < (3, 10), "Python 3.9 cannot evaluate 'X | None'.")
    def test_the_annotations_of_all_public_methods_can_be_evaluated(self):
        hints = {}
        for name in distributed_locks.__all__:
            for method, function in inspect.getmembers(getattr(distributed_locks, name), inspect.isfunction):
                if method.endswith("__") or not method.startswith("_"):
                    hints[name, method] = typing.get_type_hints(function)
        self.assertIs(hints["Locks", "lock"]["return"], distributed_locks.LockScope)

    def test_the_modules_import_each_other_in_no_circle(self):
        imports = {}
        for path in Path(distributed_locks.__file__).parent.glob("*.py"):
            nodes = ast.walk(ast.parse(path.read_text()))
            imports[path.stem] = {node.module for node in nodes if isinstance(node, ast.ImportFrom) and node.level == 1}
        order = list(graphlib.TopologicalSorter(imports).static_order())
        self.assertLess(order.index("_scope"), order.index("_locks"))


class ImportTests(LocksTest):
    def test_synchronous_use_does_not_import_asyncio(self):
        words = self.run_program("""
            import distributed_locks.testing
            with locks.lock("a") as lease:
                lease.wait_lost(0.001)
            locks.once("a", slot="1")(lambda: None)()
            campaign = locks.lead("a")
            campaign.run(lambda term: campaign.stop())
            print("asyncio" in sys.modules)
        """)
        self.assertEqual(words, ["False"])

    def test_a_patch_of_asyncio_counts_after_its_first_use(self):
        words = self.run_program("""
            import asyncio
            from unittest import mock

            async def main():
                async with locks.lock("a"):
                    pass
                with mock.patch("asyncio.current_task", wraps=asyncio.current_task) as current_task:
                    async with locks.lock("a"):
                        print(current_task.called)

            asyncio.run(main())
        """)
        self.assertEqual(words, ["True"])
