import Foundation
import Testing

@testable import ServerSupport

/// Redis Sentinel and Cluster with a server that fails in the middle of a step: an acquire, a renewal, a hand-over or a
/// release. `TopologyStep.play` injects the fault, and checks that two clients still get the lock in turn.
@Suite struct TopologyStepTests {
    /// By default the primary is killed once for each step and topology. The cases alternate between Redis and Valkey,
    /// and between a fault before and after the server has carried the request out. `scripts/chaos grid` sets
    /// `DLOCK_GRID_SERVER` to run every fault of every server.
    private static var steps: [TopologyStep] {
        if let kind = ProcessInfo.processInfo.environment["DLOCK_GRID_SERVER"].flatMap(ServerKind.init) {
            return TopologyStep.grid(on: kind)
        }
        return TopologyStep.Step.allCases.enumerated().flatMap { index, step in
            let isEven = index.isMultiple(of: 2)
            return [
                TopologyStep(topology: .sentinel, kind: isEven ? .system : .valkey9, step: step, isCarriedOut: isEven),
                TopologyStep(topology: .cluster, kind: isEven ? .valkey9 : .system, step: step, isCarriedOut: !isEven),
            ]
        }
    }

    @Test(arguments: steps)
    func `After a failure within a step, both clients get their turns, one at a time and with growing tokens`(
        _ step: TopologyStep
    ) async throws {
        try await step.play()
    }
}
