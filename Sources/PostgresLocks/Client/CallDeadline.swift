import DistributedLocks

/// The time at which a request to the server times out.
///
/// A request can wait in the client's queue behind many others. While the server keeps answering those it has no
/// outage, so a moving deadline does not count that time. A deadline only ever moves later.
enum CallDeadline: Sendable {
    case fixed(LeaseClock.Instant)
    /// Starts at the given instant. Each progress of the server (an answered batch, or a step of the schema's
    /// installation) restarts `timeout`, but does not move the deadline beyond `latest`.
    case moving(LeaseClock.Instant, timeout: Duration, latest: LeaseClock.Instant?)

    /// The deadline if the server makes no progress.
    var earliest: LeaseClock.Instant { instant(lastProgress: nil) }

    /// The deadline, given the time of the server's last progress.
    func instant(lastProgress: LeaseClock.Instant?) -> LeaseClock.Instant {
        switch self {
        case .fixed(let instant): return instant
        case .moving(let earliest, let timeout, let latest):
            guard let moved = lastProgress?.advanced(by: timeout) else { return earliest }
            return max(earliest, min(moved, latest ?? moved))
        }
    }
}
