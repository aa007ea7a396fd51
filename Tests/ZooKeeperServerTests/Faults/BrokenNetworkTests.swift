import DistributedLocks
import DistributedLocksTesting
import HistoryChecking
import LinuxTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperServerSupport

/// Clients that want one lock all the time, over a network that breaks all the time. `DLOCK_SEEDS` says how many
/// schedules.
@Suite(.timeLimit(.minutes(3))) struct BrokenNetworkTests {
    private static let seeds = 0..<max(3, SimulationSeeds.asked / 10_000)
    private static let duration = Duration.seconds(6)

    @Test(arguments: seeds)
    func `Holders exclude each other, tokens grow, no node is left behind, and all clients go on`(_ seed: UInt64)
        async throws
    {
        var random = SeededGenerator(seed: seed)
        let recipe = [ZooKeeperRecipe.curator, .kazoo, .both][Int(seed % 3)]
        let options = SceneOptions(session: .seconds(1), requestTimeout: .milliseconds(800), recipe: recipe)
        let history = LockHistory()
        try await FaultScene.with(options) { scene in
            let direct = LockService(try FaultScene.makeStore(port: scene.server.port, scene.root, options))
            let locks = [try scene.lock, try direct.lock(FaultScene.name)]
            // A slow machine needs more time for as many grants.
            for _ in 0..<10 where history.grants <= 5 {
                let end = ContinuousClock.now + Self.duration
                await withTaskGroup { group in
                    for number in 0..<6 {
                        let lock = locks[number % 2]
                        var random = SeededGenerator(seed: random.next())
                        group.addTask { await Self.participate(lock, history, until: end, &random) }
                    }
                    await Self.disturb(scene.proxy, until: end, &random)
                }
            }
            history.finish()
            #expect(history.violations == [])
            #expect(history.grants > 5, "this schedule is not worth anything")
            await direct.close()
            await scene.service.drain()
            try await scene.waitUntilRemaining(0)
            try await scene.expectHealthy(after: history.lastToken(of: FaultScene.name))
        }
    }

    private static func participate(
        _ lock: DistributedLock,
        _ history: LockHistory,
        until end: ContinuousClock.Instant,
        _ random: inout SeededGenerator
    ) async {
        while ContinuousClock.now < end {
            let kind = Int.random(in: 0..<4, using: &random)
            let waitLimit = Duration.milliseconds(Int.random(in: 1...1_500, using: &random))
            // Some hold it for longer than a session lasts.
            let longest = Int.random(in: 0..<5, using: &random) == 0 ? 2_500 : 40
            let hold = Duration.milliseconds(Int.random(in: 0...longest, using: &random))
            let cancellation = kind == 3 ? waitLimit / 4 : nil
            await history.takeTurn(
                lock,
                waitLimit: kind == 0 ? .zero : waitLimit,
                hold: hold,
                cancelledAfter: cancellation
            )
        }
    }

    /// Breaks the network, and mends it again, again and again.
    private static func disturb(
        _ proxy: ZooKeeperProxy,
        until end: ContinuousClock.Instant,
        _ random: inout SeededGenerator
    ) async {
        func pause(_ range: ClosedRange<Int>) async {
            try? await Task.sleep(for: .milliseconds(Int.random(in: range, using: &random)))
        }
        while ContinuousClock.now < end {
            await pause(1...200)
            switch Int.random(in: 0..<6, using: &random) {
            case 0, 1: proxy.cut()
            case 2: proxy.stall()
            case 3: proxy.stall(.requests)
            case 4: proxy.stall(.replies)
            default: proxy.refuse()
            }
            // Sessions last for a second.
            await pause(Bool.random(using: &random) ? 1...100 : 200...1_800)
            proxy.flow()
            try? proxy.accept()
        }
    }
}
