import Dispatch
import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing
import Workload

@testable import ServerSupport

/// Two clients contend for locks on a real server, and the network of one breaks all the time. Holders must exclude
/// each other, every call must end, and no claim (holder or waiter) may remain.
///
/// `scene.service` is the client behind the breaking proxy, `scene.network`. A `Workload` makes random calls of the
/// API, and the `BodyChecker` judges the bodies: the closures that ran under a lock.
@Suite(.timeLimit(.minutes(30))) struct BrokenNetworkTests {
    /// One seed, or one for every 10,000 that `DLOCK_SEEDS` asks of the simulations.
    private static let seeds = 0..<max(1, SimulationSeeds.asked / 10_000)
    private static let lease = Duration.seconds(1)

    @Test(arguments: Scenario.brokenNetwork.stores, seeds)
    func `On a broken network bodies exclude each other, every call ends, and both clients go on`(
        _ store: TestedStore,
        _ seed: UInt64
    )
        async throws
    {
        let client = ClientOptions(lease: Self.lease, requestTimeout: .milliseconds(800))
        try await store.withScene(client: client) { scene in
            var random = SeededGenerator(seed: seed)
            // A body may go on for `forceDelay` after a forced release, since its holder learns of that late.
            let checker = Shared(BodyChecker(forceDelay: Self.lease * 3))
            try await scene.target.withService(client) { direct in
                let workloads = [scene.service, direct].enumerated().map { number, service in
                    Workload(service, process: "\(number)", .init(lease: Self.lease), now: Self.now) { event in
                        checker.withLock { $0.take(event) }
                    }
                }
                // At least 10 rounds, and more until there were 20 holds, which takes longer on a slow machine.
                var rounds = 0
                while rounds < 10 || checker.withLock({ $0.holdCount < 20 }) && rounds < 200 {
                    rounds += 1
                    try await disturb(scene.network, workloads, &random)
                }
                for workload in workloads { workload.shutDown() }
                try await waitUntil("the end of all calls", details: { "\(workloads.map(\.pending))" }) {
                    workloads.allSatisfy(\.pending.isEmpty)
                }
                #expect(checker.withLock { $0.violations } == [])
                #expect(checker.withLock { $0.holdCount } >= 20, "this run is not worth anything")
                for service in [scene.service, direct] { try await service.lock("job").waitForTurn() }
            }
            try await waitUntil("the end of all claims") { try await scene.other.list().isEmpty }
        }
    }

    @Test(arguments: Scenario.brokenNetwork.stores)
    func `On a broken network holders exclude each other, tokens grow, and nothing is left`(_ store: TestedStore)
        async throws
    {
        let client = ClientOptions(lease: Self.lease, requestTimeout: .milliseconds(800))
        for seed in Self.seeds.dropLast() {
            try await store.withScene(client: client) { try await $0.contendOnBrokenNetwork(seed: seed) }
        }
    }

    @Sendable private static func now() -> Int64 { Int64(DispatchTime.now().uptimeNanoseconds) }

    /// Makes calls, breaks the network, and mends it again.
    private func disturb(_ network: any Network, _ workloads: [Workload], _ random: inout SeededGenerator) async throws
    {
        for _ in 0..<6 {
            for workload in workloads { workload.step(seed: random.next(), limit: 5) }
            try await Task.sleep(for: .milliseconds(Int.random(in: 1...60, using: &random)))
        }
        try await network.breakForAWhile(&random)
    }
}
