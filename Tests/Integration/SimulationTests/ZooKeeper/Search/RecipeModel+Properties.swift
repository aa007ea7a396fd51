@testable import ZooKeeperLocks

extension RecipeModel {
    /// A grant needs the claim's nodes, and no conflicting node ahead. New nodes always come behind, so this gives both
    /// exclusion and the order of waiters.
    func checkGrant(of nodes: ClaimNodes, token: Int64, to index: Int, in state: RecipeState) throws(RecipeViolation) {
        guard nodes.paths.allSatisfy(state.directory.contains) else { throw .exclusion }
        guard !isBlocked(index, in: state) else { throw .exclusion }
        let conflictingToken = bounds.kinds[index] == .exclusive ? state.lastToken : state.lastWriterToken
        guard token > conflictingToken else { throw .tokenOrder }
    }

    func checkInvariants(of state: RecipeState) throws(RecipeViolation) {
        for node in state.directory.nodes {
            let client = state.clients[node.client]
            if client.phase == .done { throw .leak }
            // While it sends requests, a contender may not know its nodes yet.
            guard client.phase == .holding || isWaiting(client) else { continue }
            if table[client.contender].contender.nodes?.contains(node.path) != true { throw .leak }
        }
        for (index, client) in state.clients.enumerated() {
            guard isWaiting(client), client.events.isEmpty, !client.isExpired else { continue }
            if !isBlocked(index, in: state) { throw .lostWakeUp }
        }
    }

    /// Whether the client has a node, and another client has a conflicting one before it.
    private func isBlocked(_ index: Int, in state: RecipeState) -> Bool {
        let nodes = state.directory.nodes
        guard let own = nodes.lastIndex(where: { $0.client == index }) else { return false }
        return nodes[..<own].contains { node in
            node.client != index && (bounds.kinds[index] == .exclusive || bounds.kinds[node.client] == .exclusive)
        }
    }
}
