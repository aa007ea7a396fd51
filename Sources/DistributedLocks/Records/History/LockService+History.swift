import Logging

extension LockService {
    /// Runs `body`, and records it in the history of the lease's lock; see docs/guides/sequences.md.
    ///
    /// A record that cannot be written is logged as a warning. The start and the end each wait for the store for at
    /// most 5 s, also in a cancelled task; the start is then written beside the body. While a queue of other writers
    /// moves, the end waits for up to half of the remaining lease, and at most 2 minutes. Inside `withLock` that time
    /// is part of its body, so a loss then is still thrown. Work that keeps its lock while the service closes is
    /// recorded with its own end, although the call around it throws `lost`.
    ///
    /// - Parameters:
    ///   - lease: A lease of this service: of a lock, a leader, or a pool's resource.
    ///   - body: The work. It runs in the caller's task.
    /// - Returns: The result of the body.
    /// - Throws: The errors of the body; those of ``Lease/checkHeld()`` before it; ``LockError/invalid(_:)`` for a
    ///   lease of another service.
    public func record<Result>(_ lease: Lease, _ body: () async throws -> Result) async throws -> Result {
        try await record(LeaseGroup(leases: [lease]), body)
    }

    /// The same for several locks or resources: the work is recorded in the history of each.
    public func record<Result>(_ leases: LeaseGroup, _ body: () async throws -> Result) async throws -> Result {
        guard leases.leases.allSatisfy({ $0.keeper === keeper }) else {
            throw LockError.invalid("record a lease with the service that has acquired it")
        }
        func warn(_ error: (any Error)?) {
            guard let error, let claim = leases.leases.first?.record.claim else { return }
            configuration.logger.warning("The history could not be written: \(error)", metadata: LockMetadata.of(claim))
        }
        let recorder = HoldRecorder(leases, of: self)
        func end(code: Int32) async {
            let loss = leases.leases.compactMap(\.lossOfProtection).first
            warn(await recorder.end(loss.map(HoldRecord.Outcome.init) ?? .ended(code: code)))
        }
        try leases.checkHeld()
        warn(await recorder.begin())
        do {
            try leases.checkHeld()
        } catch {
            warn(await recorder.discard())
            throw error
        }
        do {
            let result = try await body()
            await end(code: 0)
            return result
        } catch {
            await end(code: 1)
            throw error
        }
    }

    /// The last ten attempts of a job, or recorded holds of a lock, election or pool, the oldest first.
    ///
    /// - Parameters:
    ///   - name: The name.
    ///   - resource: For a pool: the resource whose own last ten holds are wanted.
    /// - Returns: The records; none if nothing was recorded.
    /// - Throws: The errors of the store; ``LockError/unsupported(store:feature:)`` for a store without
    ///   ``StoreCapabilities/keepsNotes``.
    public func history(of name: String, resource: String? = nil) async throws -> [HoldRecord] {
        try await history(of: LockName(name), resource: resource)
    }

    /// The same for a name in any encoding.
    public func history(of name: LockName, resource: String? = nil) async throws -> [HoldRecord] {
        guard let resource else { return try await HistoryNotes(of: name, self).records() }
        try PoolLocks.check([resource], of: name)
        return try await history(of: PoolLayout(name: name).lock(of: ResourceName(resource.utf8)))
    }
}
