"""The examples of docs/start/python.md."""

from client_pages import FIRST_LOCK, WHOLE_TASK, ClientPageTests
from manual import runs
from support import ROOT, HostTest


class PythonPageTest(ClientPageTests, HostTest):
    page = "docs/start/python.md"

    @runs(FIRST_LOCK, "python")
    def test_the_second_program_waits_and_gets_a_higher_token(self, _):
        self.expect_second_program_to_wait(self.example())

    @runs(WHOLE_TASK, "python")
    def test_two_workers_archive_each_file_once(self, _):
        self.expect_workers_to_archive_each_file_once("archive.py")

    @runs(WHOLE_TASK, "python")
    def test_a_worker_skips_files_that_another_has_taken_or_finished(self, _):
        self.expect_worker_to_skip_taken_and_finished_files(self.example())

    @runs("When a lock is lost", "python")
    def test_a_forced_release_stops_synchronous_and_asynchronous_work(self, _):
        self.assertEqual(len(self.blocks), 2)
        self.expect_forced_release_to_stop(self.example(0))
        self.expect_forced_release_to_stop(self.example(1))

    @runs("A Celery task that must not overlap", "python")
    def test_the_celery_task_is_declared_as_in_the_recipe(self, _):
        """test_python_recipes.py runs that recipe under Celery."""
        declaration, _ = self.blocks[0].split("def import_orders(")
        recipe = (ROOT / "Examples/python/celery_tasks.py").read_text().splitlines()
        lines = [line for line in declaration.splitlines() if line]
        self.assertEqual([line for line in recipe if line in lines], lines)
