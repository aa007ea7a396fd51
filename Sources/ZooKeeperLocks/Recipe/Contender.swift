import DistributedLocks
import NetworkSupport

/// How one claim comes to hold a lock, as a value without I/O: an event goes in, the next step comes out.
///
/// ```
///   creating ──▶ (making the nodes above) ──▶ creating
///      │  └─ no answer ──▶ searching ── found ──▶ adopting ─┐
///      ▼                       └─ nothing there ──▶ creating │
///   placing ◀───────────────────────────────────────────────┘
///      │ a predecessor exists                    none exists
///      ▼                                            ▼
///   watching ──▶ waiting ── woken ──▶ listing ──▶ placing ──▶ holding
///      └─ no wait, or timed out   ──▶ leaving ──▶ left
/// ```
///
/// - *creating*: the nodes are made, and the contenders listed in the same flush: the server answers in order, so an
///   uncontended lock costs one round trip.
/// - *searching*: the answer to that was lost. The nodes may exist, or not. A transaction of no effect goes through the
///   leader, and what comes after it sees whatever the lost request has done; the owner's number is in the names.
/// - *adopting*: nodes were found; they belong to the claim if they were made in its session.
/// - *ordering*: the numbers do not say the order of the claims; the transactions that made the nodes do.
/// - *watching*: one request sets all watches: on the nearest predecessor that is in the way, on the one before that,
///   and on the claim's own node, which another client may delete. Readers, which can all be woken by one release,
///   watch the nearest writer.
/// - *reading*: no event has come for a while, or the client has connected anew. Servers from 3.8.4 and 3.9.2 on keep
///   back the events of nodes that the client may not read, which would let it wait for ever.
/// - *listing*: a predecessor is gone, which may mean that the lock is free or that a waiter has left. Mostly it is the
///   one before the nearest. Then the nearest is most probably the holder now, and the claim learns in time that
///   nothing else is in the way: it holds the lock as soon as that predecessor is gone, too.
/// - *verifying*: the only predecessor is gone. If another client has deleted all nodes of the lock together, the event
///   of the claim's own node follows, and the claim loses the lock as any holder does whose node is deleted. If its
///   work begins later anyway, it looks for its own node first, and queues anew if that is gone.
/// - *asking*: a claim that does not want to wait stays for a moment, since the first in the queue may be one that is
///   about to leave for the same reason. It looks again until that one has left, or shows that it holds the lock.
/// - *counting*: no predecessor is in the way, and the name has been used as a semaphore: its permits may be held.
/// - *confirming*: no predecessor exists; a transaction proves that the session lives.
///
/// Whatever was known is void once an answer comes from another session: its nodes are gone with the old one, or will
/// be before another claim is granted; the claim begins anew, at the end of the queue.
struct Contender: ClaimMachine {
    /// That the client could read a node on a connection. On another one it may have other rights.
    struct Look: Hashable, Sendable {
        let node: String
        let connection: Int
    }

    enum Phase: Sendable {
        case creating
        case makingAncestors
        case searching
        case adopting([String])
        case listing
        case ordering([String])
        case counting(ContenderPlace, LockNodes)
        case watching(ContenderPlace, blocker: String, [String])
        case waiting(ContenderPlace, blocker: String)
        case reading(ContenderPlace, Look)
        case verifying
        case asking(ContenderPlace, blocker: String)
        case confirming
        case leaving(ContenderPlace?, [String])
        case describing
    }

    let plan: ClaimPlan
    /// Whether the claim leaves if another one holds the lock.
    let isImpatient: Bool
    /// Whether such a claim stays until it knows that one does.
    var isStaying = false
    /// Whether the caller wants to know the holder when the claim is queued: that takes a further request.
    let describesHolder: Bool
    /// Whether a claim that is next in the queue looks for its own node before it relies on the end of its predecessor.
    let verifiesNode: Bool
    /// Whether ``order`` lists all contenders ahead. Only a claim that stays for a moment can afford that.
    var keepsPredecessors = false
    var phase = Phase.creating
    /// The nodes that certainly belong to the claim; `nil` if none do.
    var own: ClaimNodes?
    /// The paths of the nodes that are watched, and of which no event has been reported.
    var watched: Set<String> = []
    /// The last look at a node in the way.
    var lastLook: Look?
    /// Whether the last attempt to make nodes was turned down, so that there are none.
    var isTurnedDown = false
    var contention = Contention()
    var hasQueued = false
    var wasBlocked = false
    var directoryMode: CreateMode
    /// How often in a row a node of the claim vanished; after too many times the claim fails.
    var vanished = 0
    /// Whether the transactions that made the nodes had to say their order, since the numbers do not.
    var wasOrdered = false
    /// Whether the last list of nodes has shown a place for permits.
    var hasPermits = false

