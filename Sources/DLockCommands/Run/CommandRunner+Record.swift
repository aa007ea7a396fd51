import DistributedLocks

/// `--record`: the history of a run.
extension CommandRunner {
    /// Records the start of the run in the history. Returns `nil` without `--record`.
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
        if let signal { signals.deliver(signal) }
        warn(ofRecord: await write.value)
    }

    func endRecord(_ recorder: HoldRecorder?, after error: any Error) async {
        // `OnceMarkError` is the only error that can follow a launch, so the command has run.
        if let error = error as? OnceMarkError {
            await endRecord(recorder, as: error.exitCode == DLockExit.lost ? .lost : .ended(code: 0))
        } else if let error = error as? ChildLaunchError, request.sequence.number != nil {
            // The sequence number stays stored, so the history has to show the run that supersedes the others.
            await endRecord(recorder, as: .ended(code: error.exitCode))
        } else {
            warn(ofRecord: await recorder?.discard())
        }
    }

    func warn(ofRecord error: (any Error)?) {
        if let error { Console.error("warning: the history of \"\(name)\" could not be written: \(error)") }
    }
}
