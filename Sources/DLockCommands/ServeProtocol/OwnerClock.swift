import DistributedLocks

/// Translates instants to the clock of the "owner", the process for which `dlock serve` holds locks. The owner is told
/// on that clock when its work has to stop, so a result may be early, but never late.
///
/// The owner sends readings of its clock with its requests, and takes each before dlock reads the line. So each report
/// gives a lower bound of the offset between the clocks, and the highest bound is the best.
struct OwnerClock {
    /// How much slower the owner's clock may run: 0.1 %. An old bound is lowered by this fraction of its age.
    private static let drift = 0.001

    /// The best lower bound of the owner's clock minus the local one, in seconds.
    private var offset = -Double.infinity
    private var measuredAt = LeaseClock.Instant(offset: .zero)

    /// Takes a reading of the owner's clock, `seconds`, that has arrived at `now`.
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
