import TestSupport
import Testing

/// ``SimulationSeeds`` says which seeds run.
@Suite(.ownThread) struct RedisSimulationTests {
    @Test(.serialized, arguments: SimulationSeeds.chunks(usual: 50))
    func `The promises hold at any moment, all waiters get their locks, and no key is left behind`(
        _ seeds: Range<UInt64>
    ) async {
        await RedisSimulation.expectPromises(in: seeds)
    }

    @Test func `The same seed makes the same run`() async { await RedisSimulation.expectRepeatableRuns() }

    @Test func `A simulation leaves nothing in memory`() {
        for seed: UInt64 in 0..<10 { #expect(RedisSimulation.remains(of: seed) == []) }
    }

    @Test(.enabled(if: SimulationSeeds.story != nil))
    func `The run of DLOCK_STORY`() throws { try RedisSimulation.expectPromisesInGivenStory() }
}
