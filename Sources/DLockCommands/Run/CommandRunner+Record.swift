import DistributedLocks

/// Writes the start and the outcome of a job, or of a run with `--record`, to the lock's history in the store. A failed
/// write causes only a warning, and never fails the run.
extension CommandRunner {
    /// Records the start of the run, whose lock was requested at `asked`. Returns `nil` if it is not to be recorded.
    func beginRecord(_ leases: LeaseGroup, _ asked: LeaseClock.Instant, of due: OnceMarker.DueRun? = nil) async
        -> HoldRecorder?
    {
        guard invocation.record || due != nil else { return nil }
        let recorded = invocation.record ? leases : LeaseGroup(leases: leases.leases.filter { $0.name == name })
        let recorder = HoldRecorder(
            recorded,
            of: service,
            asked: asked,
            slot: due?.slotText,
            isBesideWork: !invocation.record
        )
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
        } else if let error = error as? ChildLaunchError, request.sequence.number != nil || marker != nil {
            // The `--sequence` number stays stored and turns lower ones away, so the history has to show this run.
            // A job with a wrong PATH fails every night.
            await endRecord(recorder, as: .ended(code: error.exitCode))
        } else {
            warn(ofRecord: await recorder?.discard())
        }
    }

    func warn(ofRecord error: (any Error)?) {
        guard let error, invocation.record || !request.quiet else { return }
        Console.error("warning: \(UsageWarning.attemptNotRecorded(name, reason: "\(error)"))")
    }
}
