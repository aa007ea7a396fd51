import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake

/// Simulations are worth something only if mistakes are found.
@Suite(.serialized, .ownThread) struct ZooKeeperFlawTests {
    @Test(arguments: ZooKeeperFlaw.allCases)
    func `Each flaw is found`(_ flaw: ZooKeeperFlaw) async throws {
        let found = await ZooKeeperSimulation.first(of: flaw.firstSeed..<flaw.firstSeed + 1_000, with: flaw) {
            simulation in
            !flaw.showsInTheEnd || simulation.conditions.leaseTime <= .milliseconds(1_500)
        }
        let failed = try #require(found, "the flaw was not found")
        print("\(flaw) is found with seed \(failed.seed); the search began with \(flaw.firstSeed)")
        guard !flaw.showsInTheEnd else {
            let sound = ZooKeeperSimulation(SimulationPlan(failed.conditions, seed: failed.seed), isTraced: false)
            sound.run()
            #expect(sound.violation == nil, "the liveness limit is too short")
            return
        }
        // The next test repeats one run in any case.
        guard SimulationSeeds.areMany else { return }
        #expect(ZooKeeperSimulation.failure(in: failed.executedRun, flaw)?.violation == failed.violation)
    }

    @Test func `A run that fails is made smaller, and the report says how to repeat it`() async throws {
        try await ZooKeeperSimulation.expectSmallerRun(with: .earlyToken, firstSeed: 2)
    }
}
