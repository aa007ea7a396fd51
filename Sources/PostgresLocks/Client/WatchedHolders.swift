import DistributedLocks

/// The holders of pools as the last watch of each name has shown them: a value without I/O.
///
/// The waiters of a pool do not queue behind its holders, so no heartbeat reminds the server of those. The next watch
/// or acquire of the name does so instead. A placeholder on the name of a pool acts as a drain.
struct WatchedHolders: Sendable {
    struct Sighting: Sendable {
        /// See ``Procedure/Installed/tables``.
        let tables: Int64
        let holders: SeenHolders
        /// A waiter repeats its watch before that ends. So holders that were lost meanwhile have stopped by this time.
        let end: LeaseClock.Instant
    }

    /// The schema keeps no placeholder for longer.
    private static let longestLease = Duration.seconds(600)

    private(set) var sightings: [LockName: Sighting] = [:]
    private var nextSweep: LeaseClock.Instant?

    func sighting(of name: LockName, at now: LeaseClock.Instant) -> Sighting? {
        guard let sighting = sightings[name], now < sighting.end else { return nil }
        return sighting
    }

    /// Takes the answer to a watch.
    mutating func note(_ status: LockStatus, tables: Int64, at now: LeaseClock.Instant) {
        sweep(at: now)
        let holders = SeenHolders(status.holders)
        guard let lease = holders.longestLease, status.showsHeldResources else { return forget(status.name) }
        let end = now.advanced(by: Request.watchTime + min(lease, Self.longestLease))
        sightings[status.name] = Sighting(tables: tables, holders: holders, end: end)
    }

    mutating func forget(_ name: LockName) {
        sightings[name] = nil
    }

    private mutating func sweep(at now: LeaseClock.Instant) {
        if let nextSweep, now < nextSweep { return }
        sightings = sightings.filter { now < $0.value.end }
        nextSweep = now.advanced(by: Request.watchTime)
    }
}
