import Foundation
import Testing

@testable import ServerSupport

/// Sentinels and a cluster whose parts fail in the middle of a step.
@Suite struct TopologyStepTests {
    /// The primary is killed once at a step of each kind; `scripts/chaos grid` has all faults of all parts.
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
