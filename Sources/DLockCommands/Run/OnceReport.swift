import DistributedLocks

/// The message and the exit code of `dlock run` when it skips a run-once job, because `run` has already begun in the
/// same slot: the period or name for which the job runs once.
struct OnceReport {
    let name: LockName
    let run: OnceRun

    /// For example `"report" has already run for v42, by web-3 (pid 8123, report.sh) at 2026-12-22 14:05`.
    var text: String {
        let text = "\"\(name)\" \(run.isUnderWay ? "is still running" : "has already run") \(StatusText.run(run))"
        guard run.isOfFormerSchedule else { return text }
        return text + "; the schedule has changed, and that run counts for this period too; to run anyway, add --rerun"
    }

    /// The exit code, which is `alreadyDone` as a rule. With `--wait-for-end`, a run that has failed passes on its
    /// code, and one that has not reached its end counts as a lost lock.
    ///
    /// - Parameters:
    ///   - waitsForEnd: Whether `--wait-for-end` was given.
    ///   - alreadyDone: The value of `--already-done-exit-code`.
    /// - Returns: A code from 0 to 255.
    func exitCode(waitsForEnd: Bool, alreadyDone: Int32) -> Int32 {
        guard waitsForEnd else { return alreadyDone }
        if run.isInterrupted || run.isUnderWay { return DLockExit.lost }
        guard let end = run.end, end.code != 0 else { return alreadyDone }
        // Another program may have recorded the run, with a code outside the range of exit codes.
        return (1...255).contains(end.code) ? end.code : 1
    }
}
