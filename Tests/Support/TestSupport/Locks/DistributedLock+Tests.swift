package import DistributedLocks
package import Testing

extension DistributedLock {
    /// Starts to wait for the lock, and returns the waiter when it is queued behind all others.
    package func queue(timeout: Duration? = waitTimeout) async throws -> Task<Lease, any Error> {
        let hasQueued = Latch<Void>()
        let failure = Latch<any Error>()
        let task = Task {
            do {
                return try await acquire(timeout: timeout) { _ in hasQueued.open(()) }
            } catch {
                failure.open(error)
                throw error
            }
        }
        try await waitUntil("a waiter for \(name)") {
            if let error = failure.current, hasQueued.current == nil { throw error }
            return hasQueued.current != nil
        }
        return task
    }

    /// Takes the lock, which has to be free, and releases it.
    @discardableResult
    package func expectFree(sourceLocation: SourceLocation = #_sourceLocation) async throws -> Lease {
        let lease = try #require(try await tryAcquire(), sourceLocation: sourceLocation)
        #expect(await lease.release() == .released, sourceLocation: sourceLocation)
        return lease
    }

    /// Takes the lock and releases it, again and again until both work: a connection may still be a broken one.
    @discardableResult
    package func waitForTurn() async throws -> FencingToken {
        var token = FencingToken(rawValue: 0)
        try await retryUntil("a turn with \(name)") {
            let lease = try await acquire(timeout: waitTimeout / 2)
            token = lease.fencingToken
            return await lease.release() == .released
        }
        return token
    }
}

extension LockService {
    /// The lock of a name that is held in a certain mode.
    package func lock(_ name: String, in mode: LockMode, options: LockOptions = LockOptions()) throws -> DistributedLock
    {
        switch mode {
        case .exclusive: try lock(name, options: options)
        case .shared: try readWriteLock(name, options: options).read
        case .permit(let limit): try semaphore(name, permits: limit, options: options).permit
        }
    }

    /// Waits until the store answers. On a busy machine the first attempt may take too long.
    package func waitForConnection() async throws {
        try await waitForSuccess(of: "a connection") { try await status(of: "other") }
    }
}
