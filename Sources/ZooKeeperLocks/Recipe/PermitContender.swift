import DistributedLocks
import NetworkSupport

/// How one claim comes to hold a permit of a semaphore, as a value without I/O.
///
/// ```
///   queueing ──▶ guarding ──▶ looking ──▶ taking ──▶ holding
///                                │ ▲ a permit is free
///                       all held ▼ │
///                              waiting
/// ```
///
/// - *queueing*: the claim stands in the queue of the name, as one that wants to be the only holder. So permits are
///   granted in the order of their claims, and exclude holders in other modes.
/// - *guarding*: the first in that queue takes the mutex that Curator's `InterProcessSemaphoreV2` has, for which only
///   its clients can compete. The mutex of kazoo's `Semaphore` is the queue itself.
/// - *looking*: the permits that are held are counted, and the number of permits is compared with that of the others.
///   The first look goes out with the request for the mutex, and counts if the claim gets that at once.
/// - *waiting*: all permits are held. Only the first in the queue watches them: a release wakes one waiter.
/// - *taking*: one transaction adds the node of the permit, and deletes the claim's nodes in the queue and of the
///   mutex: the next in the queue goes on. If the claim's session had ended, that transaction would fail.
///
/// The token is the transaction that has made the claim's node in the queue: it orders the holders in all modes.
struct PermitContender: ClaimMachine {
    /// What a claim waits for.
    enum Awaited: Sendable {
        /// For its turn in the queue of the name.
        case turn
        /// For the mutex.
        case mutex
        /// For a permit.
        case permit
    }

    enum Phase: Sendable {
        case queueing
        /// The claim has to wait; who holds the permits?
        case assessing(Awaited)
        /// The same, and the nodes of the holders are read.
        case describing(Awaited)
        case guarding(isLooking: Bool)
        case looking(isWatching: Bool)
        case waiting(Awaited)
        case makingLeases
        case taking
        case counting
        case searching
        case adopting(String)
        case clearing
        case confirming
        /// The nodes are being deleted, because of this failure if there is one.
        case leaving(ClaimFailure?)
        case left
    }

    let plan: PermitPlan
    /// Whether the claim leaves at once if all permits are held.
    let isImpatient: Bool
    var phase = Phase.queueing
    var turn: Contender
    /// The claim of the mutex; `nil` if the place in the queue is one of the mutex.
    var mutex: Contender?
    /// Whether nodes of the mutex may have been made.
    var hasGuarded = false
    /// The node of the permit.
    var lease: ClaimNodes?
    var contention = Contention()
    var hasQueued = false
    /// Whether the claim has ever found all permits held.
    var wasFull = false
    /// The last connection on which the claim has looked at the permits after a while.
    private var lastConnection: Int?
    /// What has to be written into the node of the name.
    var writesLimit = false
    var isTurnedDown = false
    /// How often the claim has begun anew.
    private var attempts = 0

    /// Makes a claim that has not begun.
    init(_ plan: PermitPlan, isImpatient: Bool) {
        self.plan = plan
        self.isImpatient = isImpatient
        turn = Contender(plan.place, isImpatient: false, describesHolder: true)
        turn.keepsPredecessors = isImpatient
        mutex = Self.contender(ofMutex: plan)
    }

    static func contender(ofMutex plan: PermitPlan) -> Contender? {
        plan.mutex.map { Contender($0, isImpatient: false, describesHolder: false) }
    }

    var nodes: [String]? {
        if let lease { return lease.paths }
        switch phase {
        // The node of a permit may have been made.
        case .taking, .searching, .adopting: return nil
        default: break
        }
        guard let place = turn.nodes, hasGuarded, let mutex else { return turn.nodes }
        return mutex.nodes.map { place + $0 }
    }

    var wasBlocked: Bool { hasQueued || wasFull || turn.wasBlocked || mutex?.wasBlocked == true }

    var isConfirmed: Bool { if case .confirming = phase { true } else { false } }

    /// The node of the permit replaces those in the queue and of the mutex atomically, and has a shorter path.
    func sessionBytes(below chroot: String) -> Int {
        turn.sessionBytes(below: chroot) + (mutex?.sessionBytes(below: chroot) ?? 0)
    }

    // MARK: Events

    mutating func begin() -> Step {
        isTurnedDown = false
        return queue(turn.begin())
    }

    mutating func rootMade() -> Step {
        if case .guarding = phase { guarded { $0.rootMade() } } else { queue(turn.rootMade()) }
    }

    mutating func woken(by event: WatchEvent?) -> Step {
        switch phase {
        case .waiting(.turn): queue(turn.woken(by: event))
        case .waiting(.mutex): guarded { $0.woken(by: event) }
        default: look(isWatching: false)
        }
    }

    mutating func unsure(on connection: Int) -> Step {
        switch phase {
        case .waiting(.turn):
            let step = turn.unsure(on: connection)
            if case .wait = step { return step }
            return queue(step)
        case .waiting(.mutex):
            let step = mutex?.unsure(on: connection) ?? .wait
            if case .wait = step { return step }
            return guarded { _ in step }
        case .waiting(.permit) where lastConnection != connection:
            lastConnection = connection
            return look(isWatching: true)
        default: return .wait
        }
    }

    mutating func outOfTime() -> Step { leave() }

    mutating func confirm() -> Step {
        guard let lease else { return search() }
        phase = .confirming
        return .send([.multi(lease.paths.map { .check(path: $0) })])
    }

