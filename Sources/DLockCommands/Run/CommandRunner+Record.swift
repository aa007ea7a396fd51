import DistributedLocks

/// `--record`: the history of a run.
extension CommandRunner {
    /// `nil` without `--record`.
    func beginRecord(_ leases: LeaseGroup, _ asked: LeaseClock.Instant) async -> HoldRecorder? {
        guard invocation.record else { return nil }
        let recorder = HoldRecorder(leases, of: service, asked: asked)
        warn(ofRecord: await recorder.begin())
        return recorder
    }

    /// After a signal it waits for no queue of other writers.
    func endRecord(_ recorder: HoldRecorder?, as outcome: HoldRecord.Outcome) async {
        guard let recorder else { return }
        let write = Task { await recorder.end(outcome) }
        if signals.hasBeenAskedToEnd { write.cancel() }
        let (_, signal) = await signals.interrupting { await write.resultPassingCancellation }
        if let signal { signals.deliver(signal) }
        warn(ofRecord: await write.value)
    }

    func endRecord(_ recorder: HoldRecorder?, after error: any Error) async {
        // The only error after a launch.
        if let error = error as? OnceMarkError {
            await endRecord(recorder, as: error.exitCode == DLockExit.lost ? .lost : .ended(code: 0))
        } else if let error = error as? ChildLaunchError, request.sequence.number != nil {
            // Its number stays stored, so the history has to show what supersedes the others.
            await endRecord(recorder, as: .ended(code: error.exitCode))
        } else {
            warn(ofRecord: await recorder?.discard())
        }
    }

    func warn(ofRecord error: (any Error)?) {
        if let error { Console.error("warning: the history of \"\(name)\" could not be written: \(error)") }
    }
}
