import DistributedLocks

/// The limits on memory, request size and session size of a ZooKeeper store.
public struct ZooKeeperLimits: Hashable, Sendable {
    /// How many bytes a server may send in one frame; a larger one ends the connection. It limits how many contenders
    /// one lock can have: each takes some 60 bytes in a list.
    public var frameLength: Int
    /// How many requests may wait for their answers at a time. A further request fails at once.
    public var outstandingRequests: Int
    /// How many bytes one request may have. Servers end the connection for more than their `jute.maxbuffer`, which is
    /// 1,048,575 by default.
    public var requestLength: Int
    /// How many bytes the paths of all nodes of the session may have. Beyond that, an acquire or an upgrade fails at
    /// once with `LockError.storeFailed`. Held locks and waiters count alike: each takes about 65 bytes plus its path.
    ///
    /// Keep it below the servers' `jute.maxbuffer`. They write these paths into one transaction when the session ends,
    /// and one that they cannot read takes the ensemble down.
    public var sessionBytes = 1_000_000

    /// The valid range of ``sessionBytes``. The least has room to upgrade one lock with the longest path.
    static let sessionByteRange = 20_000...1_000_000_000

    /// Sets the limits.
    public init(frameLength: Int = 64 << 20, outstandingRequests: Int = 65_536, requestLength: Int = 1_048_575) {
        self.frameLength = frameLength
        self.outstandingRequests = outstandingRequests
        self.requestLength = requestLength
    }

    /// Checks that the limits leave room for the requests of a lock.
    ///
    /// - Throws: `LockError.invalid`.
    func validate() throws(LockError) {
        guard outstandingRequests >= 1 else { throw .invalid("at least one request must be allowed at a time") }
        guard (1_024...1 << 30).contains(frameLength) else {
            throw .invalid("the limit for what a ZooKeeper server sends at a time is between 1 KiB and 1 GiB")
        }
        guard (4_096...1 << 30).contains(requestLength) else {
            throw .invalid("the limit for a request to ZooKeeper is between 4 KiB and 1 GiB")
        }
    }
}
