import DistributedLocks
import NetworkSupport

extension Contender {
    mutating func listed(_ outcome: Outcome) throws(Detour) -> Step {
        let answer = try answer(outcome) { $0.list() }
        guard let own, answer.sessionID == own.sessionID else { return begin() }
        guard let nodes = try answer.reply()?.children() else { return again() }
        let list = answer.derived { ContenderList(nodes) }
        hasPermits = plan.semaphore?.mayHavePermits(list.others) ?? false
        wasOrdered = false
        return place(ContenderOrder.view(in: list, own: own.paths.map(plan.node)))
    }

    mutating func ordered(_ nodes: [String], _ outcomes: [Outcome]) throws(Detour) -> Step {
        var made: [(node: String, czxid: Int64)] = []
        // A contender that may be a predecessor must not be overlooked: only those that are gone are left out.
        for (node, outcome) in zip(nodes, outcomes) {
            if let stat = try reply(outcome)?.stat() { made.append((node, stat.czxid)) }
        }
        wasOrdered = true
        return place(ContenderOrder.view(of: made, own: (own?.paths ?? []).map(plan.node)))
    }

    private mutating func place(_ view: ContenderOrder.View) -> Step {
        switch view {
        // Another client has deleted the node of the claim, which loses its place.
        case .absent: return again()
        case .ambiguous(let nodes):
            phase = .ordering(nodes)
            return .send(nodes.map { .exists(path: plan.path($0)) })
        case .present(let all):
            let order = ContenderPlace(all, withPredecessors: keepsPredecessors)
            guard let blocker = order.blocker else { return free(order) }
            wasBlocked = true
            if isImpatient, !isStaying { return leave(order, describing: order.holders.map(plan.path)) }
            return watch(plan.path(blocker), describing: order.holders.map(plan.path), order)
        }
    }

    /// Whether the numbers alone decide who is next. Not so with two nodes for each claim, after an overflow of the
    /// counter, and where there are permits.
    var isOrderCertain: Bool {
        own?.paths.count == 1 && !wasOrdered && !hasPermits
    }

    /// No predecessor is in the way.
    private mutating func free(_ order: ContenderPlace) -> Step {
        // A claim of a permit looks for the others by itself.
        guard hasPermits, order.kind != .permit, let semaphore = plan.semaphore else { return hold() }
        phase = .counting(order, semaphore)
        // The claim may have lost its place since the contenders were listed.
        let own = (own?.paths ?? []).map { Operation.exists(path: $0) }
        return .send([.getChildren(path: semaphore.permits)] + own)
    }

    /// The permits that are held were listed. None can be added before the claim is gone, since each one is for a claim
    /// that was first in this queue.
    mutating func counted(_ order: ContenderPlace, _ nodes: LockNodes, _ outcomes: [Outcome]) throws(Detour) -> Step {
        for outcome in outcomes.dropFirst() { _ = try verified(outcome) }
        let permits = nodes.permits(among: try reply(outcomes[0])?.children() ?? [])
        guard let last = permits.last else { return hold() }
        wasBlocked = true
        return isImpatient ? leave(order, describing: permits) : watch(last, describing: permits, order)
    }

    /// The claim has looked whether its node is still there.
    mutating func verified(_ outcome: Outcome) throws(Detour) -> Step {
        guard try reply(outcome) != nil else { throw Detour(list()) }
        return hold()
    }

    /// Sets the watches, unless they are set, and reads the nodes of the holders if the caller wants to know them.
    private mutating func watch(_ blocker: String, describing holders: [String], _ order: ContenderPlace) -> Step {
        let forerunner = isOrderCertain ? order.forerunner.map(plan.path) : nil
        let nodes = (own?.paths ?? []) + [forerunner, blocker].compactMap(\.self)
        if hasQueued || isImpatient, watched.isSuperset(of: nodes) {
            return isImpatient ? ask(order, blocker) : rest(order, blocker)
        }
        watched = []
        phase = .watching(order, blocker: blocker, nodes)
        let isWanted = isImpatient || !hasQueued && describesHolder
        let described = isWanted ? holders.prefix(ContenderPlace.describedHolders) : []
        return .send([.watch(paths: nodes)] + described.map { .getData(path: $0) })
    }

    mutating func watching(
        _ order: ContenderPlace,
        _ blocker: String,
        _ nodes: [String],
        _ outcomes: [Outcome]
    ) throws(Detour) -> Step {
        _ = try reply(outcomes[0])
        watched = Set(nodes)
        if isImpatient { return try asked(order, blocker, Array(outcomes.dropFirst())) }
        let step = rest(order, blocker)
        guard !hasQueued else { return step }
        hasQueued = true
        contention.describe(outcomes.dropFirst())
        // The holders are not among the waiters ahead in the queue.
        contention.ahead = order.waitersAhead
        return .queued(contention)
    }

    mutating func rest(_ order: ContenderPlace, _ blocker: String) -> Step {
        phase = .waiting(order, blocker: blocker)
        vanished = 0
        return .wait
    }

    /// The node in the way was read.
    mutating func read(_ order: ContenderPlace, _ look: Look, _ outcome: Outcome) throws(Detour) -> Step {
        guard try reply(outcome) != nil else { return list() }
        lastLook = look
        return rest(order, look.node)
    }

    mutating func confirmed(_ outcome: Outcome) throws(Detour) -> Step {
        guard let results = try reply(outcome)?.results() else { return again() }
        return results.contains { $0.error != nil } ? again() : hold()
    }
}
