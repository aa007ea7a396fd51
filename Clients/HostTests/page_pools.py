"""The examples of the guide to semaphores and pools."""

from manual import PageTests, runs
from support import DLOCK, HostTest

TRAINING = "training on GPU"


class PoolsPageTests(PageTests, HostTest):
    page = "docs/guides/pools.md"

    def setUp(self):
        super().setUp()
        self.write_script("upload.sh", "echo uploading")
        self.write_script("train.sh", f'echo "{TRAINING} $CUDA_VISIBLE_DEVICES"')

    def hold(self, *arguments):
        holder = self.start(DLOCK, "run", *arguments, "--", "sh", "-c", "echo held; read line")
        self.wait_for_lines(holder, "held")
        return holder

    def hold_gpus(self, *gpus):
        return {gpu: self.hold("--one-of", gpu, "--label", f"job-{gpu}", "gpu") for gpu in gpus}

    def start_waiting_example(self, name):
        program = self.start(*self.example())
        self.wait_for_waiters(name, 1, needs=[program])
        return program

    @runs("Semaphores", "sh", "python", "js")
    def test_a_fifth_upload_waits_for_a_permit(self, language):
        holders = [self.hold("--permits", "4", "uploads") for _ in range(4)]
        program = self.start_waiting_example("uploads")
        self.assertEqual(program.lines("uploading"), [])
        self.release_rival(holders[0])
        self.expect_success(program)
        self.assertEqual(program.lines("uploading"), [""])

    @runs("Pools", "sh", "python", "js")
    def test_a_job_gets_the_first_free_gpu_or_waits(self, language):
        self.hold_gpus("0")
        self.assertEqual(self.run_to_end(*self.example()).lines(TRAINING), ["1"])
        holders = self.hold_gpus("1", "2", "3")
        program = self.start_waiting_example("gpu")
        self.release_rival(holders["3"])
        self.expect_success(program)
        self.assertEqual(program.lines(TRAINING), ["3"])

    @runs("Several resources", "sh", "python", "js")
    def test_a_job_waits_until_two_gpus_are_free(self, language):
        holders = self.hold_gpus("0", "1", "2")
        program = self.start_waiting_example("gpu")
        self.assertEqual(program.lines(TRAINING), [])
        self.release_rival(holders["1"])
        self.expect_success(program)
        self.assertEqual(program.lines(TRAINING), ["1,3"])

    @runs("Operating a pool", "python", "js")
    def test_the_status_says_who_has_which_gpu(self, language):
        self.hold_gpus("1", "3")
        program = self.run_to_end(*self.example())
        self.assertIn("2 taken", program.output())
        self.assertCountEqual(program.lines("GPU"), ["1 is held by job-1", "3 is held by job-3"])
