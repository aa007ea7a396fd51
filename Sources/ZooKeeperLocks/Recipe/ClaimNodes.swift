import DistributedLocks

/// The nodes of one claim, a holder or a waiter.
struct ClaimNodes: Hashable, Sendable {
    /// The session that they go with. In another session they mean nothing, even if they are still listed.
    let sessionID: Int64
    /// The transaction that made them: it orders all that have ever held the lock.
    let czxid: Int64
    /// Their paths: one, or two of which the first counts.
    let paths: [String]
    /// How often this store has written into them: once where a reader has become the writer. Any other write is an
    /// operator's, who takes the lock away.
    var version: Int32 = 0

    /// The fencing token.
    var token: FencingToken { FencingToken(rawValue: UInt64(bitPattern: czxid)) }

    /// The node of the lock, which they are below.
    var directory: String {
        paths[0].utf8.lastIndex(of: UInt8(ascii: "/")).map { String(paths[0][..<$0]) } ?? ""
    }
}
