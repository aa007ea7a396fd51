import DistributedLocks
import NetworkSupport

// How a claim leaves the queue of a ZooKeeper lock without getting it: it deletes its nodes, and reads the holders'
// nodes to tell its caller who is in the way.
//
// A claim that does not wait (`isImpatient`) must not give up for another such claim that is about to leave, or both
// would miss a free lock. So it stays in the queue until a node ahead of it proves to be a holder's.
//
// A claim is one request for a lock, and `Contender` is its state machine: each function returns the next step, and
// `asked`, `leaving` and `described` take the replies. `order` has the nodes ahead, `blocker` is the one to wait for,
// and `contention` is the report for the caller. A thrown `Detour` is the step to take after a request has failed.

extension Contender {
    /// Reads the nodes at the head of the queue, to check whether their claims hold the lock.
    mutating func ask(_ order: ContenderPlace, _ blocker: String) -> Step {
        guard !order.holders.isEmpty else { return leave(order) }
        phase = .asking(order, blocker: blocker)
        return .send(order.holders.map { .getData(path: plan.path($0)) })
    }

    /// The nodes of the first in the queue were read, by a claim that does not want to wait.
    mutating func asked(_ order: ContenderPlace, _ blocker: String, _ outcomes: [Outcome]) throws(Detour) -> Step {
        for outcome in outcomes {
            // The claim's nodes are gone with their session, so a reply from another session makes it begin anew.
            guard try answer(outcome, { $0.list() }).sessionID == own?.sessionID else { return begin() }
        }
        contention.describe(outcomes)
        return outcomes.isEmpty || outcomes.contains(where: Self.showsHolder) ? leave(order) : rest(order, blocker)
    }

    /// Whether a node that was read is that of a holder: it is there, and not that of a claim that may be about to
    /// leave.
    ///
    /// A holder that did not want to wait shows that it holds the lock by setting its node's rights again. That raises
    /// `aversion`, their version, and wakes no waiter.
    private static func showsHolder(_ outcome: Outcome) -> Bool {
        switch outcome.answered {
        case .success(.data(let data, let stat)): !NodeText(data, stat).isAsking || stat.aversion > 0
        case .failure(.noNode): false
        default: true
        }
    }

    /// Deletes the claim's nodes, and finds out who holds the lock and how many waiters are ahead.
    ///
    /// - Parameters:
    ///   - order: The contenders ahead, if they are known.
    ///   - holders: The paths of the holders' nodes, if they are known.
    /// - Returns: What to do.
    mutating func leave(_ order: ContenderPlace? = nil, describing holders: [String] = []) -> Step {
        guard let own else { return .left(contention) }
        let holders = Array(holders.prefix(ContenderPlace.describedHolders))
        phase = .leaving(order, holders)
        let deletions = own.paths.map { Operation.delete(path: $0) }
        // The listing comes last, so that waits that expire together can share it.
        return .send(order == nil ? deletions + [listing] : holders.map { .getData(path: $0) } + deletions)
    }

    mutating func leaving(_ order: ContenderPlace?, _ holders: [String], _ outcomes: [Outcome]) throws(Detour) -> Step {
        let reads = holders.count
        for outcome in order == nil ? outcomes.dropLast() : outcomes.dropFirst(reads) {
            _ = try answer(outcome) { $0.leave(order, describing: holders) }.reply()
        }
        let nodes = (own?.paths ?? []).map(plan.node)
        own = nil
        // None of the nodes ahead was a holder's, so the lock may be free. The claim queues again, and stays this time.
        if isImpatient, !isStaying, reads > 0, order != nil, !outcomes.prefix(reads).contains(where: Self.showsHolder) {
            isStaying = true
            return begin()
        }
        if let order {
            contention.ahead = order.waitersAhead
            return described(outcomes.prefix(reads))
        }
        guard case .success(let answer)? = outcomes.last, case .success(.children(let children)) = answer.result,
            let order = ContenderOrder(before: nodes, in: answer.derived({ ContenderList(children) }))
        else { return .left(contention) }
        contention.ahead = order.waitersAhead
        let current = order.holders.prefix(ContenderPlace.describedHolders)
        guard !current.isEmpty else { return .left(contention) }
        phase = .describing
        return .send(current.map { .getData(path: plan.path($0)) })
    }

    mutating func described(_ outcomes: some Sequence<Outcome>) -> Step {
        contention.describe(outcomes)
        return .left(contention)
    }
}

extension Contention {
    /// Records the holders that the nodes describe. If no node could be read, the holders that were known before stay.
    mutating func describe(_ outcomes: some Sequence<RequestBatch.Outcome>) {
        let holders = outcomes.compactMap { outcome -> Holder? in
            guard case .success(.data(let data, let stat)) = outcome.answered else { return nil }
            return NodeText(data, stat).holder
        }
        if !holders.isEmpty { self.holders = holders }
    }
}
