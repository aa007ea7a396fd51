import DistributedLocks
import Synchronization

/// The claims of a ZooKeeper store. A claim is one request for a lock, from its acquire to its release, and its owner
/// is its ID. It is waiting, held, or pending (neither).
///
/// A claim has an entry for as long as the ensemble may have nodes of it, so that a release knows what to delete.
final class ZooKeeperClaims: Sendable {
    /// Which nodes the release of a claim has to delete.
    enum Nodes: Hashable, Sendable {
        /// Nodes may have been created. A release has to search for the owner's ID in the node names.
        case uncertain
        /// These nodes were made.
        case known([String])
    }

    /// Gets what ends or disturbs a wait.
    typealias Wait = AsyncStream<WaitEnd>.Continuation

    struct State {
        var table = ClaimTable<Nodes, Wait, Holding>()
        /// Limits the total length of the paths of the session's nodes.
        var budget: SessionBudget
        /// The holders by the paths of their nodes.
        var owners: [String: OwnerID] = [:]
        /// Where the next sample of the holders' nodes starts.
        var nextSample = 0
        /// How often a client with credentials has connected. Its rights can differ on each connection.
        var connections = 0
        /// How often any client has.
        var attachments = 0
    }

    let state: Mutex<State>
    let label: String

    private var closedError: LockError { .closed(store: label) }

    /// Makes an empty set for the store with this label.
    init(label: String, limits: ZooKeeperLimits) {
        self.label = label
        state = Mutex(State(budget: SessionBudget(limit: limits.sessionBytes)))
    }

    /// Whether no further claim can wait or be held.
    var isClosed: Bool { state.withLock { $0.table.isClosed } }

    /// About how many claims are being acquired or released.
    var unsettledCount: Int { state.withLock { $0.table.all.count - $0.owners.count } }

    /// Throws `LockError.closed` if the store is closed.
    func checkOpen() throws(LockError) {
        if isClosed { throw closedError }
    }

    /// `nil` if nothing of the claim was ever sent, or everything is gone.
    func nodes(of owner: OwnerID) -> Nodes? { state.withLock { $0.table[owner]?.place } }

    /// The ensemble has these nodes of a claim, or may have them.
    func note(_ nodes: Nodes, of claim: LockClaim) {
        state.withLock { state in
            if state.table[claim.owner] == nil { state.table.enter(claim, at: nodes, .pending) }
            state.table[claim.owner]?.place = nodes
        }
    }

    /// The ensemble has no node of a claim. A wait ends with a cancellation.
    func remove(_ owner: OwnerID) {
        let wait = state.withLock { state in
            _ = state.endHold(of: owner)
            state.budget.nodesGone(of: owner)
            return state.table.remove(owner)?.wait
        }
        wait?.yield(.failed(CancellationError()))
    }

    /// Ends all waits, also those that begin later, and reports the loss to all holders.
    func close() {
        let ended = state.withLock { state in
            state.owners = [:]
            state.budget.sessionEnded()
            return state.table.close()
        }
        ended.announce(.closed) { $0.yield(.failed(closedError)) }
    }
}

// MARK: - Waiters

extension ZooKeeperClaims {
    /// The number of the last connection.
    var connection: Int { state.withLock { $0.connections } }

    /// The same for a client without credentials too.
    var attachments: Int { state.withLock { $0.attachments } }

    func countAttachment() { state.withLock { $0.attachments += 1 } }

    /// Registers the wait of a claim, until ``endWait(of:)``.
    ///
    /// `connection` is the number of the connection on which the claim has read the queue. If the client has
    /// reconnected since, the wait gets `.unsure` at once, as from a reconnect during the wait.
    func beginWait(of claim: LockClaim, _ wait: Wait, knowing connection: Int?) {
        let end = state.withLock { state -> WaitEnd? in
            guard !state.table.isClosed else { return .failed(closedError) }
            let entry = state.table[claim.owner]
            if entry?.hold == nil { state.table.enter(claim, at: entry?.place ?? .uncertain, .waiting(wait)) }
            return connection == nil || connection == state.connections ? nil : .unsure
        }
        if let end { wait.yield(end) }
    }

    /// The wait of a claim has ended.
    func endWait(of owner: OwnerID) {
        state.withLock { if $0.table[owner]?.wait != nil { $0.table[owner]?.state = .pending } }
    }

    /// Access is denied: all current waits end.
    func failWaiters(_ error: LockError) {
        for entry in state.withLock({ $0.table.inOrder }) { entry.wait?.yield(.failed(error)) }
    }

    /// The client has connected anew, and may have other rights. So all waiters get `.unsure`.
    func connected() {
        let entries = state.withLock { state in
            state.connections += 1
            return state.table.inOrder
        }
        for entry in entries { entry.wait?.yield(.unsure) }
    }
}
