#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// What a ``Workload`` reports. Times are nanoseconds of a clock that all its processes share.
package enum WorkloadEvent: Codable, Sendable {
    /// A time in which a body ran under a name, cancelled or not, and the store had to keep its claim.
    package struct Hold: Codable, Sendable {
        package var name: String
        /// The word of a `LockMode`.
        package var mode: String
        /// Bodies under one lease do not exclude each other.
        package var owner: String
        /// When the call began.
        package var asked: Int64
        package var time: ClosedRange<Int64>
        /// Whether the lease had ended for its user, as after a close. It cannot report a forced release then.
        package var hasEnded = false

        package init(_ name: String, mode: String, owner: String, asked: Int64, time: ClosedRange<Int64>) {
            (self.name, self.mode, self.owner, self.asked, self.time) = (name, mode, owner, asked, time)
        }
    }

    /// A request of the pool that was served.
    package struct PoolTurn: Codable, Sendable {
        let list: [String]
        let got: [String]
        let time: ClosedRange<Int64>
        /// When it was known to wait.
        let queued: Int64?
        /// The token of its entry: the order in which the store has served it.
        let entry: UInt64

        package init(list: [String], got: [String], time: ClosedRange<Int64>, queued: Int64?, entry: UInt64) {
            (self.list, self.got, self.time, self.queued, self.entry) = (list, got, time, queued, entry)
        }
    }

    case served(PoolTurn)
    /// Replaces an earlier report with the same id.
    case held(id: String, Hold)
    /// A release may hit the holders of these names, at some point of this time. Replaces an earlier report, too.
    case forced(id: String, names: [String], ClosedRange<Int64>)
    /// A call on a healthy store has lost a name. Only a forced release explains that.
    case lost(name: String, ClosedRange<Int64>)
    /// Waiters were served in the wrong order. Only a forced release of one of these names explains that.
    case misordered(String, names: [String], ClosedRange<Int64>)
    /// A job that runs at most once in a slot has started, at the end of this time.
    case ran(slot: String, ClosedRange<Int64>)
    /// Work with a sequence number has started, at the end of this time.
    case started(number: UInt64, isRerun: Bool, ClosedRange<Int64>)
    /// The servers may have lost locks and notes.
    case dataLost(ClosedRange<Int64>)
    /// The same, but a restart grace protects the holders.
    case notesLost(ClosedRange<Int64>)
    /// The servers may grant these locks a second time.
    case locksLost([String], at: Int64)
    /// A snapshot undoes the forced releases of this time.
    case rolledBack(ClosedRange<Int64>)
    case ended(WorkloadCall.Kind, outcome: String)
    /// A violation that one process can see alone.
    case violation(String)

    /// The event as one line of JSON.
    package var line: String { get throws { String(decoding: try JSONEncoder().encode(self), as: UTF8.self) } }

    package init(line: String) throws { self = try JSONDecoder().decode(Self.self, from: Data(line.utf8)) }
}
