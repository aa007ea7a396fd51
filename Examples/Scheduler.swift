public import DistributedLocks
import Synchronization

/// A task for a worker, with the term of the leader that gave it.
public struct Order: Sendable {
    /// What to do.
    public let work: String
    /// The number of the term.
    public let term: FencingToken
}

/// Runs a scheduler on one machine at a time. Run it on every machine; it ends when its task is cancelled.
///
/// - Parameters:
///   - locks: The locks that all machines share.
///   - address: What others see of this machine when it leads.
///   - nextWork: Waits for more to do.
///   - send: Passes an order to a worker.
/// - Throws: What the closures throw, and `CancellationError`.
public func runScheduler(
    _ locks: LockService,
    address: String,
    nextWork: @escaping @Sendable () async throws -> String,
    send: @escaping @Sendable (Order) async throws -> Void
) async throws {
    try await locks.election("scheduler", value: address).lead { leadership in
        // The task is cancelled if the leadership is lost, before another machine can lead.
        while !Task.isCancelled {
            let work = try await nextWork()
            try leadership.checkLeading()
            try await send(Order(work: work, term: leadership.term))
        }
    }
}

/// A worker. It obeys the latest leader that it has heard of: a former leader that was paused may still send orders when it resumes.
public final class Worker: Sendable {
    private let latestTerm = Mutex(FencingToken(rawValue: 0))

    /// Makes a worker that has heard of no leader.
    public init() {}

    /// Whether to carry out an order.
    public func accepts(_ order: Order) -> Bool {
        latestTerm.withLock { latest in
            guard order.term >= latest else { return false }
            latest = order.term
            return true
        }
    }
}
