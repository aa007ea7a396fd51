import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake

/// ``SimulationSeeds`` says which seeds run.
@Suite(.ownThread) struct RedisSimulationTests {
    @Test(.serialized, arguments: SimulationSeeds.chunks(usual: 15))
    func `The promises hold at any moment, all waiters get their locks, and no key is left behind`(
        _ seeds: Range<UInt64>
    ) async {
        await RedisSimulation.expectPromises(in: seeds)
    }

    /// In the first two a replica that lags takes over, and the slot moves on at once. In the others a heartbeat comes
    /// late: after its slot has left the node and come back, or, in the last one, after the node has got a new client.
    @Test(arguments: [126_802, 134_463, 3_018_493, 4_020_763, 4_025_947])
    func `Runs that a long search has found keep the promises`(_ seed: UInt64) async {
        await RedisSimulation.expectPromises(in: seed..<seed + 1)
    }

    /// The first confirmation needs a new connection, and the server knows neither that script nor the release's.
    @Test func `A claim that is cancelled while replicas confirm its grant leaves no lock`() async {
        await RedisSimulation.expectPromises(in: 59_446..<59_447)
    }

    @Test func `A node that has missed the failover of the only shard is not taken for another cluster`() async {
        await RedisSimulation.expectPromises(in: 92_075..<92_076)
    }

    @Test func `Waiters are served in time after a slot has moved slowly`() async {
        await RedisSimulation.expectPromises(in: 63_957..<63_958)
    }

    @Test func `A reader goes on when its write to a busy history times out`() async {
        await RedisSimulation.expectPromises(in: 32_055..<32_056)
    }

    @Test(arguments: [1_174, 1_589, 2_949, 3_929, 4_489])
    func `A snapshot brings released locks back`(_ seed: UInt64) async {
        await RedisSimulation.expectPromises(in: seed..<seed + 1)
    }

    @Test func `The requests of bursts travel in batches`() {
        let runs = (0..<24 as Range<UInt64>).map { RedisSimulation(seed: $0) }.filter(\.conditions.hasBursts)
        for simulation in runs { simulation.run() }
        let counts = runs.map(\.checker.batches)
        #expect(runs.count > 4 && counts.reduce(0, +) > 2 * runs.count)
    }

    @Test(arguments: SimulationProperty.allCases)
    func `The simulation itself is sound`(_ property: SimulationProperty) async throws {
        try await RedisSimulation.expect(property)
    }
}
