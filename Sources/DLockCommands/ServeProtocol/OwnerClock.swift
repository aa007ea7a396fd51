import DistributedLocks

/// Translates instants to the owner's clock, and never to a later time than the true one.
///
/// The owner reads its clock before dlock reads the line. So each report gives a lower bound of the offset between the
/// clocks, and the highest bound is the best.
struct OwnerClock {
    /// How much slower the owner's clock may run. An old bound loses this part of its age.
    private static let drift = 0.001

    private var offset = -Double.infinity
    private var measuredAt = LeaseClock.Instant(offset: .zero)

    mutating func report(_ seconds: Double, at now: LeaseClock.Instant) {
        let age = measuredAt.duration(to: now).seconds
        offset = max(seconds - now.offset.seconds, offset - age * Self.drift)
        measuredAt = now
    }

    /// The instant on the owner's clock, rounded down to a millisecond.
    func seconds(at instant: LeaseClock.Instant) -> Double {
        ((instant.offset.seconds + offset) * 1_000).rounded(.down) / 1_000
    }
}
