import DistributedLocks

/// `dlock run --record`: writes the start and the outcome of a run to the lock's history in the store. A failed write
/// causes only a warning, and never fails the run.
extension CommandRunner {
    /// Records the start of the run, whose lock was requested at `asked`. Returns `nil` without `--record`.
    func beginRecord(_ leases: LeaseGroup, _ asked: LeaseClock.Instant) async -> HoldRecorder? {
        guard invocation.record else { return nil }
        let recorder = HoldRecorder(leases, of: service, asked: asked)
        warn(ofRecord: await recorder.begin())
        return recorder
    }

    /// Records the end of the run. After a signal, the write does not queue behind other writers of the history.
    func endRecord(_ recorder: HoldRecorder?, as outcome: HoldRecord.Outcome) async {
        guard let recorder else { return }
        let write = Task { await recorder.end(outcome) }
        if signals.hasBeenAskedToEnd { write.cancel() }
        let (_, signal) = await signals.interrupting { await write.resultPassingCancellation }
        // `interrupting` has consumed the signal. Deliver it again, so that it also ends later waits.
        if let signal { signals.deliver(signal) }
        warn(ofRecord: await write.value)
    }

    /// Ends the record of a run that has thrown. If the command never started, the entry is normally discarded.
    func endRecord(_ recorder: HoldRecorder?, after error: any Error) async {
        // `OnceMarkError` says that a run-once job has succeeded, but could not be marked as done. It is the only error
        // that can follow a launch.
        if let error = error as? OnceMarkError {
            await endRecord(recorder, as: error.exitCode == DLockExit.lost ? .lost : .ended(code: 0))
        } else if let error = error as? ChildLaunchError, request.sequence.number != nil {
            // The `--sequence` number stays stored and turns lower ones away, so the history has to show this run.
            await endRecord(recorder, as: .ended(code: error.exitCode))
        } else {
            warn(ofRecord: await recorder?.discard())
        }
    }

    func warn(ofRecord error: (any Error)?) {
        if let error { Console.error("warning: the history of \"\(name)\" could not be written: \(error)") }
    }
}
