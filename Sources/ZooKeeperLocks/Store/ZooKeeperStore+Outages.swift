package import DistributedLocks
import NetworkSupport

extension ZooKeeperStore {
    package var connectWait: Duration { configuration.connectWait }
    package var requestTimeout: Duration { configuration.requestTimeout }

    package func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws {
        let effort = AcquireEffort(waitLimit, now: clock.now, requestTimeout: configuration.requestTimeout)
        try await translatingErrors { try await client.attached(effort.connectionWait(at: clock.now)) }
    }

    package func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? {
        lookups.limit(ofRequestAt: start)
    }

    /// Servers without a leader end their connections, and refuse no request.
    package func isPartOfFailover(_ failure: LockError) -> Bool { false }
}
