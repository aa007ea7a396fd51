import DistributedLocks
import DistributedLocksTesting
import HistoryChecking
import LinuxTestSupport
import TestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport

@Suite struct RandomScheduleTests {
    private static let ttl = Duration.milliseconds(400)
    private static let runsPerChunk = 40
    private static let chunks = 0..<max(6, SimulationSeeds.asked / 1_000)

    @Test(arguments: chunks)
    func `Random schedules on a broken network never give two holders, and leave nothing behind`(_ chunk: UInt64)
        async throws
    {
        let kind = ServerKind.allCases[Int(chunk) % ServerKind.allCases.count]
        var granted = 0
        try await TestRedisServer.with(kind) { server in
            try await RedisProxy.with(server) { proxy in
                for run in 0..<Self.runsPerChunk {
                    let seed = chunk * 1_000 + UInt64(run)
                    granted += try await Self.run(seed, server, proxy)
                }
            }
        }
        #expect(granted > Self.runsPerChunk, "\(granted) grants: these schedules are not worth anything")
    }

    /// - Returns: How often a lock was held.
    private static func run(_ seed: UInt64, _ server: TestRedisServer, _ proxy: RedisProxy) async throws -> Int {
        var random = SeededGenerator(seed: seed)
        let names = ["\(seed)/a", "{\(seed)}/b"]
        let history = LockHistory()
        let services = try (0..<3).map { _ in
            FaultScene.makeService(try FaultScene.makeStore(port: proxy.port), ttl: ttl)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for task in 0..<9 {
                var random = SeededGenerator(seed: random.next())
                let service = services[task % services.count]
                group.addTask { try await participate(service, names, history, &random) }
            }
            for _ in 0..<Int.random(in: 0...3, using: &random) {
                try? await Task.sleep(for: .milliseconds(Int.random(in: 1...60, using: &random)))
                proxy.cut()
            }
            try await group.waitForAll()
        }
        try await expectRest(seed, names, server, services, history)
        for service in services { await service.close() }
        return history.grants
    }

    private static func participate(
        _ service: LockService,
        _ names: [String],
        _ history: LockHistory,
        _ random: inout SeededGenerator
    ) async throws {
        for _ in 0..<4 {
            let name = names[Int.random(in: 0..<names.count, using: &random)]
            let kind = Int.random(in: 0..<4, using: &random)
            let waitLimit = Duration.milliseconds(Int.random(in: 1...150, using: &random))
            let hold = Duration.milliseconds(Int.random(in: 0...15, using: &random))
            let limit = kind == 0 ? .zero : kind == 1 ? waitLimit : .seconds(5)
            let cancellation = kind == 3 ? waitLimit / 2 : nil
            await history.takeTurn(try service.lock(name), waitLimit: limit, hold: hold, cancelledAfter: cancellation)
        }
    }

    /// After a lease all locks are free, all queues are empty, every client can go on, and tokens have increased.
    private static func expectRest(
        _ seed: UInt64,
        _ names: [String],
        _ server: TestRedisServer,
        _ services: [LockService],
        _ history: LockHistory
    ) async throws {
        try await waitUntil("an empty server after seed \(seed)", within: ttl + .seconds(5)) {
            try await server.remainsOfLocks().isEmpty
        }
        history.finish()
        #expect(history.violations.isEmpty, "seed \(seed):\n\(history.timeline)")
        for (index, service) in services.enumerated() {
            let name = names[index % names.count]
            let token = try await service.lock(name).waitForTurn()
            if let last = history.lastToken(of: name) { #expect(token > last, "seed \(seed)") }
        }
        try await server.command(["FLUSHALL"])
    }
}
