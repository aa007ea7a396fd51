import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake

/// Simulations are worth something only if mistakes are found.
@Suite(.serialized, .ownThread) struct RedisFlawTests {
    @Test(arguments: RedisFlaw.allCases)
    func `The checker finds each flaw`(_ flaw: RedisFlaw) async throws {
        let found = await RedisSimulation.first(of: flaw.firstSeed..<1_000, with: flaw) { _ in true }
        let failed = try #require(found, "the flaw was not found")
        print("\(flaw) is found with seed \(failed.seed); the search began with \(flaw.firstSeed)")
        // The next test repeats one run in any case.
        guard SimulationSeeds.areMany else { return }
        #expect(RedisSimulation.failure(in: failed.executedRun, flaw)?.violation == failed.violation)
    }

    @Test func `A run that fails is made smaller, and the report says how to repeat it`() async throws {
        let flaw = RedisFlaw.unconditionalAcquire
        try await RedisSimulation.expectSmallerRun(with: flaw, firstSeed: flaw.firstSeed)
    }
}
