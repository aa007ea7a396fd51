import DistributedLocks

/// How many bytes the paths of a session's nodes may have on the servers, as a value without I/O.
///
/// At the end of a session, servers write all its paths into one transaction. They cannot read that back if it is too
/// large, and then fail to start or to follow (https://issues.apache.org/jira/browse/ZOOKEEPER-4306).
///
/// A claim reserves the most that it can own before it sends anything. So only a new claim or an upgrade is refused,
/// never a waiter that queues again, or a downgrade. The reservation lasts while the claim is being acquired, and then
/// until its nodes are certainly gone.
struct SessionBudget: Sendable {
    private struct Reservation {
        var bytes = 0
        /// How many acquires of the claim are in progress. Each can create nodes, also in the next session.
        var acquires = 0
        /// Whether the claim may have the nodes of a reader and those of the writer.
        var isUpgrading = false

        var total: Int { isUpgrading ? 2 * bytes : bytes }
    }

    /// The most bytes that can be reserved.
    let limit: Int
    /// The bytes that are reserved.
    private(set) var used = 0
    private var reservations: [OwnerID: Reservation] = [:]
    private var hasSession = false

    /// Makes a budget without claims.
    init(limit: Int) {
        self.limit = limit
    }

    /// Reserves bytes for a claim. A repeated request shares the reservation of the first.
    ///
    /// - Returns: `false` if there is no room. Otherwise ``endAcquire(of:mayHaveNodes:)`` must follow.
    mutating func beginAcquire(of owner: OwnerID, bytes: Int) -> Bool {
        var reservation = reservations[owner] ?? Reservation()
        reservation.bytes = max(reservation.bytes, bytes)
        reservation.acquires += 1
        return reserve(reservation, for: owner)
    }

    /// An acquire has ended, with any outcome.
    mutating func endAcquire(of owner: OwnerID, mayHaveNodes: Bool) {
        reservations[owner]?.acquires -= 1
        // Between two sessions no claim has nodes, and its withdrawal may never reach a server.
        if !mayHaveNodes || !hasSession { nodesGone(of: owner) }
    }

    /// Reserves bytes for the writer's nodes, beside those of a reader.
    ///
    /// - Returns: `false` if there is no room.
    mutating func beginUpgrade(of owner: OwnerID) -> Bool {
        // The reader's nodes are gone, so the servers will create no others.
        guard var reservation = reservations[owner] else { return true }
        reservation.isUpgrading = true
        return reserve(reservation, for: owner)
    }

    /// A claim is known to have the nodes of only one mode.
    mutating func modeSettled(of owner: OwnerID) {
        guard var reservation = reservations[owner] else { return }
        reservation.isUpgrading = false
        replace(owner, with: reservation)
    }

    /// The servers have no node of a claim.
    mutating func nodesGone(of owner: OwnerID) {
        if reservations[owner]?.acquires == 0 { replace(owner, with: nil) }
    }

    /// The client is attached to a session.
    mutating func attached() {
        hasSession = true
    }

    /// The session has ended, and all its nodes with it.
    mutating func sessionEnded() {
        hasSession = false
        for owner in Array(reservations.keys) { nodesGone(of: owner) }
    }

    private mutating func reserve(_ reservation: Reservation, for owner: OwnerID) -> Bool {
        let growth = reservation.total - (reservations[owner]?.total ?? 0)
        guard used + growth <= limit else { return false }
        replace(owner, with: reservation)
        return true
    }

    private mutating func replace(_ owner: OwnerID, with reservation: Reservation?) {
        used -= reservations[owner]?.total ?? 0
        used += reservation?.total ?? 0
        reservations[owner] = reservation
    }
}
