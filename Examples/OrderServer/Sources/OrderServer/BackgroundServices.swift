import DistributedLocks

/// Every server has this job, and one of them runs it each day.
///
/// A report that fails is not repeated that day, unless this says `guarantee: .atLeastOnce`.
func makeReport(_ locks: LockService, send: @escaping @Sendable (FencingToken) async throws -> Void) throws
    -> PeriodicJobService
{
    try PeriodicJobService(locks.lock("jobs/report"), each: .day) { lease in try await send(lease.fencingToken) }
}

/// One server at a time forwards the outbox. A shutdown or a lost leadership cancels the loop.
func makeRelay(_ locks: LockService, forward: @escaping @Sendable (FencingToken) async throws -> Void) throws
    -> LeaderService
{
    try LeaderService(locks.election("outbox")) { leadership in
        while true {
            try await forward(leadership.term)
            try await locks.clock.sleep(for: .seconds(10))
        }
    }
}
