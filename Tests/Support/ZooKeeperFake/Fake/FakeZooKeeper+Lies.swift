@testable import ZooKeeperLocks

extension FakeZooKeeper {
    /// The children that a list shows.
    func listed(_ children: [String], of path: String, _ server: Int) -> [String] {
        guard lies.contains(.forgetsDisconnected) else { return children }
        let connected = Set(connections.values.map(\.session))
        return children.filter { name in
            let owner = servers[server].tree.node("\(path)/\(name)")?.stat.ephemeralOwner ?? 0
            return owner == 0 || connected.contains(owner)
        }
    }

    /// Whether a request is a transaction that the replica answers by itself.
    func isAnsweredAlone(_ request: FakeRequest) -> Bool {
        guard lies.contains(.answersAlone), case .multi(let steps) = request else { return false }
        return steps.allSatisfy { if case .check = $0 { true } else { false } }
    }

    /// What a replica knows of a transaction that changes nothing.
    func look(_ steps: [FakeStep], _ connection: Int, _ server: Int) -> FakeResult {
        var decision = FakeDecision(servers[server].tree)
        let author = FakeDecision.Author(session: 0, identities: connections[connection]?.identities ?? [])
        var failure: ServerError?
        for step in steps where failure == nil {
            do throws(ServerError) {
                _ = try decision.decide(step, author, 0, serverTime)
            } catch {
                failure = error
            }
        }
        return .multi(steps.map { ($0.code, failure.map { FakeResult.failed($0) } ?? .done) })
    }
}
