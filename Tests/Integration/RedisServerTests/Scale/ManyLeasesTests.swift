import Foundation
import Testing

@testable import DistributedLocks
@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

extension ScaleTests {
    @Suite struct ManyLeasesTests {
        /// How many leases are held, and for how long.
        struct Load: Sendable, CustomTestStringConvertible {
            let count: Int
            let ttl: Duration
            let time: Duration

            var testDescription: String { "\(count) leases of \(ttl) for \(time)" }
        }

        /// Longer than a lease. The lease is so long that a busy machine can spare the time for its renewals.
        private static let load = sized(
            Load(count: 2_000, ttl: .seconds(60), time: .seconds(61)),
            soak: Load(count: 10_000, ttl: .seconds(30), time: .seconds(60))
        )

        @Test(arguments: [load])
        func `Thousands of leases are renewed in time by one process`(_ load: Load) async throws {
            try await TestRedisServer.with { server in
                try await closing(all: makeClients(1, at: server.port)) { clients in
                    let before = ProcessUse.now
                    let leases = try await acquire(load, clients[0])
                    let start = ProcessUse.now
                    let serverStart = try await serverUse(server)
                    try await ContinuousClock().sleep(for: load.time)
                    let end = ProcessUse.now
                    let serverEnd = try await serverUse(server)
                    #expect(leases.filter { $0.state != .held }.count == 0)
                    let seconds = load.time / .seconds(1)
                    print(
                        """
                        \(load.testDescription): \
                        \(Self.rounded((serverEnd.commands - serverStart.commands) / seconds)) commands per second, \
                        processor: we \(Self.rounded((end.processor - start.processor) / seconds * 100)) %, \
                        the server \(Self.rounded((serverEnd.processor - serverStart.processor) / seconds * 100)) %; \
                        memory: \((start.memory - before.memory) / load.count) bytes per lease
                        """
                    )
                    // Three renewals in the time of a lease, twenty and more of them in a request of two commands.
                    let renewals = Double(load.count) * (load.time / load.ttl) * 3
                    let limit = renewals / 10
                    #expect(serverEnd.commands - serverStart.commands < limit, "of \(renewals) renewals")
                    await releaseAll(leases)
                    #expect(leases.allSatisfy { $0.state == .released })
                }
                #expect(try await server.command(["KEYS", "lease/*"]).items.isEmpty)
                try await server.expectClean([])
            }
        }

        @Test(arguments: ServerKind.allCases)
        func `Of many leases the server tracks only the locks, also after a renewal`(_ kind: ServerKind) async throws {
            try await TestRedisServer.with(kind) { server in
                try await closing(all: makeClients(1, at: server.port)) { clients in
                    let (store, ttl) = (try #require(clients[0].store as? RedisStore), Duration.seconds(900))
                    let leases = try await acquire(Load(count: 50, ttl: ttl, time: .zero), clients[0])
                    try await waitUntil("the tracking") { store.watch.watched(among: store.allClaims).count == 50 }
                    let requests = leases.map {
                        RenewalRequest(claim: LockClaim(name: $0.name, mode: .exclusive, owner: $0.owner), ttl: ttl)
                    }
                    func trackedKeys() async throws -> Int {
                        // Behind the client's earlier requests.
                        _ = try await store.status(of: leases[0].name)
                        return try #require(Int(await server.info("tracking_total_keys") ?? ""))
                    }
                    _ = try await trackedKeys()
                    // A change ends the tracking of a key.
                    for lease in leases { try await server.must("PEXPIRE", "{\(lease.name)}:dlock:fence", "3600000") }
                    let before = try await trackedKeys()
                    _ = await store.renew(requests)
                    #expect(try await trackedKeys() == before)
                    try await server.must("DEL", leases[7].name.text)
                    try await waitUntil("the loss") { leases[7].loss == .removed }
                    await releaseAll(leases)
                }
            }
        }

        @Test func `A waiter costs its client a few kilobytes, and its task`() async throws {
            let count = sized(1_000, soak: 10_000)
            try await TestRedisServer.withClients(1) { server, clients in
                let holder = try await clients[0].acquire("x", ttl: .seconds(30))
                let queued = Shared(0)
                let before = ProcessUse.now.memory
                let tasks = (0..<count).map { _ in
                    Task {
                        try await clients[0].lock("x").acquire { _ in queued.withLock { $0 += 1 } }
                    }
                }
                try await waitUntil("all to queue") { queued.withLock { $0 } == count }
                let each = (ProcessUse.now.memory - before) / count
                print("\(count) waiters for one name: \(each) bytes each")
                #expect(each < 50_000)
                for task in tasks { task.cancel() }
                for task in tasks { _ = await task.result }
                #expect(await holder.release() == .released)
            }
        }

        private static func rounded(_ number: Double) -> Double { (number * 10).rounded() / 10 }

        private func acquire(_ load: Load, _ client: LockService) async throws -> [Lease] {
            try await withThrowingTaskGroup(of: Lease.self) { group in
                var leases: [Lease] = []
                for number in 0..<load.count {
                    if number >= 100, let lease = try await group.next() { leases.append(lease) }
                    group.addTask { try await client.acquire("lease/\(number)", ttl: load.ttl) }
                }
                for try await lease in group { leases.append(lease) }
                return leases
            }
        }

        private func releaseAll(_ leases: [Lease]) async {
            await withTaskGroup(of: Void.self) { group in
                for lease in leases { group.addTask { await lease.release() } }
            }
        }

        /// How many commands of clients a server has carried out, and how many seconds of processor time it has used.
        private func serverUse(_ server: TestRedisServer) async throws -> (commands: Double, processor: Double) {
            let commands = try await server.calls("evalsha") + server.calls("client|caching")
            let user = try await server.info("used_cpu_user").flatMap { Double($0) } ?? 0
            let system = try await server.info("used_cpu_sys").flatMap { Double($0) } ?? 0
            return (Double(commands), user + system)
        }
    }
}
