extension LockService {
    /// The present holders and waiters of a name.
    ///
    /// - Throws: ``LockError``.
    public func status(of name: String) async throws -> LockStatus {
        try await status(of: LockName(name))
    }

    /// The present holders and waiters of a name.
    ///
    /// - Throws: ``LockError``.
    public func status(of name: LockName) async throws -> LockStatus {
        raised(try await store.status(of: name))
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
        return try await store.list().map(raised)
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

    /// Takes a name away from its holders, and hands it to the next waiters.
    ///
    /// - Parameters:
    ///   - name: The name.
    ///   - condition: The holders to cut off; all of them by default.
    /// - Returns: The holders that lost the name; empty if the name was free.
    /// - Throws: ``LockError/busy(_:_:)`` if no holder matches the condition; another ``LockError``, also when the
    ///   store cannot do that.
    public func forceRelease(_ name: LockName, from condition: HolderCondition = .any) async throws -> [Holder] {
        guard store.capabilities.forcesRelease else {
            throw LockError.unsupported(store: store.label, feature: "forced release")
        }
        var condition = condition
        if case .token(let token) = condition { condition = .token(token.lowered(by: configuration.tokenOffset)) }
        do {
            return try await store.forceRelease(name, from: condition)
        } catch LockError.busy(let name, var contention) {
            contention.observedAt = configuration.wallClock.now
            throw LockError.busy(name, contention)
        }
    }

    /// Takes a name away from its holders, and hands it to the next waiters.
    ///
    /// - Returns: The holders that lost the name; empty if the name was free.
    /// - Throws: ``LockError``, also when the store cannot do that.
    public func forceRelease(_ name: String) async throws -> [Holder] {
        try await forceRelease(LockName(name))
    }
}
