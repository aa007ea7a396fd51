import DistributedLocks

/// Translates instants to the owner's clock, and never to a later time than the true one.
///
/// The owner reads its clock before dlock reads the line. So each report gives a lower bound of the offset between the
/// clocks, and the highest bound is the best.
struct OwnerClock {
    /// After this time any report replaces the best one: the owner's clock may drift, or miss a suspension.
    static let lifetime = Duration.seconds(60)

    private var offset = 0.0
    private var measuredAt: LeaseClock.Instant?

    mutating func report(_ seconds: Double, at now: LeaseClock.Instant) {
        let bound = seconds - now.offset.seconds
        if let measuredAt, bound < offset, measuredAt.duration(to: now) < Self.lifetime { return }
        offset = bound
        measuredAt = now
    }

    /// Rounded down to a millisecond.
    func seconds(at instant: LeaseClock.Instant) -> Double {
        ((instant.offset.seconds + offset) * 1_000).rounded(.down) / 1_000
    }
}
