import DistributedLocks

/// The last releases that a server has confirmed, bounded in number and age: a value without I/O.
struct RecentReleases: Sendable {
    struct Release: Sendable {
        let claim: LockClaim
        let time: LeaseClock.Instant
        /// Until when the server is to keep the lock; `nil` if it is free at once.
        var keptUntil: LeaseClock.Instant?
    }

    static let capacity = 4_096
    /// Longer than a failover takes with the default settings of sentinels and clusters.
    static let lifetime = Duration.seconds(60)

    /// A ring, once it is full.
    private var releases: [Release] = []
    private var oldest = 0

    mutating func add(_ release: Release) {
        guard releases.count == Self.capacity else { return releases.append(release) }
        releases[oldest] = release
        oldest = (oldest + 1) % Self.capacity
    }

    /// The releases that are still recent, the latest first.
    func all(at now: LeaseClock.Instant) -> [Release] {
        (releases[oldest...] + releases[..<oldest]).reversed().filter { now < $0.time.advanced(by: Self.lifetime) }
    }
}
