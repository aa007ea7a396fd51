#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// One entry in the log of a randomized test, in which each ``Workload`` calls the lock API at random.
///
/// Workloads report what their calls did, and the test's driver reports the data losses that it causes. A
/// ``BodyChecker`` reads the events of all processes, and reports each broken promise that no forced release or data
/// loss explains. Times are nanoseconds of a clock that all processes share, so they can be compared. Where the exact
/// instant of an event is unknown, the event has a range that contains it.
package enum WorkloadEvent: Codable, Sendable {
    /// An interval in which a body (the closure that runs under a lock) ran, and the store had to keep its lock.
    /// A cancelled body counts for as long as it runs.
    package struct Hold: Codable, Sendable {
        package var name: String
        /// The lock mode, as `LockMode.word` spells it.
        package var mode: String
        /// The owner ID of the lease. Bodies under one lease do not exclude each other.
        package var owner: String
        /// When the call that acquired the lock began.
        package var asked: Int64
        package var time: ClosedRange<Int64>
        /// Whether the lease had already ended for its user, as after closing. Such a lease cannot report a forced
        /// release, so the body may run on after one.
        package var hasEnded = false

        package init(_ name: String, mode: String, owner: String, asked: Int64, time: ClosedRange<Int64>) {
            (self.name, self.mode, self.owner, self.asked, self.time) = (name, mode, owner, asked, time)
        }
    }

    /// A granted request for resources of the pool. The checker compares these to find a waiter that was overtaken.
    package struct PoolTurn: Codable, Sendable {
        /// The resources that the request would accept.
        let list: [String]
        /// The resources that the request got.
        let got: [String]
        /// From the start of the call to the grant.
        let time: ClosedRange<Int64>
        /// When the request was first known to be queued; `nil` if it never reported that.
        let queued: Int64?
        /// The fencing token of the request's entry in the pool, which gives the order of the grants.
        let entry: UInt64

        package init(list: [String], got: [String], time: ClosedRange<Int64>, queued: Int64?, entry: UInt64) {
            (self.list, self.got, self.time, self.queued, self.entry) = (list, got, time, queued, entry)
        }
    }

    /// The pool has granted a request.
    case served(PoolTurn)
    /// A body has held a lock. A later event with the same `id` replaces this one.
    case held(id: String, Hold)
    /// A forced release may remove the holders of these names within the range, which ends at `.max` while the call is
    /// under way. A later event with the same `id` replaces this one.
    case forced(id: String, names: [String], ClosedRange<Int64>)
    /// A call on a healthy store has lost its lock within the range. Only a forced release explains that.
    case lost(name: String, ClosedRange<Int64>)
    /// Waiters were served in the wrong order, as the text describes. Only a forced release of one of these names
    /// explains that.
    case misordered(String, names: [String], ClosedRange<Int64>)
    /// A job has started that may run at most once in its slot (period). The range is from the call to the start.
    case ran(slot: String, ClosedRange<Int64>)
    /// The body of a named slot has returned.
    case succeeded(slot: String)
    /// A call for a named slot has returned, which says that the slot's work has succeeded.
    case reportedDone(slot: String)
    /// Work with a sequence number has started at the end of the range. Only a rerun may follow a higher number.
    case started(number: UInt64, isRerun: Bool, ClosedRange<Int64>)
    /// The servers may have lost locks and notes (the metadata that records jobs and sequence numbers).
    case dataLost(ClosedRange<Int64>)
    /// The servers may have lost notes. Holders stay protected, since a restart grace delays new grants.
    case notesLost(ClosedRange<Int64>)
    /// A server has returned to a snapshot, which undoes the forced releases within the range.
    case rolledBack(ClosedRange<Int64>)
    /// A call has ended with this outcome. The checker collects which outcomes each kind of call has reached.
    case ended(WorkloadCall.Kind, outcome: String)
    /// A broken promise that one process has detected by itself.
    case violation(String)

    /// The event as one line of JSON.
    package var line: String { get throws { String(decoding: try JSONEncoder().encode(self), as: UTF8.self) } }

    package init(line: String) throws { self = try JSONDecoder().decode(Self.self, from: Data(line.utf8)) }
}
