"""The exit of a container's program releases its locks, after the program's own listeners."""

from javascript_exit import CLEANED_UP, ContainerTest


class ExitTest(ContainerTest):
    def test_node_releases(self):
        for ending in "process.exit", "end":
            self.assertEqual(self.run_in_container(self.node(), ending), (CLEANED_UP, True), ending)

    def test_deno_releases(self):
        for ending in "process.exit", "end":
            self.assertEqual(self.run_in_container(self.deno(), ending), (CLEANED_UP * 2, True), ending)
        self.assertEqual(self.run_in_container(self.deno(), "Deno.exit", "timer"), (CLEANED_UP, True))

    def test_a_program_under_a_shell_releases(self):
        shell = ["sh", "-c", '"$@"; exit', "sh"]
        self.assertEqual(self.run_in_container([*shell, *self.node()], "process.exit"), (CLEANED_UP, True))

    def test_nothing_is_released_ahead_of_a_listener(self):
        output, _ = self.run_in_container(self.node(), "process.exit", "unnoticed")
        self.assertEqual(output, CLEANED_UP)

    def expect_node_not_to_release(self, *variant, parent=()):
        output, _ = self.run_in_container([*parent, *self.node()], "checked exit", *variant)
        self.assertEqual(output, CLEANED_UP + "still held\n", variant)

    def test_node_releases_nothing_under_work_that_may_go_on(self):
        for variant in "thread", "file", "child", "emit":
            self.expect_node_not_to_release(variant)

    def test_a_service_of_systemd_leaves_the_release_to_dlock(self):
        (self.folder / "systemd").symlink_to(self.program("sh"))
        self.expect_node_not_to_release(parent=["./systemd", "-c", '"$@"; exit', "sh"])

    def test_deno_releases_nothing_under_a_thread_that_still_runs(self):
        # Deno has no hook after its listeners. If it releases nothing, dlock's input closes only as the container ends.
        _, is_released = self.run_in_container(self.deno(), "process.exit", "thread", release_seconds=3)
        self.assertFalse(is_released)
