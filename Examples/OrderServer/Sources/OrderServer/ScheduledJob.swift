import DistributedLocks
import Logging
import ServiceLifecycle

/// A job that every server has, and that runs once in each period over all of them.
///
/// The servers need no leader: each asks ten times in a period, and the store remembers that the period had its run.
struct ScheduledJob: Service {
    let name: String
    let period: Duration
    let locks: LockService
    let logger: Logger
    let work: @Sendable (FencingToken) async throws -> Void

    func run() async throws {
        let lock = try locks.lock("jobs/\(name)")
        while !Task.isShuttingDownGracefully, !Task.isCancelled {
            do {
                // Work that fails is not repeated in its period, unless this says `guarantee: .atLeastOnce`.
                try await lock.once(per: period) { lease in try await work(lease.fencingToken) }
            } catch {
                logger.warning("the job \(name) has failed: \(error)")
            }
            // A shutdown ends the pause, but not the work.
            try? await cancelWhenGracefulShutdown { try await locks.clock.sleep(for: period / 10) }
        }
    }
}
