import DistributedLocks
import DistributedLocksTesting
import RedisLocks
import Testing
import ZooKeeperLocks

/// The Swift code of the manual at 1b66d32 (0.4.0), where it uses more than that of 8d17889. Do not change it.
@Suite(.timeLimit(.minutes(2))) struct Manual040Promises {
    private let locks = LockService(MemoryStore())
    private let calls = Recorder<String>()
    private let previews = AsyncStream<Void>.makeStream()

    private func repair(_ gpu: Int) async throws { calls.add("repair \(gpu)") }

    private func accessToken() async throws -> String { "token" }

    private func servePreview() async throws {
        previews.continuation.finish()
        try await Task.sleep(for: .seconds(3_600))
    }

    @Test func `An urgent request gets its resource`() async throws {
        let urgent = LockOptions(goesNext: true)
        try await locks.pool("gpu", of: [2], options: urgent).withResource { gpu, _ in try await repair(gpu) }
        #expect(calls.all == ["repair 2"])
    }

    private func preview() async throws {
        try await locks.lock("preview").withLock { lease in
            try await withThrowingTaskGroup { group in
                let (waiters, report) = AsyncStream<Void>.makeStream()
                lease.onContention { report.finish() }
                group.addTask { try await servePreview() }
                group.addTask { for await _ in waiters {} }
                try await group.next()
                group.cancelAll()
            }
        }
    }

    @Test func `A holder makes way for a waiter`() async throws {
        async let former: Void = preview()
        for await _ in previews.stream {}
        try await locks.lock("preview").withLock { _ in calls.add("replaced") }
        try await former
        #expect(calls.all == ["replaced"])
    }

    /// Only compiled, since the server does not exist.
    func passwordClosure() throws -> LockService {
        var configuration = try RedisConfiguration(url: "rediss://db1")
        configuration.credentials = ServerCredentials(user: "locks") { try await accessToken() }
        let locks = LockService(try RedisStore(configuration))
        return locks
    }

    /// Only compiled: the other new settings.
    func settings(_ locks: inout LockConfiguration, _ redis: inout RedisConfiguration, _ limits: inout ZooKeeperLimits)
        -> LockOptions
    {
        locks.allowsBodiesOnEventLoop = true
        redis.restartGrace = .seconds(30)
        limits.sessionBytes = 2_000_000
        return LockOptions(cancelsWaitOnShutdown: true)
    }
}
