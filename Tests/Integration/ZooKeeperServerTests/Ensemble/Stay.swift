import DistributedLocks
import ServerSupport
import TestSupport
import Testing

/// A holder that keeps a lock until the test ends that, or the lock is lost. It writes both into a log.
final class Stay: Sendable {
    let lease: Lease
    private let presence: Task<Void, any Error>

    private init(_ lease: Lease, _ log: ContestLog, _ name: String) {
        self.lease = lease
        presence = Task {
            try await log.hold(as: name, token: lease.number) {
                for await state in lease.states { if !state.isValid { return } }
            }
        }
    }

    /// Waits for the lock.
    ///
    /// - Parameters:
    ///   - service: The service that asks for the lock.
    ///   - scene: What is locked: ``EnsembleScene/name``.
    ///   - name: What it is called in the log.
    ///   - onQueued: See `DistributedLock.acquire`.
    /// - Returns: The stay, which has begun.
    /// - Throws: What the lock throws.
    static func begin(
        _ service: LockService,
        _ scene: EnsembleScene,
        as name: String,
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) async throws -> Stay {
        let lease = try await service.lock(EnsembleScene.name).acquire(timeout: waitTimeout, onQueued: onQueued)
        return Stay(lease, scene.log, name)
    }

    var token: Int { lease.number }

    /// Gives the lock back.
    @discardableResult
    func end() async throws -> Lease.ReleaseResult {
        presence.cancel()
        _ = await presence.result
        return await lease.release()
    }

    /// Waits until its holder knows that the lock is lost, and has left. Returns until when it relied on the lock.
    func waitForLoss() async throws -> LeaseClock.Instant {
        try await waitUntil("a loss", details: { "; the lease is \(lease.state)" }) {
            !lease.state.isValid
        }
        _ = await presence.result
        return try #require(lease.validUntil)
    }
}

extension Task<Stay, any Error> {
    /// Waits for the stay, whose token has to be larger than that of an earlier one.
    func value(after earlier: Stay, sourceLocation: SourceLocation = #_sourceLocation) async throws -> Stay {
        let stay = try await value
        #expect(earlier.token < stay.token, sourceLocation: sourceLocation)
        return stay
    }
}
