import DistributedLocks
import Synchronization

@testable import NetworkSupport

extension QueueClient {
    /// The claims in the table, except failed releases: a timer removes those after some seconds.
    var allClaims: [LockClaim] {
        let records = state.withLock { $0.records.inOrder }
        return records.filter { record in record.state.withLock { $0.expiry == nil } }.map(\.claim)
    }
}
