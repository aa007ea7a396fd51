import DistributedLocks

/// The latest releases that a server has confirmed, which ``ReleaseRepeater`` sends again after a failover.
///
/// A value without I/O. It keeps at most ``capacity`` releases, and returns none that is older than ``lifetime``. A
/// release that is dropped too early costs only time: its lock stays held until the lease expires.
struct RecentReleases: Sendable {
    struct Release: Sendable {
        let claim: LockClaim
        let time: LeaseClock.Instant
        /// When a deferred release is to free the lock; `nil` for an immediate release.
        var keptUntil: LeaseClock.Instant?
    }

    static let capacity = 4_096
    /// Longer than a failover takes with the default settings of sentinels and clusters.
    static let lifetime = Duration.seconds(60)

    /// A ring buffer. Once it is full, `oldest` is the index that is overwritten next.
    private var releases: [Release] = []
    private var oldest = 0

    mutating func add(_ release: Release) {
        guard releases.count == Self.capacity else { return releases.append(release) }
        releases[oldest] = release
        oldest = (oldest + 1) % Self.capacity
    }

    /// The releases that are younger than ``lifetime``, the latest first.
    func all(at now: LeaseClock.Instant) -> [Release] {
        (releases[oldest...] + releases[..<oldest]).reversed().filter { now < $0.time.advanced(by: Self.lifetime) }
    }
}
