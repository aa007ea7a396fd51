import DistributedLocks
import DistributedLocksTesting
import LockStores
import Logging
import ServiceLifecycle
import Testing

/// The Swift code of the manual at bfcbb10 (0.5.0), where it uses more than that of 1b66d32. Do not change it.
@Suite(.timeLimit(.minutes(2))) struct Manual050Promises {
    private let locks = LockService(MemoryStore())
    private let reports = AsyncStream<Void>.makeStream()
    private let terms = AsyncStream<FencingToken>.makeStream()

    private func sendReport() async throws { reports.continuation.finish() }

    private func runScheduler(term: FencingToken) async throws {
        terms.continuation.finish()
        try await Task.sleep(for: .seconds(3_600))
    }

    private func accessToken() async throws -> String { "token" }

    @Test func `A job and a leader run in a service group until its shutdown`() async throws {
        let report = try PeriodicJobService(locks.lock("report"), each: .day) { _ in try await sendReport() }
        let scheduler = try LeaderService(locks.election("scheduler")) { try await runScheduler(term: $0.term) }
        let services: [any Service] = [locks, report, scheduler]

        let group = ServiceGroup(services: services, logger: Logger(label: "server"))
        async let running: Void = group.run()
        for await _ in reports.stream {}
        for await _ in terms.stream {}
        await group.triggerGracefulShutdown()
        try await running
    }

    @Test func `A store without passwords takes a password closure`() async throws {
        let locks = try LockService(url: "memory:") { try await accessToken() }
        #expect(try await locks.lock("orders/42").withLock { _ in 42 } == 42)
        await locks.close()
    }

    /// Only compiled: the other new parameters.
    func settings() throws -> [any Service] {
        let lock = try locks.lock("report")
        return [
            try LockService(url: "rediss://locks@db1", passwordTimeout: .seconds(10)) { try await accessToken() },
            try PeriodicJobService(lock, each: .day, zone: "UTC", guarantee: .atLeastOnce) { _ in },
            try PeriodicJobService(lock, per: .seconds(60), from: UnixTime(microseconds: 0)) { _ in },
            try LeaderService(locks.election("scheduler"), cancelsBodyOnShutdown: false) { _ in },
        ]
    }
}
