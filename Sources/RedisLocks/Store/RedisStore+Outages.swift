package import DistributedLocks
import NetworkSupport

extension RedisStore {
    package var connectWait: Duration { configuration.connectWait }
    package var requestTimeout: Duration { configuration.requestTimeout }

    package func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws {
        let keys = try keys(of: name)
        guard !isConnected(to: keys.slot) else { return }
        let effort = AcquireEffort(waitLimit, now: clock.now, requestTimeout: configuration.requestTimeout)
        do {
            _ = try await calls.router.connectedTarget(for: keys.slot, effort.connectionWait(at: clock.now))
        } catch let error as RESPError where error.isTransient {
            // The slot has no server at the moment. The request gets the same error, and is retried.
        } catch {
            throw translate(error, in: keys.slot)
        }
    }

    package func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? {
        queue.lookups.limit(ofRequestAt: start)
    }

    /// A new primary lacks replicas for a while: it refuses writes, or too few replicas confirm them.
    package func isPartOfFailover(_ failure: LockError) -> Bool {
        failure.cause == .server(code: "NOREPLICAS") || failure.cause == .unconfirmed
    }
}
