import DistributedLocksTesting
import Testing

/// A simulated run is a seed, limits, and the kinds of fault ("troubles") that it may inject. Its text must parse back
/// to the same run, so that a failed run can be repeated.
@Suite struct SimulatedRunTests {
    @Test(
        arguments: [
            SimulatedRun(seed: 0),
            SimulatedRun(seed: .max, processes: 4, requests: 0, faults: 12, troubles: ["cuts", "pauses"]),
            SimulatedRun(seed: 17, processes: 2, requests: 9, troubles: ["cuts"]),
        ]
    )
    func `A run is read from its own text`(_ run: SimulatedRun) {
        #expect(SimulatedRun(run.description) == run)
    }

    @Test func `The text of a run lists its fields and troubles in a fixed order`() {
        let run = SimulatedRun(seed: 17, processes: 2, requests: 9, faults: 3, troubles: ["pauses", "cuts"])
        #expect(run.description == "seed=17 processes=2 requests=9 faults=3 troubles=cuts,pauses")
    }

    @Test(arguments: ["", "17", "seed=x", "processes=2", "seed=1 processes=", "seed=1 faults=x", "seed=1 colour=red"])
    func `Malformed text is not read as a run`(_ text: String) {
        #expect(SimulatedRun(text) == nil)
    }
}
