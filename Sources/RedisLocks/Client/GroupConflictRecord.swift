import DistributedLocks

/// For how long a client has met two unrelated primaries, and what follows for its requests: a value without I/O.
///
/// No connection is used as long as the conflict lasts. The conflict is an error of the configuration if no failover
/// can be its cause, or if it has lasted longer than a failover does. Until then, requests wait as for a server that
/// does not answer.
struct GroupConflictRecord: Sendable {
    /// How long a failover may leave two primaries. Redis Sentinel makes a replica of an old primary after about ten
    /// seconds.
    static let longestFailover = Duration.seconds(15)

    private var since: LeaseClock.Instant?
    private var latest: GroupConflict?

    /// All addresses are being tried.
    mutating func roundBegan() { latest = nil }

    /// Two unrelated primaries have been met.
    mutating func met(_ conflict: GroupConflict, at now: LeaseClock.Instant) {
        since = since ?? now
        // A conflict that cannot be a failover is certain.
        if let latest, !latest.mayBeFailover { return }
        latest = conflict
    }

    /// Whether the last conflict has not been settled. A connection is then accepted only after all hosts have been
    /// asked.
    var isOpen: Bool { since != nil }

    /// All hosts have been asked, and none of them is an unrelated primary.
    mutating func settled() {
        since = nil
        latest = nil
    }

    /// What the conflict of this round means; `nil` if there was none.
    ///
    /// - Parameters:
    ///   - store: The label of the store.
    ///   - now: The present.
    /// - Returns: `LockError.invalid` for an error of the configuration, or `LockError.unreachable` while a failover
    ///   may be the cause.
    func error(store: String, at now: LeaseClock.Instant) -> LockError? {
        guard let latest else { return nil }
        let isLasting = since.map { $0.advanced(by: Self.longestFailover) <= now } ?? false
        if isLasting || !latest.mayBeFailover { return .invalid("\(store): \(latest.reason)") }
        return .unreachable(
            store: store,
            reason: "\(latest.reason); a failover may be in progress, so this is retried"
        )
    }
}
