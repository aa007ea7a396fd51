import DistributedLocks

/// The message and the exit code of `dlock run` when it skips a run-once job, because `run` has already begun in the
/// same slot: the period or name for which the job runs once.
struct OnceReport {
    let name: LockName
    let run: OnceRun

    /// For example `"report" has already run for v42, by web-3 (pid 8123, report.sh) at 2026-12-22 14:05`.
    var text: String {
        let verb = run.isUnderWay ? "is still running" : run.hasFailed ? "has failed" : "has already run"
        let text = "\"\(name)\" \(verb) \(StatusText.run(run))"
        if run.isOfFormerSchedule {
            return text
                + "; the schedule has changed, and that run counts for this period too; to run anyway, add --rerun"
        }
        return run.hasFailed ? text + "; to repeat it, add --rerun; to retry each failure, use --at-least-once" : text
    }

    /// The exit code without `--already-done-exit-code`, from 0 to 255. A run that has failed passes on its code, and one
    /// that has not reached its end counts as a lost lock.
    var exitCode: Int32 {
        guard run.hasFailed else { return 0 }
        guard let end = run.end else { return DLockExit.lost }
        // Another program may have recorded the run, with a code outside the range of exit codes.
        return (1...255).contains(end.code) ? end.code : 1
    }
}
