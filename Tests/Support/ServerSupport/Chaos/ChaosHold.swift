import DistributedLocks
import HistoryChecking

/// A lock that a user has relied on, from one moment to another: a time at which the user certainly did is the end, not
/// the time at which the lock was given back. Times are nanoseconds; see ``PeerProcess/now``.
struct ChaosHold: Sendable {
    /// The number of the request.
    let id: Int
    let process: String
    let name: String
    /// `nil` for clients of other libraries.
    let token: UInt64?
    /// When the lock was asked for, or earlier.
    let asked: Int
    let start: Int
    var end: Int
    /// How it was held at first, and what the holder has become since.
    var mode = LockMode.exclusive
    var changes: [(time: Int, kind: LockEvent.Kind)] = []

    /// What is left if the servers forget, in a time, whatever they have granted before its end; `nil` for nothing.
    ///
    /// Also empty if the user learnt of the grant later, and had asked before: the grant may have been on its way.
    func without(_ loss: ClosedRange<Int>) -> ChaosHold? {
        guard asked < loss.upperBound, end > loss.lowerBound else { return self }
        guard start < loss.lowerBound else { return nil }
        var rest = self
        rest.end = loss.lowerBound
        rest.changes.removeAll { $0.time >= rest.end }
        return rest
    }
}

extension ChaosHold: CustomStringConvertible {
    /// Who held what when, in milliseconds.
    var description: String {
        let times = [asked, start, end].map { "\($0 / 1_000_000)" }
        let grant = token.map { "token \($0)" } ?? "no token"
        return "#\(id) of \(process) on \(name): asked \(times[0]), held \(times[1]) to \(times[2]), \(grant)"
    }
}
