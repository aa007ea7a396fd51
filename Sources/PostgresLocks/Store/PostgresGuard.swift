public import DistributedLocks

/// The arguments of `SELECT dlock.guard($1, $2)`, which ties a transaction of yours to a lease. Use them with any
/// driver.
///
/// Run that query as the first statement of a transaction in the database of the locks. It raises SQLSTATE `DL001`
/// unless the lease is held. If it succeeds, the lock goes to no other holder until the transaction has ended.
public struct PostgresGuard: Hashable, Sendable {
    /// The name of the lock, to be bound as `bytea`.
    public let name: [UInt8]
    /// The fencing token without `LockConfiguration.tokenOffset`, to be bound as `bigint`.
    public let token: Int64
}

extension Lease {
    /// The arguments of `dlock.guard` for a lease of a ``PostgresStore``. Read them again after an upgrade from reader
    /// to writer, which changes the token.
    public var postgresGuard: PostgresGuard {
        PostgresGuard(name: name.bytes, token: Int64(clamping: storeToken.rawValue))
    }
}
