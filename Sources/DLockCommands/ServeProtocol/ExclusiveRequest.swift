import DistributedLocks

/// The fields that `once` and `lead` share: one exclusive lock.
struct ExclusiveRequest: Sendable {
    let name: LockName
    let ttl: Duration?
    let label: String?
    let clock: Double

    init(_ fields: inout RequestFields) throws(LockError) {
        name = try fields.singleName()
        ttl = try fields.positiveDuration("ttl_seconds")
        label = try fields.string("label")
        clock = try fields.clock()
    }
}
