import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake

/// Every request of some scenes is cut; with `DLOCK_SEEDS` of all scenes, and also twice.
@Suite(.ownThread) struct KubernetesCutSweepTests {
    @Test(arguments: SimulationSeeds.areMany ? CutScene.allCases : [.busy, .timeout, .forcedRelease])
    func `No promise breaks wherever a connection is cut once or twice`(_ scene: CutScene) {
        var conditions = KubernetesConditions(storm: scene.duration)
        conditions.leaseTime = .seconds(4)
        conditions.troubles = scene.troubles
        KubernetesSimulation.expectSweep(of: scene, in: conditions)
    }
}