    /// Makes a claim that has not begun.
    init(_ plan: ClaimPlan, isImpatient: Bool, describesHolder: Bool, verifiesNode: Bool = false) {
        self.plan = plan
        self.isImpatient = isImpatient
        self.describesHolder = describesHolder
        self.verifiesNode = verifiesNode
        directoryMode = plan.directoryMode
    }

    mutating func begin() -> Step {
        (own, watched) = (nil, [])
        isTurnedDown = false
        phase = .creating
        return .send([plan.creation, listing])
    }

    mutating func woken(by event: WatchEvent?) -> Step {
        guard let event else {
            watched = []
            return list()
        }
        watched.remove(event.path)
        // A writer that becomes a reader writes into its node before it deletes it, which a belated event does not
        // show.
        guard case .waiting(let order, event.path) = phase, order.isNext, isOrderCertain, event.kind == .deleted,
            !event.isBelated
        else { return list() }
        guard verifiesNode, let own else { return hold() }
        phase = .verifying
        return .send([.exists(path: own.paths[0])])
    }

    /// Looks at the contenders again.
    mutating func list() -> Step {
        phase = .listing
        return .send([listing])
    }

    /// Reads the node in the way, unless that was possible before on this connection.
    mutating func unsure(on connection: Int) -> Step {
        guard case .waiting(let order, let blocker) = phase else { return .wait }
        if isImpatient { return ask(order, blocker) }
        let look = Look(node: blocker, connection: connection)
        guard look != lastLook else { return .wait }
        phase = .reading(order, look)
        return .send([.getData(path: blocker)])
    }

    mutating func outOfTime() -> Step { leave() }

    mutating func rootMade() -> Step { makeAncestors() }

    mutating func confirm() -> Step {
        guard let own else { return begin() }
        phase = .confirming
        return .send([.multi(own.paths.map { .check(path: $0) })])
    }

    mutating func next(after outcomes: [Outcome]) throws(Detour) -> Step {
        switch phase {
        case .creating: try created(outcomes)
        case .makingAncestors: try ancestorsMade(outcomes)
        case .searching: try searched(outcomes)
        case .adopting(let nodes): try adopted(nodes, outcomes)
        case .listing: try listed(outcomes[0])
        case .ordering(let nodes): try ordered(nodes, outcomes)
        case .counting(let order, let nodes): try counted(order, nodes, outcomes)
        case .watching(let order, let blocker, let nodes): try watching(order, blocker, nodes, outcomes)
        case .reading(let order, let look): try read(order, look, outcomes[0])
        case .verifying: try verified(outcomes[0])
        case .asking(let order, let blocker): try asked(order, blocker, outcomes)
        case .confirming: try confirmed(outcomes[0])
        case .leaving(let order, let holders): try leaving(order, holders, outcomes)
        case .describing: described(outcomes)
        case .waiting: .wait
        }
    }

    var nodes: [String]? { own?.paths }

    func sessionBytes(below chroot: String) -> Int { plan.sessionBytes(below: chroot) }

    /// The contenders ahead while the claim waits.
    var order: ContenderPlace? { if case .waiting(let order, _) = phase { order } else { nil } }

    var isConfirmed: Bool { if case .confirming = phase { true } else { false } }

    var listing: Operation { .getChildren(path: plan.directory) }

    mutating func search() -> Step {
        (own, watched) = (nil, [])
        phase = .searching
        return .send([.multi([.check(path: plan.directory)]), listing])
    }

    /// Counts that something has vanished, and says whether the claim may begin anew.
    mutating func mayRetry() -> Bool {
        vanished += 1
        return vanished < Self.maximumRetries
    }

    /// Something that was there a moment ago is gone; begins anew.
    mutating func again() -> Step {
        guard mayRetry() else { return .failed(.unexpected("what belongs to the lock vanishes repeatedly")) }
        // With two nodes per claim one may still exist, and would stay ahead of the new ones: look for it first.
        return own.map { $0.paths.count > 1 } ?? false ? search() : begin()
    }

    mutating func makeAncestors() -> Step {
        guard mayRetry() else { return .failed(.unexpected("the node of the lock vanishes repeatedly")) }
        phase = .makingAncestors
        return .send(plan.makingAncestors(directoryMode) + [plan.creation, listing])
    }

    func hold() -> Step { own.map { .holding($0) } ?? .failed(.unexpected("nothing is held")) }

    /// What a server says in the session of the claim; `nil` if there is no such node.
    ///
    /// - Parameter outcome: The outcome of a request after which the contenders may be listed again.
    /// - Returns: The reply.
    /// - Throws: Another step: in another session the claim begins anew.
    mutating func reply(_ outcome: Outcome) throws(Detour) -> Reply? {
        let answer = try answer(outcome) { $0.list() }
        guard answer.sessionID == own?.sessionID else { throw Detour(begin()) }
        return try answer.reply()
    }
}
