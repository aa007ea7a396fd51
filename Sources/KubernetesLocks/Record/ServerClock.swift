import DistributedLocks
import NetworkSupport

/// A lower and an upper bound of the Kubernetes API server's clock, from the `Date` header of one reply.
///
/// The times in a lock's record are on that clock, so no client depends on its own wall clock. A client writes them by
/// the upper bound, and judges their age by the lower one, so that a lease does not seem to expire early.
///
/// The server has read its clock at some moment between `sent` and `received`, and rounded it down to whole seconds.
/// The bounds allow for that unknown moment, for the rounding, and for a drift of 1 % against this client's monotonic
/// clock.
struct ServerClock: Sendable {
    let date: UnixTime
    let sent: LeaseClock.Instant
    let received: LeaseClock.Instant

    var roundTrip: Duration { sent.duration(to: received) }

    func earliest(at now: LeaseClock.Instant) -> UnixTime { date + received.duration(to: now) * 0.99 }
    func latest(at now: LeaseClock.Instant) -> UnixTime { date + (.seconds(1) + sent.duration(to: now) * 1.01) }
}

extension UnixTime {
    /// Adds a duration, rounded up to whole milliseconds and limited to ten years.
    static func + (time: Self, duration: Duration) -> Self {
        UnixTime(microseconds: time.microseconds + duration.expiryMilliseconds * 1_000)
    }

    static func - (time: Self, earlier: Self) -> Duration { .microseconds(time.microseconds - earlier.microseconds) }

    var seconds: Int64 { microseconds / 1_000_000 }

    /// The time as a `MicroTime` of Kubernetes, for which the server requires six decimals. `description` ends in three
    /// decimals and `Z`.
    var microTime: String { description.dropLast() + "000Z" }

    /// Reads `Wed, 30 Dec 2026 07:16:47 GMT`.
    init?(httpDate text: String) {
        let months: [Substring] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let words = text.split { $0 == " " || $0 == ":" }
        guard words.count == 8, words[7] == "GMT", let month = months.firstIndex(of: words[2]) else { return nil }
        // `civil` takes exactly six numbers: year, month, day, hour, minute and second, in UTC.
        self.init(civil: [words[3], "\(month + 1)", words[1], words[4], words[5], words[6]].compactMap { Int64($0) })
    }

    /// Reads a time of RFC 3339, such as `2026-12-30T08:16:47.5+01:00`, and drops any fraction of a second.
    init?(_ json: JSON) {
        guard let text = json.string,
            let time = UnixTime(civil: text.prefix(19).split { "-T:".contains($0) }.compactMap { Int64($0) })
        else { return nil }
        let zone = text.dropFirst(19).drop { $0 == "." || $0.isNumber }
        // The zone is `Z`, which gives 0, or `±hh:mm`. A time in a zone with `+` is ahead of UTC, so that is
        // subtracted.
        let minutes = zone.dropFirst().split(separator: ":").prefix(2).reduce(0) { $0 * 60 + Int(UInt8($1) ?? 0) }
        self.init(microseconds: time.microseconds + Int64(minutes) * (zone.first == "-" ? 60 : -60) * 1_000_000)
    }
}
