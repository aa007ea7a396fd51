import DistributedLocks
import Synchronization
import Testing

@testable import NetworkSupport
@testable import RedisLocks

extension RedisStore {
    /// The claims that the store remembers, in all states.
    var allClaims: [LockClaim] { waiters + claims.state.withLock { $0.table.all.map(\.claim) } }

    var waiters: [LockClaim] { claims.waiters.state.withLock { $0.table.all.map(\.claim) } }

    /// For how many locks the store has a queue of waiters.
    var queueCount: Int { claims.waiters.state.withLock { $0.queues.count } }

    /// The client of the only server.
    var client: RedisClient { get throws { try #require(calls.router.target(for: 0)).client } }
}
