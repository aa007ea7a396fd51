/// The outcome of a wait for locks that another client's run can make obsolete.
package enum CheckedWait<Reason: Sendable>: Sendable {
    case granted(LeaseGroup)
    case obsolete(Reason)
}

extension LockService {
    /// No store announces the change of a note. The longest pause is well above that between a waiter's heartbeats.
    private static let notePolls = PollInterval(.milliseconds(100) ... .seconds(30))

    /// Waits for locks until `check` finds a reason to leave. It is called with backoff, and after a conflict.
    ///
    /// Its errors are ignored: the caller has to check again under the locks.
    func wait<Reason>(
        for acquire: @escaping @Sendable () async throws -> LeaseGroup,
        unless check: @escaping @Sendable () async throws -> Reason?
    ) async throws -> CheckedWait<Reason> {
        try Task.checkCancellation()
        let (request, found) = (Task.begun(on: configuration.taskExecutor, acquire), Latch<Reason>())
        let follower = StatusFollower(self, polls: Self.notePolls)
        let checks = Task.begun(on: configuration.taskExecutor) {
            while found.current == nil {
                try await follower.waitForPoll()
                if let reason = try? await check() { found.open(reason) }
            }
            request.cancel()
        }
        let result = await request.resultPassingCancellation
        checks.cancel()
        do {
            return .granted(try result.get())
        } catch  where !Task.isCancelled {
            if let reason = found.current { return .obsolete(reason) }
            if (error as? LockError)?.isConflict == true, let reason = try? await check() { return .obsolete(reason) }
            throw error
        }
    }
}
