extension LockService {
    /// The current holders and waiters of a name.
    ///
    /// - Throws: ``LockError``.
    public func status(of name: String) async throws -> LockStatus {
        try await status(of: LockName(name))
    }

    /// The current holders and waiters of a name.
    ///
    /// - Throws: ``LockError``.
    public func status(of name: LockName) async throws -> LockStatus {
        let status = try await outages.outlastingSlowLookup(name) { try await store.statusIncludingPool(of: name) }
        keeper.storeAccepted()
        return forUsers(status)
    }

    /// The claims on the name itself, with one request.
    package func claims(on name: LockName) async throws -> LockStatus {
        let status = try await outages.outlastingSlowLookup(name) { try await store.status(of: name) }
        keeper.storeAccepted()
        return forUsers(status)
    }

    /// All names that are held or waited for.
    ///
    /// - Throws: ``LockError``, also when the store cannot list names.
    public func list() async throws -> [LockStatus] {
        guard store.capabilities.listsNames else {
            throw LockError.unsupported(store: store.label, feature: "listing names")
        }
        let name = try LockName(OutagePolicy.anyName)
        let locks = try await outages.outlastingSlowLookup(name) { try await store.list() }
        return LockStatus.mergingPools(locks.filter { !$0.isNoteLock }).map(forUsers)
    }

    /// The status with its sequence numbers, and with the offset added to its tokens.
    func forUsers(_ status: LockStatus) -> LockStatus {
        func show(_ participant: LockStatus.Participant) -> LockStatus.Participant {
            var shown = participant
            shown.holder = participant.holder.decoded
            shown.token = participant.token?.raised(by: configuration.tokenOffset)
            return shown
        }
        var status = status
        (status.holders, status.waiters) = (status.holders.map(show), status.waiters.map(show))
        return status
    }

    /// Forces the release of a name, and hands it to the next waiters.
    ///
    /// In a pool it can also remove a waiter that is paused: the one that `condition` names by its owner, or the first
    /// one if the pool has no holder. A waiter that still runs queues again.
    ///
    /// - Parameters:
    ///   - name: The name.
    ///   - condition: The holders to remove; all of them by default.
    /// - Returns: The holders that lost the name; empty if the name was free.
    /// - Throws: ``LockError/busy(_:_:)`` if no holder matches the condition; another ``LockError``, also if the store
    ///   does not support it.
    public func forceRelease(_ name: LockName, from condition: HolderCondition = .any) async throws -> [Holder] {
        try await remove(condition, from: name).holders
    }

    /// What a forced release has removed.
    package struct Removal: Sendable {
        package let holders: [Holder]
        /// For each holder its resource, if it had one.
        package let resources: [String?]
        package let isWaiter: Bool

        fileprivate init(_ stored: [Holder], isWaiter: Bool = false) {
            holders = stored.map(\.withOwnLabel)
            resources = stored.map { PoolEntry(of: $0)?.resource.text }
            self.isWaiter = isWaiter
        }
    }

    /// The same as ``forceRelease(_:from:)``, with details.
    package func remove(_ condition: HolderCondition, from name: LockName) async throws -> Removal {
        guard store.capabilities.forcesRelease else {
            throw LockError.unsupported(store: store.label, feature: "forced release")
        }
        var condition = condition
        if case .token(let token) = condition { condition = .token(token.lowered(by: configuration.tokenOffset)) }
        var refusal: LockError?
        do {
            let holders = try await store.forceReleaseIncludingPool(name, from: condition)
            guard holders.isEmpty else { return Removal(holders) }
        } catch LockError.busy(let name, let contention) {
            refusal = .busy(name, contention.observed(at: configuration.wallClock.now))
        }
        if refusal == nil || condition != .any, let waiter = try await store.removePoolWaiter(of: name, condition) {
            return Removal([waiter], isWaiter: true)
        }
        if let refusal { throw refusal }
        return Removal([])
    }

    /// Forces the release of a name, and hands it to the next waiters.
    ///
    /// - Returns: The holders that lost the name; empty if the name was free.
    /// - Throws: ``LockError``, also if the store does not support it.
    public func forceRelease(_ name: String) async throws -> [Holder] {
        try await forceRelease(LockName(name))
    }
}
