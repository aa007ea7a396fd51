import Testing

@testable import DistributedLocks
@testable import ServerSupport
@testable import TestSupport

/// Checks that locks work with default settings when a healthy server is in another region: latency alone must cause no
/// loss and no error. A proxy adds the round trip for the distant clients. The near client has none, and observes.
@Suite(.timeLimit(.minutes(30))) struct DistantServerTests {
    private static let roundTrip = Duration.milliseconds(150)

    /// Gives the body distant clients, which are not connected yet, and a near one.
    private func withClients(
        _ count: Int,
        of store: TestedStore,
        requestTimeout: Duration? = nil,
        _ body: (_ distant: [LockService], _ near: LockService) async throws -> Void
    ) async throws {
        try await store.withServer(.direct) { server in
            let proxy = try StreamProxy(to: server.port, roundTrip: Self.roundTrip)
            defer { proxy.end() }
            let options = ClientOptions(hosts: "127.0.0.1:\(proxy.port)", requestTimeout: requestTimeout)
            let distant = try (0..<count).map { _ in LockService(try server.open(options)) }
            try await closing(all: distant) { _ in
                try await server.withService(.patient) { try await body(distant, $0) }
            }
        }
    }

    /// A `KindLine` runs the holders and waiters of one kind of lock; `served` numbers the waiters from 1.
    @Test(arguments: Scenario.distantServer.stores)
    func `Every kind of lock is held and handed over on a distant server`(_ store: TestedStore) async throws {
        try await withClients(2, of: store) { distant, near in
            for kind in LockKind.allCases where kind != .detached || near.capabilities.detachesLeases {
                let line = KindLine(kind)
                let holder = line.addHolder(distant[0])
                try await waitUntil("a holder of \(kind)") { holder.lease != nil }
                line.addWaiter(distant[1])
                try await retryUntil("a waiter of \(kind)") {
                    try await near.status(of: kind.queueName).waiters.count == 1
                }
                #expect(line.served == [], "\(kind)")
                #expect(holder.lease?.loss == nil, "\(kind)")

                holder.release()
                try await waitUntil("the hand-over of \(kind)") { line.isDone }
                #expect(line.served == [1], "\(kind)")
                #expect(line.errors == [], "\(kind)")
            }
        }
    }

    @Test(arguments: Scenario.distantServer.stores)
    func `Many names are acquired, read and listed at once`(_ store: TestedStore) async throws {
        // Reads are not retried, so with the default timeout they need a free core.
        try await withClients(1, of: store, requestTimeout: sized(.seconds(20), soak: nil)) { distant, _ in
            let service = distant[0]
            let names = (0..<sized(64, soak: 300)).map { "name-\($0)" }
            let leases = try await concurrently(names) { try await service.lock($0).acquire() }
            let reported = Array(names.prefix(64))
            let holders = try await concurrently(reported) { try await service.status(of: $0).holders.count }
            #expect(holders == reported.map { _ in 1 })
            #expect(try await service.list().map { "\($0.name)" }.sorted() == names.sorted())
            #expect(leases.compactMap(\.loss) == [])
            await LeaseGroup(leases: leases).release()
        }
    }

    /// All jobs hold a read lock and write to its one history at the same time, as `--record` does. No record may be
    /// lost, but a history keeps only the last ten. `SlowLinkTests` has thirty jobs in simulated time.
    @Test(arguments: Scenario.distantServer.stores)
    func `Jobs that start together are all recorded`(_ store: TestedStore) async throws {
        let count = sized(4, soak: 30)
        try await withClients(count, of: store) { distant, near in
            var jobs: [(service: LockService, lease: Lease)] = []
            _ = try await concurrently(distant) { try await $0.waitForConnection() }
            for service in distant {
                jobs.append((service, try await service.readWriteLock("jobs").read.acquire()))
            }
            let failures = try await concurrently(jobs) { job in
                let recorder = HoldRecorder(LeaseGroup(leases: [job.lease]), of: job.service)
                let start = await recorder.begin()
                await job.lease.release()
                return await recorder.end(.ended(code: 0)) ?? start
            }
            #expect(failures.compactMap(\.self).map { "\($0)" } == [])
            let outcomes = try await near.history(of: "jobs").map(\.outcome)
            #expect(outcomes == Array(repeating: .ended(code: 0), count: min(count, 10)))
        }
    }

    /// The scene's proxy holds all replies back, so none can arrive before the wait ends. The client's own timeouts
    /// outlast the test, so only the deadline of the wait can end it. Afterwards the server must have no claim left.
    @Test(arguments: Scenario.distantServer.stores, [false, true])
    func `A wait that ends before the server's reply reports that its timeout was too short`(
        _ store: TestedStore,
        isConnected: Bool
    ) async throws {
        let client = ClientOptions(lease: .seconds(40), requestTimeout: .seconds(3_600))
        let wait = Duration.milliseconds(100)
        let requests: [@Sendable (LockService) async throws -> Void] = [
            { try await $0.withLock("one", timeout: wait) {} },
            { try await $0.lock(all: ["first", "second"]).withLock(timeout: wait) { _ in } },
            { try await $0.pool("pool", of: 0..<2).withResource(timeout: wait) { _, _ in } },
            { try await $0.lock("sequence").withLock(sequence: 1, timeout: wait) { _ in } },
        ]
        for request in requests {
            try await store.withScene(client: client, isConnected: isConnected) { scene in
                scene.network.stall(.replies)
                await expectError("unreachable", saying: "timeout of the wait was too short") {
                    try await request(scene.service)
                }
                scene.network.flow()
                try await scene.waitUntilRemaining(0)
            }
        }
    }

    private func concurrently<Input: Sendable, Output: Sendable>(
        _ inputs: [Input],
        _ work: @escaping @Sendable (Input) async throws -> Output
    ) async throws -> [Output] {
        try await withThrowingTaskGroup { group in
            for input in inputs { group.addTask { try await work(input) } }
            return try await group.reduce(into: []) { $0.append($1) }
        }
    }
}
