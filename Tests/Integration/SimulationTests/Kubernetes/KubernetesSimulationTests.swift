import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake

/// ``SimulationSeeds`` says which seeds run.
@Suite(.ownThread) struct KubernetesSimulationTests {
    @Test(.serialized, arguments: SimulationSeeds.chunks(usual: 12))
    func `The promises hold at any moment, all waiters get their locks, and no claim is left behind`(
        _ seeds: Range<UInt64>
    ) async {
        await KubernetesSimulation.expectPromises(in: seeds)
    }

    @Test func `Closing withdraws a waiter even while a renewal is overdue`() async {
        await KubernetesSimulation.expectPromises(in: 1_567..<1_568)
    }

    @Test func `A holder whose change of mode finds it lost is forgotten, also while reads are throttled`() async {
        await KubernetesSimulation.expectPromises(in: 19_970..<19_971)
    }

    @Test func `Dead waiters cost at most 15 s, although slow writes have given them long lifetimes`() async {
        await KubernetesSimulation.expectPromises(in: 9_930..<9_931)
    }

    @Test func `A restored backup does not bring back the token of a grant whose reply was lost`() async {
        await KubernetesSimulation.expectPromises(in: 1_456..<1_457)
    }

    @Test(arguments: SimulationProperty.allCases)
    func `The simulation itself is sound`(_ property: SimulationProperty) async throws {
        try await KubernetesSimulation.expect(property)
    }
}
