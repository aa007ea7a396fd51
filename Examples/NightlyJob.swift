public import DistributedLocks

/// Sends the report of the day, once over all machines. Call it from every machine, as often as is convenient: each hour, for example.
///
/// - Returns: A line for the log.
public func sendNightlyReport(
    _ locks: LockService,
    send: @escaping @Sendable () async throws -> Void
) async throws -> String {
    // A report that is sent twice would annoy its readers. Work that must not be left out says `guarantee: .atLeastOnce`.
    let result = try await locks.lock("report/nightly").once(each: .day) { _ in try await send() }
    return switch result {
    case .ran: "sent"
    case .alreadyDone(let run) where run.isUnderWay: "being sent, by \(run)"
    // The day has had its run, but that has thrown, or its machine has died. `rerun` repeats it.
    case .alreadyDone(let run) where run.hasFailed: "may not have been sent: the run by \(run) has not succeeded"
    case .alreadyDone(let run): "sent already, by \(run)"
    case .busy(let contention): "not sent: the lock is held by \(contention.holders)"
    }
}
