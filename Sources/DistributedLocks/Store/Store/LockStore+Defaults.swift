extension LockStore {
    /// The default executor.
    public var executor: (any TaskExecutor)? { nil }

    /// For stores whose claims end with their process or session. Never called.
    public func detach(_ claim: LockClaim) {}

    /// For stores whose claims end with their process or session.
    ///
    /// - Throws: ``LockError/unsupported(store:feature:)``, always.
    public func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        throw LockError.unsupported(store: label, feature: "leases without a process")
    }

    /// For stores that do not report changes: the signal is never raised.
    public func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        signal.decline()
        return try await status(of: name)
    }

    /// For stores that cannot change the mode of a claim.
    ///
    /// - Throws: ``LockError/unsupported(store:feature:)``, always.
    public func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        throw LockError.unsupported(store: label, feature: "upgrading or downgrading a lock")
    }

    /// For stores whose leases do not expire: every claim is still held.
    public func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        requests.map { _ in .confirmed(.unlimited) }
    }

    /// For stores that cannot list their names.
    ///
    /// - Throws: ``LockError/unsupported(store:feature:)``, always.
    public func list() async throws -> [LockStatus] {
        throw LockError.unsupported(store: label, feature: "listing names")
    }

    /// For stores without forced release.
    ///
    /// - Throws: ``LockError/unsupported(store:feature:)``, always.
    public func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        throw LockError.unsupported(store: label, feature: "forced release")
    }

    /// For stores without deferred release.
    ///
    /// - Throws: ``LockError/unsupported(store:feature:)``, always.
    public func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        throw LockError.unsupported(store: label, feature: "deferred release")
    }

    /// For stores that keep no notes.
    ///
    /// - Throws: ``LockError/unsupported(store:feature:)``, always.
    public func note(of name: LockName) async throws -> LockNote {
        throw LockError.unsupported(store: label, feature: "notes")
    }

    /// For stores that keep no notes.
    ///
    /// - Throws: ``LockError/unsupported(store:feature:)``, always.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        throw LockError.unsupported(store: label, feature: "notes")
    }
}
