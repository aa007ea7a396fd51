import Logging
import ServiceLifecycle

/// How ``LeaderService`` and ``PeriodicJobService`` pause, report failures, and end.
///
/// Both end at the first denial, of a login or a permission, unless the store has accepted their ``LockService``: it
/// has granted or refused a lock, reported a status or a finished period, queued a service, or answered a client's
/// `connect`. From then on ``DenialGrace`` decides, so that a short rejection during a restart of the store stops no
/// web server.
struct ServiceLoop: Sendable {
    /// The pause after a failure doubles within these limits.
    static let pauses = Duration.seconds(1)...Duration.seconds(60)

    let lock: DistributedLock

    private var locks: LockService { lock.service }
    private var isAskedToEnd: Bool { Task.isCancelled || Task.isShuttingDownGracefully }

    /// Runs a loop that ends only by throwing. A service that ends unasked cancels its whole group, so only a fatal
    /// error ends this call before shutdown or cancellation.
    func run(_ loop: () async throws -> Void) async throws {
        do {
            try locks.check(lock)
            try await loop()
        } catch  where isAskedToEnd {
            report(error, "A service failed while it shut down")
        } catch  where locks.keeper.isClosed {
            locks.configuration.logger.warning(
                "A service has stopped, since its LockService is closed; list the LockService first in the group",
                metadata: [LockMetadata.name: "\(lock.name)"]
            )
            await locks.awaitShutdown()
        }
    }

    /// Throws when the loop has to end.
    func pause(for time: Duration) async throws {
        try locks.checkOpen()
        let end = locks.clock.now.advanced(by: time)
        try await locks.untilShutdown { try await locks.clock.sleep(until: end) }
    }

    /// Logs an error, unless it is the cancellation that ends the service.
    func report(_ error: any Error, _ event: Logger.Message) {
        if error is CancellationError, isAskedToEnd { return }
        locks.configuration.logger.warning(event, metadata: [LockMetadata.name: "\(lock.name)", "error": "\(error)"])
    }
}
