import DistributedLocks

// Reads the holders and waiters of locks and semaphores from their nodes. These functions only read.
//
// A claim is one request for a lock. Those for a lock are contenders: sequential nodes in its queue. Those for a
// semaphore have a node for their permit, and take a mutex while they acquire it. A node's `czxid` orders it by its
// creation, and its `ephemeralOwner` is its session.

extension ZooKeeperStore {
    /// Where the nodes of a name are, and what is below its ``LockNodes/queue``.
    typealias ListedLock = (place: LockNodes, nodes: [String])

    /// The holders and waiters of a name.
    func queue(_ place: LockNodes, _ nodes: [String]) async throws -> LockQueue {
        try await queues(of: [(place, nodes)])[0]
    }

    /// The holders and waiters of each name. Each step reads the nodes of all names together.
    func queues(of locks: [ListedLock]) async throws -> [LockQueue] {
        let contenders = try await contenders(of: locks)
        let permits = try await permits(of: locks)
        let mutexes = zip(locks, permits).map { lock, permits in permits.count > 1 ? lock.place.mutex : nil }
        let guardians = try await holders(ofMutexes: mutexes)
        return locks.indices.map { index in
            var held = permits[index]
            var next: LockQueue.Claim?
            if let latest = held.last, let guardian = guardians[index], Self.isWaiting(latest, guardian: guardian) {
                next = held.removeLast()
            }
            return LockQueue(contenders: contenders[index], permits: held.sorted { $0.token < $1.token }, next: next)
        }
    }

    /// The claims in each queue, in their order.
    private func contenders(of locks: [ListedLock]) async throws -> [[LockQueue.Claim]] {
        // An order is `nil` if the sequence numbers do not tell it. The claims are then sorted by their creation.
        let orders = locks.map { ContenderOrder.order(of: $0.nodes) }
        let paths = zip(locks, orders).map { lock, order in
            let nodes = order ?? lock.nodes.filter { ContenderNode($0) != nil }
            return nodes.map { "\(lock.place.queue)/\($0)" }
        }
        let described = try await describe(paths)
        return zip(described, orders).map { claims, order in order == nil ? claims.sorted(by: Self.isOlder) : claims }
    }

    /// The permits of each name, the oldest first.
    private func permits(of locks: [ListedLock]) async throws -> [[LockQueue.Claim]] {
        let directories = locks.map { place, nodes in place.mayHavePermits(nodes) ? place.permits : nil }
        let listings = try await children(ofEach: directories)
        let paths = zip(locks, listings).map { lock, nodes in lock.place.permits(among: nodes) }
        return try await describe(paths).map { $0.sorted(by: Self.isOlder) }
    }

    private func holders(ofMutexes mutexes: [String?]) async throws -> [LockQueue.Claim?] {
        let listings = try await children(ofEach: mutexes)
        let paths = zip(mutexes, listings).map { mutex, nodes -> [String] in
            guard let mutex, let first = ContenderOrder.order(of: nodes)?.first else { return [] }
            return ["\(mutex)/\(first)"]
        }
        return try await describe(paths).map(\.first)
    }

    /// Whether the claim with the latest permit still waits for it. A client of Curator creates the node of its permit
    /// first, and keeps the semaphore's mutex until enough others have released their permits. `guardian` holds that
    /// mutex.
    private static func isWaiting(_ latest: LockQueue.Claim, guardian: LockQueue.Claim) -> Bool {
        guardian.stat.ephemeralOwner == latest.stat.ephemeralOwner && guardian.stat.czxid < latest.stat.czxid
    }

    private static func isOlder(_ first: LockQueue.Claim, _ second: LockQueue.Claim) -> Bool {
        (first.stat.czxid, first.node) < (second.stat.czxid, second.node)
    }
}
