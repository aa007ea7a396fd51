public import DistributedLocks
import NetworkSupport

extension ZooKeeperStore {
    /// Deletes the nodes of a claim, whether it holds or waits; see `LockStore.release`.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        try claims.checkOpen()
        guard let nodes = giveUp(claim.owner) else { return .notFound }
        let deadline = requestDeadline
        return try await translatingErrors {
            let outcome: ClaimRemoval
            switch nodes {
            case .known(let nodes): outcome = try await delete(nodes, until: deadline)
            case .uncertain: outcome = try await searchAndDelete(claim, until: deadline)
            }
            claims.remove(claim.owner)
            return outcome
        }
    }

    /// Sends requests as soon as there is a connection. The log mentions a long wait, which is worth it: after an
    /// outage of the whole ensemble its sessions have all of their time again.
    private func send(_ operations: [Operation], until deadline: LeaseClock.Instant) async throws -> [RequestBatch
        .Outcome]
    {
        try await client.attached(.patient(until: deadline))
        return try await client.send(operations, until: deadline)
    }

    /// Deletes nodes that are known by their paths. The two nodes of one claim are deleted together, or else one of
    /// them could hold the lock for a moment after the other.
    @discardableResult
    func delete(_ nodes: [String], until deadline: LeaseClock.Instant) async throws -> ClaimRemoval {
        var wasAnswered = true
        while true {
            let outcomes = try await send(nodes.map { .delete(path: $0) }, until: deadline)
            var found = false
            do {
                for outcome in outcomes {
                    switch try outcome.get().result {
                    case .success: found = true
                    case .failure(.noNode): continue
                    case .failure(let error): throw error
                    }
                }
                // A request that was not answered may have been the one that deleted them.
                return found || !wasAnswered ? .removed : .notFound
            } catch RequestFailure.unanswered where clock.now < deadline {
                wasAnswered = false
            }
        }
    }

    /// Looks for nodes that bear the owner's number. What comes after a transaction of no effect sees whatever was sent
    /// before.
    private func searchAndDelete(
        _ claim: LockClaim,
        until deadline: LeaseClock.Instant
    ) async throws -> ClaimRemoval {
        let places = try places(of: claim)
        while true {
            let looks = places.map { Operation.getChildren(path: $0.directory) }
            let barrier = Operation.multi([.check(path: places[0].directory)])
            let outcomes = try await send([barrier] + looks, until: deadline)
            do {
                if case .failure(let error)? = try outcomes.first?.get().result, !error.comesFromLeader { throw error }
                var own: [String] = []
                for (place, outcome) in zip(places, outcomes.dropFirst()) {
                    switch try outcome.get().result {
                    case .failure(.noNode): continue
                    case .failure(let error): throw error
                    case .success(.children(let nodes)):
                        own += place.names.own(among: nodes).map { "\(place.directory)/\($0)" }
                    case .success: throw LockError.storeFailed(store: label, reason: "it has not listed nodes")
                    }
                }
                return own.isEmpty ? .notFound : try await delete(own, until: deadline)
            } catch RequestFailure.unanswered where clock.now < deadline {
                continue
            }
        }
    }

    /// Where there may be nodes of a claim, and how they are called. The node of the name comes first.
    private func places(of claim: LockClaim) throws(LockError) -> [(directory: String, names: NodePrefixes)] {
        let nodes = try nodes(of: claim.name)
        let queue = (nodes.queue, names(for: claim))
        guard case .permit = claim.mode else { return [queue] }
        let mutex = nodes.mutex.map { [($0, NodePrefixes(claim.owner, recipe: .curator))] } ?? []
        return [queue] + mutex + [(nodes.permits, .lease(claim.owner, recipe: configuration.recipe))]
    }
}
