import DistributedLocks
import Synchronization
import TestSupport
import Testing

@testable import NetworkSupport
@testable import NetworkTestSupport
@testable import RedisLocks

extension RedisStore {
    /// The claims that the store remembers.
    var allClaims: [LockClaim] { queue.allClaims }

    var waiters: [LockClaim] {
        queue.state.withLock { $0.queues.values.flatMap(\.waiters.inOrder).map(\.claim) }
    }

    /// For how many locks the store has a queue of waiters.
    var queueCount: Int { queue.state.withLock { $0.queues.count } }

    /// The client of the only server.
    var client: RedisClient { get throws { try #require(calls.router.target(for: 0)).client } }
}
