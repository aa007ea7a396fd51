/// The waiters and the held resources of a pool at one moment, parsed once for all requests that share the reading.
struct PoolView: Sendable {
    struct Waiter: Sendable {
        let owner: OwnerID?
        let ticket: PoolTicket
        /// By the clock of its own machine.
        let since: UnixTime?
    }

    /// The waiters that do not have their resources yet, in their order.
    let waiters: [Waiter]
    /// The resources that have a holder.
    let taken: Set<ResourceName>
    /// Whether a drain holds the pool or waits for it; or the queue has no holder, as in a pause, so that earlier
    /// waiters may be missing.
    let isHalted: Bool

    /// `entries` must be read after `queue`. A waiter adds its entries before it leaves the queue, so it is then seen in
    /// at least one of the two.
    init(queue: LockStatus, entries: LockStatus) {
        // Most waiters have the same label. Sharing their lists also makes them quick to compare.
        var tickets: [String?: PoolTicket] = [:]
        waiters = entries.unserved(of: queue.participants).map { waiter in
            let ticket = tickets[waiter.holder.label] ?? waiter.poolTicket
            tickets[waiter.holder.label] = ticket
            return Waiter(owner: waiter.owner, ticket: ticket, since: waiter.holder.waitingSince)
        }
        taken = Set(PoolEntry.latest(in: entries).keys)
        isHalted = queue.holders.isEmpty || !entries.waiters.isEmpty || entries.holders.contains { $0.mode != .shared }
    }
}
