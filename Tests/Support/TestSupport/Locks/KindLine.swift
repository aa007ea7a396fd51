import DistributedLocks
import Synchronization

/// The holders and waiters of one ``LockKind``, in real or simulated time. A waiter releases as soon as it is served.
final class KindLine: Sendable {
    /// A client that holds until it is told to release.
    final class Occupant: Sendable {
        let kind: LockKind
        fileprivate let granted = Latch<Lease>()
        fileprivate let end = Latch<Void>()
        fileprivate let cancelled = Latch<Void>()
        fileprivate let thrownLoss = Latch<Void>()

        fileprivate init(_ kind: LockKind) { self.kind = kind }

        var lease: Lease? { granted.current }
        /// Whether its body was cancelled because of a loss. In a pool or group that may be the loss of another lease.
        var knowsOfLoss: Bool {
            cancelled.current != nil && (lease?.state.lossReason != nil || thrownLoss.current != nil)
        }

        func release() { end.open(()) }
    }

    private struct State {
        var waiters = 0
        var queuedGroups: Set<Int> = []
        var served: [Int] = []
        var ended = 0
        var errors: [String] = []
    }

    static let defaultLease = LockConfiguration().ttl

    let kind: LockKind
    private let capacity: Int
    private let state = Mutex(State())

    init(_ kind: LockKind, capacity: Int = 1) {
        self.kind = kind
        self.capacity = capacity
    }

    var waiterCount: Int { state.withLock { $0.waiters } }
    /// The waiters in the order of their turns. The first to join is 1.
    var served: [Int] { state.withLock { $0.served } }
    /// Those of the waiters.
    var errors: [String] { state.withLock { $0.errors } }
    /// A group tries its locks before it queues. On ZooKeeper a status shows that try as a waiter, for a moment.
    var isTrying: Bool { kind == .group && state.withLock { $0.queuedGroups.count < $0.waiters } }
    var isDone: Bool { state.withLock { $0.ended == $0.waiters } }

    func addHolder(
        _ service: LockService,
        ttl: Duration = defaultLease,
        isWriter: Bool = false,
        on executor: (any TaskExecutor)? = nil
    )
        -> Occupant
    {
        let occupant = Occupant(kind)
        let request = Latch<Task<Void, any Error>>()
        let task = Task(executorPreference: executor) { [kind, capacity] in
            do {
                try await kind.hold(on: service, number: isWriter ? 1 : 0, capacity: capacity, ttl: ttl) { lease in
                    occupant.granted.open(lease)
                    do {
                        try await occupant.end.value()
                    } catch {
                        occupant.cancelled.open(())
                        // A leader would campaign again.
                        if kind == .election { request.current?.cancel() }
                        throw error
                    }
                }
            } catch LockError.lost {
                occupant.thrownLoss.open(())
            }
        }
        request.open(task)
        return occupant
    }

    func addWaiter(_ service: LockService, on executor: (any TaskExecutor)? = nil) {
        let number = state.withLock { state in
            state.waiters += 1
            return state.waiters
        }
        Task(executorPreference: executor) { [self] in
            do {
                try await takeTurn(number, on: service)
            } catch {
                state.withLock { $0.errors.append("waiter \(number): \(error)") }
            }
            state.withLock { $0.ended += 1 }
        }
    }

    private func takeTurn(_ number: Int, on service: LockService) async throws {
        guard kind == .group else {
            return try await kind.hold(on: service, number: number, capacity: capacity, ttl: Self.defaultLease) { _ in
                self.state.withLock { $0.served.append(number) }
            }
        }
        let group = try service.lock(all: kind.names, options: LockOptions(ttl: Self.defaultLease))
        let leases = try await group.acquire { _, _ in
            self.state.withLock { _ = $0.queuedGroups.insert(number) }
        }
        state.withLock { $0.served.append(number) }
        await leases.release()
    }
}
