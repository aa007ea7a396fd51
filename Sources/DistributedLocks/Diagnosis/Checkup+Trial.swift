extension Finding.Check {
    /// Whether a lock works.
    package static let trial = Self(
        "trial",
        why: "A lock has to keep others out, and to reach the next waiter. Each use of it costs the time shown."
    )
}

extension Finding {
    /// Stands for a trial that would fail, and might leave something behind.
    package static let skippedTrial = Check.trial.unseen("no lock was tried", remedy: "Mend the other findings first.")
}

extension Checkup {
    /// Takes a lock, hands it on, and measures what it costs.
    ///
    /// - Parameters:
    ///   - name: A name that no other program uses.
    ///   - open: Opens a client of the store, which is closed in the end.
    /// - Returns: The finding.
    package func trial(of name: String, _ open: () throws -> any LockStore) async -> Finding {
        var configuration = LockConfiguration()
        (configuration.logger, configuration.random, configuration.wallClock) = (logger, random, wallClock)
        var service: LockService?
        let finding: Finding
        do {
            let locks = LockService(try open(), configuration: configuration)
            service = locks
            finding = try await trial(of: locks.lock(name))
        } catch {
            finding = Finding.Check.trial.unfit("\(error)", remedy: "Mend what the error names.")
        }
        await Task { [service] in await service?.close() }.value
        return finding
    }

    private func trial(of lock: DistributedLock) async throws -> Finding {
        let broken = "Do not use this store. Look for a proxy, or for several servers behind one address."
        let first = try await lock.acquire(timeout: .zero)
        guard try await lock.tryAcquire() == nil else {
            return Finding.Check.trial.unfit("two claims held one lock at once", remedy: broken)
        }
        let isQueued = Latch<Void>()
        if lock.service.store.capabilities.ordering != .fifo { isQueued.open(()) }
        async let waiter = Self.wait(for: lock, opening: isQueued)
        try await isQueued.value()
        await first.release()
        let second = try await waiter
        await second.release()
        guard second.fencingToken > first.fencingToken else {
            return Finding.Check.trial.unfit("the fencing token did not grow", remedy: broken)
        }
        let cost = try await medianTime { try await lock.acquire(timeout: Self.waitLimit).release() }
        return Finding.Check.trial.ok("a lock excludes and is handed on; with its release it takes \(cost.fineText)")
    }

    private static let waitLimit = Duration.seconds(30)

    private static func wait(for lock: DistributedLock, opening isQueued: Latch<Void>) async throws -> Lease {
        defer { isQueued.open(()) }
        return try await lock.acquire(timeout: waitLimit) { _ in isQueued.open(()) }
    }
}
