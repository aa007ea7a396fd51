import DistributedLocks
import Synchronization

@testable import ZooKeeperLocks

extension ZooKeeperStore {
    /// The number of claims that the store remembers, in all states.
    var claimCount: Int { claims.state.withLock { $0.table.all.count } }

    /// The bytes that its claims have reserved in the session.
    var reservedBytes: Int { claims.state.withLock { $0.budget.used } }
}
