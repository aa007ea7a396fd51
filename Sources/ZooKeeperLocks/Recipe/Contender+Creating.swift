import DistributedLocks
import NetworkSupport

extension Contender {
    /// The nodes were to be made, and the contenders listed: the last two requests of the step.
    mutating func created(_ outcomes: [Outcome]) throws(Detour) -> Step {
        // They may have been made if no answer came.
        if case .failure(.notSent) = outcomes[outcomes.count - 2] { return begin() }
        let answer = try answer(outcomes[outcomes.count - 2]) { $0.search() }
        switch answer.result {
        case .failure(.noNode): return makeAncestors()
        case .failure(let error): return turnedDown(error)
        case .success(.created(let path, let stat)) where stat.czxid != 0:
            own = ClaimNodes(sessionID: answer.sessionID, czxid: stat.czxid, paths: [path])
            return try listed(outcomes[outcomes.count - 1])
        case .success(.created(let path, _)): return adopt([plan.node(path)])
        case .success(.results(let results)): return createdTogether(results)
        case .success: return .failed(.unexpected("the server has not reported what it created"))
        }
    }

    /// The server does not make the nodes. Whatever was asked for before has been looked for by now.
    private mutating func turnedDown(_ error: ServerError) -> Step {
        isTurnedDown = !error.isTransient
        return .failed(.server(error))
    }

    /// Several nodes were made, or none. Which transaction it was has to be asked for.
    private mutating func createdTogether(_ results: [MultiResult]) -> Step {
        var nodes: [String] = []
        for result in results {
            switch result {
            case .created(let path): nodes.append(plan.node(path))
            case .failed(.noNode): return makeAncestors()
            case .failed(.ok), .failed(.runtimeInconsistency): continue
            case .failed(let error): return turnedDown(error)
            case .done, .stat: return .failed(.unexpected("the server has not reported what it created"))
            }
        }
        guard nodes.count == plan.names.prefixes.count else {
            return .failed(.unexpected("the server has created \(nodes.count) nodes"))
        }
        return adopt(nodes)
    }

    mutating func ancestorsMade(_ outcomes: [Outcome]) throws(Detour) -> Step {
        for outcome in outcomes.dropLast(2) {
            guard case .failure(let error) = outcome.answered else { continue }
            switch error {
            case .nodeExists: continue
            case .noNode: return creationFailed(outcomes) ? .makeRoot : try created(outcomes)
            case .unimplemented where directoryMode == .container:
                directoryMode = .persistent
                return creationFailed(outcomes) ? makeAncestors() : try created(outcomes)
            default:
                // Another client may have made the directory, and this one only lacks the right: then the next request
                // works.
                if creationFailed(outcomes) { return turnedDown(error) }
            }
        }
        phase = .creating
        return try created(outcomes)
    }

    /// Whether the nodes of the claim were certainly not made.
    private func creationFailed(_ outcomes: [Outcome]) -> Bool {
        switch outcomes[outcomes.count - 2].answered {
        case .failure: true
        case .success(.results(let results)): results.contains { $0.error != nil }
        case .success, nil: false
        }
    }

    mutating func searched(_ outcomes: [Outcome]) throws(Detour) -> Step {
        try passBarrier(outcomes[0])
        guard let reply = try answer(outcomes[1], { $0.search() }).reply() else { return makeAncestors() }
        let found = plan.names.own(among: try reply.children())
        return found.isEmpty ? begin() : adopt(found)
    }

    /// Looks at nodes that bear the name of the claim: in which session, and in which transaction were they made?
    mutating func adopt(_ nodes: [String]) -> Step {
        phase = .adopting(nodes)
        return .send(nodes.map { .exists(path: plan.path($0)) } + [listing])
    }

    mutating func adopted(_ nodes: [String], _ outcomes: [Outcome]) throws(Detour) -> Step {
        var stats: [Stat] = []
        var session: Int64?
        for outcome in outcomes.dropLast() {
            let answer = try answer(outcome) { $0.search() }
            guard let stat = try answer.reply()?.stat() else { continue }
            stats.append(stat)
            session = answer.sessionID
        }
        let isOurs = stats.allSatisfy { $0.ephemeralOwner == session && $0.czxid == stats.first?.czxid }
        guard isOurs, stats.count == plan.names.prefixes.count, let session, let first = stats.first else {
            // Only one of two nodes exists, or the session of the nodes has expired: none counts, and the rest has to
            // be deleted.
            return stats.isEmpty ? again() : discard(nodes)
        }
        own = ClaimNodes(sessionID: session, czxid: first.czxid, paths: nodes.map(plan.path))
        return try listed(outcomes[outcomes.count - 1])
    }

    /// Deletes nodes that bear the name of the claim and are of no use, and begins anew.
    private mutating func discard(_ nodes: [String]) -> Step {
        guard mayRetry() else { return .failed(.unexpected("nodes of another session have the name of this claim")) }
        own = nil
        phase = .searching
        return .send(nodes.map { .delete(path: plan.path($0)) }.suffix(1) + [listing])
    }
}
