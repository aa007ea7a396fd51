/// The holders and waiters of one name.
public struct LockStatus: Hashable, Sendable {
    /// One holder or waiter.
    public struct Participant: Hashable, Sendable {
        /// The client.
        public var holder: Holder
        /// The mode in which the client holds or requests the name.
        public var mode: LockMode
        /// The owner, if the store knows it; `nil` for the locks of other programs.
        public var owner: OwnerID?
        /// The fencing token; `nil` for waiters and for locks that have none.
        public var token: FencingToken?
        /// How long the lease lasts if it is not renewed; `nil` if it does not expire.
        public var remaining: Duration?
        /// The resource that a holder of a ``ResourcePool`` has.
        public var resource: String?
        /// How many resources a waiter of a pool needs; `nil` for all other participants.
        public var wantedCount: Int?
        /// The resources that a waiter of a pool can use; `nil` if its list is unknown.
        public var wantedResources: [String]?
        /// `false` for a request that does not wait, and is in the queue only until it has seen the holder.
        package var mayWait = true

        /// Describes a participant.
        public init(
            holder: Holder,
            mode: LockMode,
            owner: OwnerID? = nil,
            token: FencingToken? = nil,
            remaining: Duration? = nil
        ) {
            self.holder = holder
            self.mode = mode
            self.owner = owner
            self.token = token
            self.remaining = remaining
        }
    }

    /// The name.
    public var name: LockName
    /// The current holders; empty when the name is free.
    public var holders: [Participant]
    /// The waiters in their order; empty if the store has no queue.
    public var waiters: [Participant]
    /// The server that has answered, where the URL of the store does not say it: a node of a cluster, or the primary
    /// that sentinels name.
    public var server: String?

    /// Describes a name.
    public init(name: LockName, holders: [Participant] = [], waiters: [Participant] = []) {
        self.name = name
        self.holders = holders
        self.waiters = waiters
    }

    /// Whether the name has neither holders nor waiters.
    public var isIdle: Bool { holders.isEmpty && waiters.isEmpty }

    /// Whether a holder has this machine's host name: for a probe that asks whether the leader runs here.
    public var isHeldHere: Bool {
        guard let host = Holder.currentProcess.host else { return false }
        return holders.contains { $0.holder.host == host }
    }
}
