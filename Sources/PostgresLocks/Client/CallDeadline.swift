import DistributedLocks

/// When a call is overdue. A server that answers the calls ahead of it has no outage, so their time need not count.
enum CallDeadline: Sendable {
    case fixed(LeaseClock.Instant)
    /// Each progress of the server starts `timeout` anew, but does not move the deadline beyond `latest`.
    case moving(LeaseClock.Instant, timeout: Duration, latest: LeaseClock.Instant?)

    /// The deadline if the server makes no progress.
    var earliest: LeaseClock.Instant { instant(lastProgress: nil) }

    func instant(lastProgress: LeaseClock.Instant?) -> LeaseClock.Instant {
        switch self {
        case .fixed(let instant): return instant
        case .moving(let earliest, let timeout, let latest):
            guard let moved = lastProgress?.advanced(by: timeout) else { return earliest }
            return max(earliest, min(moved, latest ?? moved))
        }
    }
}
