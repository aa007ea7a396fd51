import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake

/// ``SimulationSeeds`` says which seeds run.
@Suite(.ownThread) struct ZooKeeperSimulationTests {
    @Test(.serialized, arguments: SimulationSeeds.chunks(usual: 12))
    func `The promises hold at any moment, all waiters get their locks, and no node is left behind`(
        _ seeds: Range<UInt64>
    ) async {
        await ZooKeeperSimulation.expectPromises(in: seeds)
    }

    @Test func `A pool's caller can see a loss in a pause between the grant and its work`() async {
        await ZooKeeperSimulation.expectPromises(in: 5_977..<5_978)
    }

    @Test(arguments: SimulationProperty.allCases)
    func `The simulation itself is sound`(_ property: SimulationProperty) async throws {
        try await ZooKeeperSimulation.expect(property)
    }
}
