import DistributedLocks
import TestSupport
import Testing

/// Helpers for tests in which clients of other libraries (Curator, kazoo) contend for a ZooKeeper lock. A scene has a
/// real server, one lock name, a client behind a recording proxy, and a second client (`other`).
extension ZooKeeperScene {
    /// Waits for the lock, and releases it at once.
    ///
    /// - Parameters:
    ///   - service: The service of the waiter.
    ///   - isQueued: Becomes `true` when the waiter is queued, and has set its watch.
    /// - Returns: The time of the grant, by the clock ``PeerProcess/now``, and its fencing token.
    /// - Throws: What the lock throws.
    func turn(of service: LockService, _ isQueued: Shared<Bool> = Shared(false)) async throws -> (time: Int, token: Int)
    {
        let lease = try await service.lock(Self.name).acquire(timeout: waitTimeout) { _ in
            isQueued.withLock { $0 = true }
        }
        let turn = (time: PeerProcess.now, token: lease.number)
        await lease.release()
        return turn
    }

    /// Waits until the lock is held, and so many wait for it.
    func waitUntilQueued(_ waiters: Int) async throws {
        try await waitUntil("\(waiters) waiters") {
            let status = try await other.status(of: Self.name)
            return status.holders.count == 1 && status.waiters.count == waiters
        }
    }

    /// What the client behind the proxy has asked the server about the lock, since the proxy last forgot its requests:
    /// all but pings, and the transactions that prove that the session lives.
    var questions: [ZooKeeperOperation] {
        proxy.requests.map(\.operation).filter { $0 != .ping && $0 != .multi }
    }

    /// The sessions that watch a node of a lease. The lease's token is the ID of the transaction that created the node.
    func watchers(of lease: Lease) async throws -> Set<Int64> {
        var found: Set<Int64> = []
        for node in try await contenders() where node.czxid == Int64(lease.number) {
            found.formUnion(try await server.watchers(of: node.path))
        }
        return found
    }

    /// Waits until no node of the lock remains, and returns whether its status is idle.
    func isClean() async throws -> Bool {
        try await waitUntilRemaining(0)
        return try await other.status(of: Self.name).isIdle
    }
}
