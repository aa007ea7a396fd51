import DistributedLocks
import NetworkSupport

/// The first line of each reply: when the server may last have lost locks, and what that means for this client.
struct ServerMark: Hashable, Sendable {
    enum Cause: String {
        case none, failover, restore, truncation, replacement
    }

    static let keyword = "server "

    /// A time of the server, which changes with each loss.
    let lost: Int64
    let cause: Cause
    /// For how long the server grants this client no lock.
    let pause: Duration
    /// Whether a standby may still lack a write of the batch that has to be kept.
    let hasStandbys: Bool

    init(_ line: Substring) throws(MalformedAnswer) {
        var words = WordReader(line.dropFirst(Self.keyword.count))
        lost = try words.number()
        // A later version may know further causes.
        cause = Cause(rawValue: String(try words.next())) ?? .restore
        pause = try words.duration()
        hasStandbys = !words.isEmpty
    }

    /// The rest of the pause; `nil` if it has ended.
    func pause(after elapsed: Duration) -> GrantPause? {
        let remaining = pause - elapsed
        guard remaining > .zero else { return nil }
        let pause = "so it grants no lock for \(remaining.shortText)"
        let waiver = "for a database in a test, add restart-grace=off to the URL"
        let reason =
            switch cause {
            case .failover: "it has taken over in a failover, and may lack locks, \(pause)"
            case .truncation: "its tables were truncated, and former holders may still work, \(pause); \(waiver)"
            case .replacement: "its schema has replaced one whose holders may still work, \(pause); \(waiver)"
            case .restore, .none: "its tables are restored or copied, and may lack locks, \(pause); \(waiver)"
            }
        return GrantPause(remaining: remaining, reason: reason, isEndless: false)
    }
}
