package import DistributedLocks
import Synchronization
package import Testing

/// Waiters for one lock that give it back as soon as they have held it. Records the order of the holders, and that no
/// two held the lock together.
package final class ServingLine: Sendable {
    /// A waiter that has held the lock.
    package struct Turn: Sendable {
        /// Who it was, by the number given in ``join(_:_:ttl:)``, or by its place in the queue.
        package let number: Int
        package let token: FencingToken
    }

    private struct State {
        var turns: [Turn] = []
        var tasks: [Task<Void, any Error>] = []
        var places: [OwnerID: Int] = [:]
        var inside = 0
        var collisions = 0
    }

    private let name: String
    private let timeout: Duration
    private let pause: (@Sendable (Int) async throws -> Void)?
    private let state = Mutex(State())

    /// Makes an empty line.
    ///
    /// - Parameters:
    ///   - name: The name of the lock.
    ///   - timeout: How long the waiters wait for it.
    ///   - pause: Runs while a waiter holds the lock; the number of the first waiter is 1.
    package init(_ name: String, timeout: Duration = waitTimeout, pause: (@Sendable (Int) async throws -> Void)? = nil)
    {
        self.name = name
        self.timeout = timeout
        self.pause = pause
    }

    /// A claim comes; waits until the server has queued it.
    package func join(_ client: LockService, _ number: Int, ttl: Duration) async throws {
        let queued = start(client, ttl: ttl) { _ in number }
        try await waitUntil("place \(number) in the queue") { queued.withLock { $0 != nil } }
    }

    /// Many come at once; waits until all are queued. Their numbers are their places.
    package func rush(_ clients: [LockService], each count: Int, ttl: Duration? = nil) async throws {
        let all = clients.flatMap { client in
            (0..<count).map { _ in start(client, ttl: ttl) { $0.ahead ?? -1 } }
        }
        try await waitUntil("all in the queue") { all.allSatisfy { $0.withLock { $0 != nil } } }
    }

    /// Numbers all waiters by their present places. On Redis a claim in a batch joins the queue later, ahead of others
    /// that have got their places meanwhile.
    ///
    /// - Parameters:
    ///   - client: Reads the status.
    ///   - otherWaiters: How many waiters in the queue do not belong to this line.
    /// - Throws: If no status has all waiters in time.
    package func numberByQueue(_ client: LockService, otherWaiters: Int = 0) async throws {
        let count = state.withLock { $0.tasks.count } + otherWaiters
        var owners: [OwnerID] = []
        // A long queue is read in pages, between which it can shift. A status also omits a waiter whose heartbeat is
        // overdue.
        try await waitUntil("a status with all waiters") {
            owners = try await client.status(of: name).waiters.compactMap(\.owner)
            return owners.count >= count && Set(owners).count == owners.count
        }
        state.withLock { $0.places = Dictionary(uniqueKeysWithValues: zip(owners, 0...)) }
    }

    private func start(_ client: LockService, ttl: Duration?, _ number: @escaping @Sendable (Contention) -> Int)
        -> Shared<Int?>
    {
        let queued = Shared<Int?>(nil)
        let task = Task { [self] in
            let lock = try client.lock(name, options: LockOptions(ttl: ttl))
            let lease = try await lock.acquire(timeout: timeout) { contention in
                let number = number(contention)
                queued.withLock { $0 = number }
            }
            let turn = entered(
                state.withLock { $0.places[lease.owner] } ?? queued.withLock { $0 } ?? -1,
                lease.fencingToken
            )
            try await pause?(turn)
            state.withLock { $0.inside -= 1 }
            await lease.release()
        }
        state.withLock { $0.tasks.append(task) }
        return queued
    }

    private func entered(_ number: Int, _ token: FencingToken) -> Int {
        state.withLock { state in
            state.inside += 1
            if state.inside > 1 { state.collisions += 1 }
            state.turns.append(Turn(number: number, token: token))
            return state.turns.count
        }
    }

    /// Cancels so many of the waiters, chosen at random.
    package func cancel(_ count: Int) async {
        let leaving = state.withLock { state in
            state.tasks.shuffle()
            defer { state.tasks.removeLast(count) }
            return Array(state.tasks.suffix(count))
        }
        for task in leaving { task.cancel() }
        for task in leaving { await task.result.expectCancelled() }
    }

    /// How many have had the lock.
    package var count: Int { state.withLock { $0.turns.count } }

    /// Waits until all have had the lock, and given it back.
    ///
    /// - Returns: Who it was, in the order of the tokens, which must be that of time.
    package func finish(sourceLocation: SourceLocation = #_sourceLocation) async throws -> [Turn] {
        for task in state.withLock({ $0.tasks }) { try await task.value }
        let (turns, collisions) = state.withLock { ($0.turns, $0.collisions) }
        #expect(collisions == 0, "two had the lock at the same time", sourceLocation: sourceLocation)
        let ordered = turns.sorted { $0.token < $1.token }
        #expect(turns.map(\.token) == ordered.map(\.token), "tokens in order", sourceLocation: sourceLocation)
        #expect(Set(turns.map(\.token)).count == turns.count, "tokens differ", sourceLocation: sourceLocation)
        return ordered
    }
}
