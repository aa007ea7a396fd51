import DistributedLocks
import NetworkSupport

extension Contender {
    /// How many holders are named to a caller that cannot have the lock.
    static let describedHolders = 16

    /// Looks whether the first in the queue holds the lock.
    mutating func ask(_ order: ContenderOrder, _ blocker: String) -> Step {
        let holders = order.holders.prefix(Self.describedHolders)
        guard !holders.isEmpty else { return leave(order) }
        phase = .asking(order, blocker: blocker)
        return .send(holders.map { .getData(path: plan.path($0)) })
    }

    /// The nodes of the first in the queue were read, by a claim that does not want to wait.
    mutating func asked(_ order: ContenderOrder, _ blocker: String, _ outcomes: [Outcome]) throws(Detour) -> Step {
        for outcome in outcomes {
            guard try answer(outcome, { $0.list() }).sessionID == own?.sessionID else { return begin() }
        }
        contention.describe(outcomes)
        return outcomes.isEmpty || outcomes.contains(where: Self.showsHolder) ? leave(order) : rest(order, blocker)
    }

    /// Whether a node that was read is that of a holder: it is there, and not that of a claim that may be about to
    /// leave.
    private static func showsHolder(_ outcome: Outcome) -> Bool {
        switch outcome.answered {
        case .success(.data(let data, let stat)): !NodeText(data, stat).isAsking || stat.aversion > 0
        case .failure(.noNode): false
        default: true
        }
    }

    /// Deletes the nodes, and looks for the holders and the waiters ahead.
    ///
    /// - Parameters:
    ///   - order: The contenders ahead, if they are known.
    ///   - holders: The paths of the holders' nodes, if they are known.
    /// - Returns: What to do.
    mutating func leave(_ order: ContenderOrder? = nil, describing holders: [String] = []) -> Step {
        guard let own else { return .left(contention) }
        let holders = Array(holders.prefix(Self.describedHolders))
        phase = .leaving(order, holders)
        let deletions = own.paths.map { Operation.delete(path: $0) }
        // The listing comes last, so that waits that expire together can share it.
        return .send(order == nil ? deletions + [listing] : holders.map { .getData(path: $0) } + deletions)
    }

    mutating func leaving(_ order: ContenderOrder?, _ holders: [String], _ outcomes: [Outcome]) throws(Detour) -> Step {
        let looks = holders.count
        for outcome in order == nil ? outcomes.dropLast() : outcomes.dropFirst(looks) {
            _ = try answer(outcome) { $0.leave(order, describing: holders) }.reply()
        }
        let nodes = (own?.paths ?? []).map(plan.node)
        own = nil
        if isImpatient, !isStaying, looks > 0, order != nil, !outcomes.prefix(looks).contains(where: Self.showsHolder) {
            isStaying = true
            return begin()
        }
        if let order {
            contention.ahead = order.waitersAhead
            return described(outcomes.prefix(looks))
        }
        guard case .success(let answer)? = outcomes.last, case .success(.children(let children)) = answer.result,
            let order = ContenderOrder(before: nodes, in: answer.derived({ ContenderList(children) }))
        else { return .left(contention) }
        contention.ahead = order.waitersAhead
        let present = order.holders.prefix(Self.describedHolders)
        guard !present.isEmpty else { return .left(contention) }
        phase = .describing
        return .send(present.map { .getData(path: plan.path($0)) })
    }

    mutating func described(_ outcomes: some Sequence<Outcome>) -> Step {
        contention.describe(outcomes)
        return .left(contention)
    }
}

extension Contention {
    /// Notes what is in the nodes of the holders; what was known before counts if none could be read.
    mutating func describe(_ outcomes: some Sequence<RequestBatch.Outcome>) {
        let holders = outcomes.compactMap { outcome -> Holder? in
            guard case .success(.data(let data, let stat)) = outcome.answered else { return nil }
            return NodeText(data, stat).holder
        }
        if !holders.isEmpty { self.holders = holders }
    }
}
