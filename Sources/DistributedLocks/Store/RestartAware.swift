/// The facet of a store whose server can return from a crash or a failover with older data, or with none.
///
/// A lock survives that by a pause: the server grants nothing until its former holders have stopped. What has to last
/// longer is written *durably*: the write returns only when the replicas and the disk have it.
package protocol RestartAware: LockStore {
    /// The pause of the server of a name; `nil` if it grants locks. The caller waits for it, so it is logged.
    func pause(of name: LockName) async throws -> GrantPause?

    /// Whether the store got a new connection within this time, while it had claims.
    func hasReconnected(within time: Duration) -> Bool

    /// Throws if the server of a name could not keep such a write. For work that begins before the write.
    func checkDurability(of write: DurableWrite, beside name: LockName) async throws

    /// As ``LockStore/writeNote(_:under:keptFor:)``, but durably.
    func writeDurableNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool

    /// Tries to get a removal onto the disk, so that a crash does not bring a durable write back.
    func saveRemoval(of write: DurableWrite, beside name: LockName) async
}

/// Something that must be remembered through a crash or a failover.
package enum DurableWrite: Hashable, Sendable {
    /// The mark of a job, or a sequence number.
    case note
    case detachedLease(ttl: Duration)
    case deferredRelease(delay: Duration)
}

extension LockStore {
    var restartAware: (any RestartAware)? { self as? any RestartAware }

    /// Writes a note durably. Other stores than ``RestartAware`` ones keep every note.
    package func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration, isDurable: Bool)
        async throws -> Bool
    {
        guard isDurable, let restartAware else { return try await writeNote(bytes, under: claim, keptFor: time) }
        return try await restartAware.writeDurableNote(bytes, under: claim, keptFor: time)
    }
}
