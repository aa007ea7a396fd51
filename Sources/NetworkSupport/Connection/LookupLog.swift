import DistributedLocks
import NIOCore

/// The recent DNS lookups of one store: which are under way, and which were slow. A value without I/O.
///
/// A lookup can outlast the attempt that has started it: if a name server is silent, glibc asks the next one after 5 s,
/// which is also our default timeout. So a slow answer is kept for the attempts that follow. It is kept only briefly,
/// and a quick one not at all, since an older address may belong to another server by now.
struct LookupLog: Sendable {
    typealias Instant = LeaseClock.Instant

    typealias Outcome = Result<[SocketAddress], any Error>

    private struct Answer: Sendable {
        let outcome: Outcome
        let end: Instant
    }

    /// How long a slow answer is used. This outlasts the longest pause between two attempts to connect.
    static let answerLife = Duration.seconds(2)

    /// A lookup that takes this long is slow.
    private let slowTime: Duration
    /// The lookups under way, and when each began.
    private var pending: [HostAddress: Instant] = [:]
    private var slowAnswers: [HostAddress: Answer] = [:]
    /// When a slow lookup has last ended, with or without an address.
    private var lastSlowEnd: Instant?

    /// Makes an empty log. A lookup is slow after a second, or after half the timeout of an attempt to connect.
    init(attemptTimeout: Duration) {
        slowTime = min(.seconds(1), attemptTimeout / 2)
    }

    /// The answer of a slow lookup that has just ended. A failure is one too: it can reveal a misspelt name.
    func slowAnswer(for host: HostAddress, at now: Instant) -> Outcome? {
        guard let answer = slowAnswers[host], now < answer.end else { return nil }
        return answer.outcome
    }

    /// An attempt has started a lookup, or has joined the one under way.
    mutating func began(_ host: HostAddress, at now: Instant) {
        if pending[host] == nil { pending[host] = now }
    }

    /// A lookup has ended.
    mutating func ended(_ host: HostAddress, _ outcome: Outcome, at now: Instant) {
        guard let start = pending.removeValue(forKey: host) else { return }
        slowAnswers = slowAnswers.filter { now < $0.value.end }
        guard isSlow(since: start, at: now) else { return }
        lastSlowEnd = now
        slowAnswers[host] = Answer(outcome: outcome, end: now.advanced(by: Self.answerLife))
    }

    /// The slow lookups under way, the oldest first.
    func slowLookups(at now: Instant) -> [(host: HostAddress, delay: Duration)] {
        let slow = pending.filter { isSlow(since: $0.value, at: now) }
        return slow.map { (host: $0.key, delay: $0.value.duration(to: now)) }.sorted { $0.delay > $1.delay }
    }

    /// Whether a slow lookup may have delayed a request that began at `start`. One that ended just before counts too,
    /// since the attempts that it has failed may still be pausing.
    func hasDelayed(requestOf start: Instant, at now: Instant) -> Bool {
        if !slowLookups(at: now).isEmpty { return true }
        guard let lastSlowEnd else { return false }
        return start < lastSlowEnd.advanced(by: Self.answerLife)
    }

    private func isSlow(since start: Instant, at now: Instant) -> Bool {
        start.duration(to: now) >= slowTime
    }
}
