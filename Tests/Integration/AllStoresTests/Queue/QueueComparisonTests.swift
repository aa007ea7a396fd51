import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Swift, Lua and SQL each decide who is next. The memory store runs `QueueStorage`, as the file store does.
@Suite(.timeLimit(.minutes(30))) struct QueueComparisonTests {
    static let seeds = 0..<UInt64(sized(24, soak: 400))

    @Test(arguments: [TestedStore.redis, .postgres])
    func `A server grants and orders the same requests as the queue in Swift`(_ store: TestedStore) async throws {
        let hidden: Set<QueueDifference> = store == .postgres ? [.waitersFixNoLimit] : []
        try await store.withServer(.direct) { server in
            let clients: [any LockStore] = try (0..<3).map { _ in try server.open(.patient) }
            let memory = MemoryStore()
            for seed in Self.seeds {
                let requests = QueueRequest.sequence(seed: seed, length: 60)
                let name = try LockName("queue-\(seed)")
                let expected = try await QueueRun.observations(
                    of: requests,
                    on: name,
                    clients: [memory],
                    hiding: hidden.union([.reportsQueuedBeforeImmediateGrant])
                )
                let actual = try await QueueRun.observations(of: requests, on: name, clients: clients, hiding: hidden)
                guard let step = requests.indices.first(where: { actual[$0] != expected[$0] }) else { continue }
                Issue.record(
                    """
                    seed \(seed), step \(step): \(requests[step])
                    before: \(step > 0 ? "\(expected[step - 1])" : "a free lock")
                    Swift: \(expected[step])
                    \(store): \(actual[step])
                    """
                )
            }
            for client in clients + [memory] { await client.close() }
        }
    }

    @Test func `PostgreSQL queues a claim with another limit behind waiters, and never grants both limits at once`()
        async throws
    {
        let requests: [QueueRequest] = [
            .acquire(claim: 0, .exclusive, .waiting),
            .acquire(claim: 1, .permit(of: 2), .waiting),
            .acquire(claim: 2, .permit(of: 3), .waiting),
            .release(claim: 0),
            .release(claim: 1),
        ]
        try await TestedStore.postgres.withServer(.direct) { server in
            let client: any LockStore = try server.open(.patient)
            let seen = try await QueueRun.observations(of: requests, on: LockName("a"), clients: [client], hiding: [])
            #expect(seen[3].holders == ["1 permit(of: 2)"])
            #expect(seen[3].waiters == ["2 permit(of: 3)"])
            #expect(seen[4].holders == ["2 permit(of: 3)"])
            await client.close()
        }
    }
}
