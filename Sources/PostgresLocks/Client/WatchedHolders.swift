import DistributedLocks

/// Remembers the holders of resource pools that this client has seen in its watches: a value without I/O.
///
/// A restore or a failover can make the server forget a holder that still runs. The heartbeats of queued waiters detect
/// that, but the waiters of a pool only watch its holders. So the client sends what it saw with its next watch or
/// acquire of the name. If the server has lost a holder, it blocks the name with a placeholder claim for the lease that
/// was left. On the name of a pool, that placeholder acts as a drain: it admits no new holders.
///
/// A sighting is kept until the server has checked it, or until a holder that was lost must have stopped.
struct WatchedHolders: Sendable {
    /// What one watch has shown of the holders of a name.
    struct Sighting: Sendable {
        /// The tables' mark at that time; see ``Procedure/Installed/tables``.
        let tables: Int64
        let holders: SeenHolders
        /// When the sighting expires. A waiter repeats its watch before the watch expires, so holders that were lost in
        /// between have stopped one lease after that.
        let end: LeaseClock.Instant
    }

    /// The longest time for which the schema keeps a placeholder.
    private static let longestLease = Duration.seconds(600)

    private(set) var sightings: [LockName: Sighting] = [:]
    private var nextSweep: LeaseClock.Instant?

    func sighting(of name: LockName, at now: LeaseClock.Instant) -> Sighting? {
        guard let sighting = sightings[name], now < sighting.end else { return nil }
        return sighting
    }

    /// Records the answer to a watch. A status that shows no holder of a pool's resources clears the name's sighting.
    mutating func record(_ status: LockStatus, tables: Int64, at now: LeaseClock.Instant) {
        sweep(at: now)
        let holders = SeenHolders(status.holders)
        guard let lease = holders.longestLease, status.showsHeldResources else { return forget(status.name) }
        let end = now.advanced(by: Request.watchTime + min(lease, Self.longestLease))
        sightings[status.name] = Sighting(tables: tables, holders: holders, end: end)
    }

    mutating func forget(_ name: LockName) {
        sightings[name] = nil
    }

    /// Removes expired sightings, at most once a minute.
    private mutating func sweep(at now: LeaseClock.Instant) {
        if let nextSweep, now < nextSweep { return }
        sightings = sightings.filter { now < $0.value.end }
        nextSweep = now.advanced(by: Request.watchTime)
    }
}
