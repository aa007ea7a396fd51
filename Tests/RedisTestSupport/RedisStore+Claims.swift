import DistributedLocks
import Synchronization
import Testing

@testable import RedisLocks

extension RedisStore {
    /// The claims that the store remembers, in all states.
    var allClaims: [RedisClaims.Table.Entry] { claims.state.withLock { Array($0.table.all) } }

    var waiters: [RedisClaims.Table.Entry] { allClaims.filter { $0.wait != nil } }

    /// The client of the only server.
    var client: RedisClient { get throws { try #require(calls.router.target(for: 0)).client } }
}
