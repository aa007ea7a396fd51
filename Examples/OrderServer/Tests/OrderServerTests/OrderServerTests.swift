import DistributedLocks
import DistributedLocksTesting
import Hummingbird
import HummingbirdTesting
import Synchronization
import Testing

@testable import OrderServer

/// No server and no waiting: the store is in memory, and the test moves the clock.
@Suite(.timeLimit(.minutes(5))) struct OrderServerTests {
    private let clock = ManualClock()
    private let store: FaultyStore

    init() {
        let leases = StoreCapabilities.Lifetime.expiring(.seconds(1)...(.seconds(60)))
        store = FaultyStore(MemoryStore(clock: clock.leaseClock, lifetime: leases))
    }

    /// Sends a request to a server of its own.
    private func post(_ order: String, ship: @escaping @Sendable () async throws -> Void = {}) async throws
        -> TestResponse
    {
        let router = makeRouter(LockService(store)) { _, _ in try await ship() }
        return try await Application(router: router).test(.router) { client in
            try await client.execute(uri: "/orders/\(order)/ship", method: .post)
        }
    }

    /// Lets other tasks get as far as they can before the test moves the clock.
    private func wait(until condition: () async throws -> Bool) async throws {
        while try await !condition() { try await Task.sleep(for: .milliseconds(1)) }
    }

    @Test func `A busy order is a conflict after two seconds, and other orders go on`() async throws {
        let other = LockService(store)
        let lease = try await other.lock("orders/42").acquire()
        async let response = post("42") { Issue.record("two requests work on one order") }
        try await wait { try await other.status(of: "orders/42").waiters.count == 1 }
        #expect(try await post("43").status == .ok)

        clock.jump(by: .seconds(2))
        #expect(try await response.status == .conflict)
        await lease.release()
        #expect(try await post("42").status == .ok)
    }

    @Test func `A store that cannot be reached makes the service unavailable`() async throws {
        try store.keepInjecting(.lostRequest, into: [.acquire])
        let response = try await post("42") { Issue.record("work without the lock") }
        #expect(response.status == .serviceUnavailable && response.headers[.retryAfter] == "5")
    }

    @Test func `A lost lock stops the work, and makes the service unavailable`() async throws {
        let response = try await post("42") {
            // As if the process had stood still for longer than the lease.
            clock.jump(by: .seconds(60))
            try await clock.sleep(for: .seconds(3_600))
        }
        #expect(response.status == .serviceUnavailable)
    }

    @Test func `An order that is no number gets no lock`() async throws {
        #expect(try await post("x").status == .badRequest)
    }

    @Test func `Three servers send one report a day`() async throws {
        let runs = Counter()
        let plain = MemoryStore(clock: clock.leaseClock)
        for day in 1...3 {
            try await withThrowingTaskGroup(of: Void.self) { servers in
                defer { servers.cancelAll() }
                for _ in 0..<3 {
                    let report = try makeReport(LockService(plain)) { _ in runs.value.withLock { $0 += 1 } }
                    servers.addTask { try await report.run() }
                }
                try await wait { runs.value.withLock { $0 >= day } && clock.sleeperCount >= 3 }
            }
            #expect(runs.value.withLock { $0 } == day)
            clock.jump(by: .seconds(86_400))
        }
    }

    @Test func `A standby forwards the outbox when the leader has stopped`() async throws {
        let rounds = Counter()
        let locks = LockService(store)
        let relay = try makeRelay(locks) { _ in rounds.value.withLock { $0 += 1 } }
        let leader = Task { try await relay.run() }
        try await wait { rounds.value.withLock { $0 == 1 } }
        let standby = Task { try await relay.run() }
        try await wait { try await locks.status(of: "outbox").waiters.count == 1 }
        #expect(rounds.value.withLock { $0 } == 1)

        leader.cancel()
        try await leader.value
        try await wait { rounds.value.withLock { $0 == 2 } }
        standby.cancel()
        try await standby.value
    }
}

private final class Counter: Sendable {
    let value = Mutex(0)
}
