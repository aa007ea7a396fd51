import DistributedLocks
import NetworkSupport

/// A lower and an upper bound of the API server's clock, from the `Date` header of one reply.
///
/// The server has read its clock between `sent` and `received`, and rounded it down to whole seconds. The bounds allow
/// for both, and for a drift of 1 % against this client's monotonic clock.
struct ServerClock: Sendable {
    let date: UnixTime
    let sent: LeaseClock.Instant
    let received: LeaseClock.Instant

    var roundTrip: Duration { sent.duration(to: received) }

    func earliest(at now: LeaseClock.Instant) -> UnixTime { date + received.duration(to: now) * 0.99 }
    func latest(at now: LeaseClock.Instant) -> UnixTime { date + (.seconds(1) + sent.duration(to: now) * 1.01) }
}

extension UnixTime {
    static func + (time: Self, duration: Duration) -> Self {
        UnixTime(microseconds: time.microseconds + duration.expiryMilliseconds * 1_000)
    }

    static func - (time: Self, earlier: Self) -> Duration { .microseconds(time.microseconds - earlier.microseconds) }

    var seconds: Int64 { microseconds / 1_000_000 }

    /// The time as a `MicroTime` of Kubernetes, for which the server requires six decimals.
    var microTime: String { description.dropLast() + "000Z" }

    /// Reads `Wed, 30 Dec 2026 07:16:47 GMT`.
    init?(httpDate text: String) {
        let months: [Substring] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let words = text.split { $0 == " " || $0 == ":" }
        guard words.count == 8, words[7] == "GMT", let month = months.firstIndex(of: words[2]) else { return nil }
        self.init(civil: [words[3], "\(month + 1)", words[1], words[4], words[5], words[6]].compactMap { Int64($0) })
    }

    /// Reads a time of RFC 3339, in whole seconds.
    init?(_ json: JSON) {
        guard let text = json.string,
            let time = UnixTime(civil: text.prefix(19).split { "-T:".contains($0) }.compactMap { Int64($0) })
        else { return nil }
        let zone = text.dropFirst(19).drop { $0 == "." || $0.isNumber }
        let minutes = zone.dropFirst().split(separator: ":").prefix(2).reduce(0) { $0 * 60 + Int(UInt8($1) ?? 0) }
        self.init(microseconds: time.microseconds + Int64(minutes) * (zone.first == "-" ? 60 : -60) * 1_000_000)
    }
}
