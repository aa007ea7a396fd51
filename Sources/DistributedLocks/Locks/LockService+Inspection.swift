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
        let status = try await store.status(of: name)
        guard let queue = status.poolQueue else { return raised(status) }
        return raised(status.asPool(queue: try await store.status(of: queue)))
    }

    /// The same status, with a signal for the next change if `signal` is not `nil`.
    func status(of name: LockName, raising signal: ChangeSignal?) async throws -> LockStatus {
        guard let signal else { return try await status(of: name) }
        return raised(try await store.status(of: name, raising: signal))
    }

    /// All names that are held or waited for.
    ///
    /// - Throws: ``LockError``, also when the store cannot list names.
    public func list() async throws -> [LockStatus] {
        guard store.capabilities.listsNames else {
            throw LockError.unsupported(store: store.label, feature: "listing names")
        }
        return LockStatus.mergingPools(try await store.list()).map(raised)
    }

    /// The status with the offset added to its tokens.
    private func raised(_ status: LockStatus) -> LockStatus {
        guard configuration.tokenOffset > 0 else { return status }
        var status = status
        for index in status.holders.indices {
            status.holders[index].token = status.holders[index].token?.raised(by: configuration.tokenOffset)
        }
        return status
    }

    /// Forces the release of a name, and hands it to the next waiters.
    ///
    /// - Parameters:
    ///   - name: The name.
    ///   - condition: The holders to remove; all of them by default.
    /// - Returns: The holders that lost the name; empty if the name was free.
    /// - Throws: ``LockError/busy(_:_:)`` if no holder matches the condition; another ``LockError``, also if the store
    ///   does not support it.
    public func forceRelease(_ name: LockName, from condition: HolderCondition = .any) async throws -> [Holder] {
        guard store.capabilities.forcesRelease else {
            throw LockError.unsupported(store: store.label, feature: "forced release")
        }
        var condition = condition
        if case .token(let token) = condition { condition = .token(token.lowered(by: configuration.tokenOffset)) }
        do {
            let holders = try await take(name, from: condition)
            for entry in holders.compactMap(PoolLayout.Entry.init(of:)) {
                do {
                    _ = try await store.forceRelease(
                        PoolLayout(name: name).lock(of: entry.resource),
                        from: .token(entry.token)
                    )
                } catch LockError.busy {
                    // The resource has its next holder already.
                }
            }
            return holders.map(\.withoutPoolEntry)
        } catch LockError.busy(let name, var contention) {
            contention.holders = contention.holders.map(\.withoutPoolEntry)
            contention.observedAt = configuration.wallClock.now
            throw LockError.busy(name, contention)
        }
    }

    /// Removes the claims on a name. The holder of a pool is known by the token of its resource, not that of its entry.
    private func take(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        guard case .token(let token) = condition else { return try await store.forceRelease(name, from: condition) }
        let holders = try await store.status(of: name).holders
        let entries = holders.filter { $0.poolEntry != nil }
        guard !entries.isEmpty else { return try await store.forceRelease(name, from: condition) }
        let owners = entries.filter { $0.poolEntry?.token == token }.compactMap(\.owner)
        guard owners.count <= 1 else {
            throw LockError.invalid("several resources of \"\(name)\" have this token; name the holder by its owner id")
        }
        guard let owner = owners.first else { throw LockError.busy(name, Contention(holders: holders.map(\.holder))) }
        return try await store.forceRelease(name, from: .owner(owner))
    }

    /// Forces the release of a name, and hands it to the next waiters.
    ///
    /// - Returns: The holders that lost the name; empty if the name was free.
    /// - Throws: ``LockError``, also if the store does not support it.
    public func forceRelease(_ name: String) async throws -> [Holder] {
        try await forceRelease(LockName(name))
    }
}
