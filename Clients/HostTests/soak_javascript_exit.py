"""The wait at the exit of a container's program has a limit."""

from javascript_exit import ContainerTest
from support import WAIT


class ExitLimitTest(ContainerTest):
    def test_a_dlock_that_hangs_does_not_hold_up_the_exit(self):
        for runtime in self.node(), self.deno():
            _, is_released = self.run_in_container(runtime, "process.exit", release_seconds=2 * WAIT)
            self.assertFalse(is_released, runtime[0])