    mutating func next(after outcomes: [Outcome]) throws(Detour) -> Step {
        switch phase {
        case .queueing: queue(turn.answered(outcomes))
        case .guarding(isLooking: false): guarded { $0.answered(outcomes) }
        case .guarding(isLooking: true): try guardedAndLooked(outcomes)
        case .assessing(let awaited): assessed(awaited, outcomes)
        case .describing(let awaited): described(awaited, outcomes)
        case .looking(let isWatching): try looked(isWatching: isWatching, outcomes)
        case .makingLeases: try leasesMade(outcomes[0])
        case .taking: try taken(outcomes)
        case .counting: try counted(outcomes[0])
        case .searching: try searched(outcomes)
        case .adopting(let path): try adopted(path, outcomes)
        case .clearing: try cleared(outcomes)
        case .confirming: try confirmed(outcomes[0])
        case .leaving(let failure): try left(failure, outcomes)
        case .left: ended(outcomes)
        case .waiting: .wait
        }
    }

    // MARK: The queue and the mutex

    /// Goes on after a step of the claim's place in the queue.
    mutating func queue(_ step: Step) -> Step {
        phase = .queueing
        isTurnedDown = turn.isTurnedDown
        switch step {
        case .holding: return guardAndLook()
        case .queued, .wait: return rest(.turn)
        default: return step
        }
    }

    /// Claims the mutex, and looks at the permits in the same flush.
    private mutating func guardAndLook() -> Step {
        let step = guarded { $0.begin() }
        guard case .guarding = phase, case .send(let requests) = step else { return step }
        phase = .guarding(isLooking: true)
        return .send(requests + looks(isWatching: false))
    }

    private mutating func guardedAndLooked(_ outcomes: [Outcome]) throws(Detour) -> Step {
        let looks = looks(isWatching: false).count
        let step = guarded { $0.answered(Array(outcomes.dropLast(looks))) }
        // The claim has the mutex, and had it when the permits were looked at.
        if case .looking = phase { return try looked(isWatching: false, Array(outcomes.suffix(looks))) }
        return step
    }

    /// Goes on after a step of the claim of the mutex.
    private mutating func guarded(_ event: (inout Contender) -> Step) -> Step {
        guard var mutex else { return look(isWatching: false) }
        phase = .guarding(isLooking: false)
        hasGuarded = true
        let step = event(&mutex)
        self.mutex = mutex
        switch step {
        // Its place went with an earlier session.
        case .holding(let nodes) where nodes.sessionID != turn.own?.sessionID: return search()
        case .holding: return look(isWatching: false)
        case .queued, .wait: return rest(.mutex)
        default: return step
        }
    }

    // MARK: Waiting

    /// The watch is set for what the claim waits for. The caller learns that once, with the holders.
    mutating func rest(_ awaited: Awaited) -> Step {
        guard !hasQueued else {
            phase = .waiting(awaited)
            return .wait
        }
        phase = .assessing(awaited)
        return .send(looks(isWatching: false))
    }

    private mutating func assessed(_ awaited: Awaited, _ outcomes: [Outcome]) -> Step {
        // The watch is set in any case: a claim that knows less waits all the same.
        guard let semaphore = SemaphoreView(outcomes) else { return isImpatient ? leave() : queued(awaited) }
        if let failure = mismatch(semaphore) { return leave(because: failure) }
        if let order = turn.order, awaited == .turn {
            contention = turn.contention
            if !semaphore.leases.isEmpty { contention.ahead = order.waitersAhead + order.holderCount }
        } else {
            contention.ahead = 0
        }
        if isImpatient, !isAboutToHold(awaited, semaphore.leases) { return leave() }
        guard !isImpatient, !semaphore.leases.isEmpty else { return queued(awaited) }
        phase = .describing(awaited)
        return .send(describing(semaphore.leases))
    }

    /// Reads the nodes of the holders. A client of Curator makes its node before there is a permit for it, and is none
    /// then.
    func describing(_ leases: [String]) -> [Operation] {
        leases.prefix(min(plan.limit, ContenderPlace.describedHolders)).map {
            .getData(path: "\(plan.paths.permits)/\($0)")
        }
    }

    /// Whether all that are ahead in the queue only pass through it: there will be a permit for each of them, and one
    /// for this claim.
    private func isAboutToHold(_ awaited: Awaited, _ leases: [String]) -> Bool {
        guard awaited == .turn, let ahead = turn.order?.predecessors?.compactMap({ ContenderNode($0) }) else {
            return false
        }
        guard ahead.allSatisfy({ $0.kind == .permit }) else { return false }
        // One that has just got its permit may be in both lists.
        return Set(ahead.map(\.claim) + leases.map { ContenderNode.claim(of: $0) }).count < plan.limit
    }

    private mutating func described(_ awaited: Awaited, _ outcomes: [Outcome]) -> Step {
        contention.describe(outcomes)
        return queued(awaited)
    }

    private mutating func queued(_ awaited: Awaited) -> Step {
        phase = .waiting(awaited)
        // The caller of a claim that does not want to wait never hears that it waits.
        guard !isImpatient else { return .wait }
        hasQueued = true
        return .queued(contention)
    }

    /// Begins anew, with nothing of its own left.
    mutating func again() -> Step {
        attempts += 1
        guard attempts < Self.maximumRetries else {
            return .failed(.unexpected("what belongs to the semaphore vanishes repeatedly"))
        }
        return search()
    }
}
