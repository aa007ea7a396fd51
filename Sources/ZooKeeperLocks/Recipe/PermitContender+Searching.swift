import DistributedLocks
import NetworkSupport

extension PermitContender {
    /// Looks for nodes that the claim may have: the answer to a request that makes or deletes some was lost. What comes
    /// after a transaction of no effect sees whatever was sent before.
    mutating func search() -> Step {
        lease = nil
        phase = .searching
        let places = [plan.paths.permits] + (plan.paths.mutex.map { [$0] } ?? [])
        return .send([.multi([.check(path: plan.paths.name)])] + places.map { .getChildren(path: $0) })
    }

    mutating func searched(_ outcomes: [Outcome]) throws(Detour) -> Step {
        try passBarrier(outcomes[0])
        var lists: [[String]] = []
        for outcome in outcomes.dropFirst() {
            lists.append(try answer(outcome) { $0.search() }.reply()?.children() ?? [])
        }
        if let permit = plan.own(among: lists[0]).first {
            phase = .adopting(permit)
            return .send([.getData(path: permit), .getChildren(path: plan.paths.permits)])
        }
        // The claim may have lost its place in the queue. It must not keep the mutex then: the first in the queue needs
        // it.
        let guarding = plan.mutex.map { $0.names.own(among: lists[1]).map($0.path) } ?? []
        return guarding.isEmpty ? queueAgain() : clear(guarding)
    }

    private mutating func queueAgain() -> Step {
        hasGuarded = false
        mutex = Self.contender(ofMutex: plan)
        return queue(turn.search())
    }

    /// Deletes nodes that the claim must not keep, and begins anew.
    mutating func clear(_ paths: [String]) -> Step {
        phase = .clearing
        return .send(paths.map { .delete(path: $0) })
    }

    mutating func cleared(_ outcomes: [Outcome]) throws(Detour) -> Step {
        for outcome in outcomes { _ = try answer(outcome) { $0.search() }.reply() }
        return again()
    }

    /// A permit that bears the name of the claim was found: in which session was it made?
    mutating func adopted(_ path: String, _ outcomes: [Outcome]) throws(Detour) -> Step {
        let answer = try answer(outcomes[0]) { $0.search() }
        guard let reply = try answer.reply() else { return again() }
        guard case .data(let data, let stat) = reply else { throw .unexpected("the server has not read a node") }
        guard stat.ephemeralOwner == answer.sessionID else { return clear([path]) }
        let token = NodeText(data, stat).token ?? stat.czxid
        lease = ClaimNodes(sessionID: answer.sessionID, czxid: token, paths: [path])
        return try counted(outcomes[1])
    }

    // MARK: Leaving

    /// Deletes the nodes, and looks who holds the permits.
    ///
    /// - Parameter failure: Why the claim cannot hold one, if it is not for want of permits.
    /// - Returns: What to do.
    mutating func leave(because failure: ClaimFailure? = nil) -> Step {
        phase = .leaving(failure)
        return .send([.getChildren(path: plan.paths.permits)] + (nodes ?? []).map { .delete(path: $0) })
    }

    mutating func left(_ failure: ClaimFailure?, _ outcomes: [Outcome]) throws(Detour) -> Step {
        for outcome in outcomes.dropFirst() { _ = try answer(outcome) { $0.leave(because: failure) }.reply() }
        (turn.own, hasGuarded) = (nil, false)
        mutex?.own = nil
        if let failure {
            isTurnedDown = true
            return .failed(failure)
        }
        guard case .success(.children(let leases)) = outcomes[0].answered, !leases.isEmpty else {
            return .left(contention)
        }
        phase = .left
        return .send(describing(LockNodes.inOrder(leases)))
    }

    mutating func ended(_ outcomes: [Outcome]) -> Step {
        contention.describe(outcomes)
        return .left(contention)
    }
}
