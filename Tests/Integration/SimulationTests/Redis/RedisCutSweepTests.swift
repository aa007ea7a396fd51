import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake

/// Every command is cut, in every scene, until it is idle. With `DLOCK_SEEDS` also after that, and twice.
@Suite(.ownThread) struct RedisCutSweepTests {
    /// The scenes, and those with a replica that has to confirm; without `DLOCK_SEEDS` only one of these.
    private static let cases: [(CutScene, Int)] =
        CutScene.allCases.map { ($0, 0) }
        + (SimulationSeeds.areMany ? CutScene.allCases : [.handOver]).map { ($0, 1) }

    @Test(arguments: cases)
    func `No promise breaks wherever a connection is cut once or twice`(_ scene: CutScene, _ replicas: Int) {
        RedisSimulation.expectSweep(of: scene, in: RedisConditions(scene, replicas: replicas))
    }

    @Test(arguments: [(CutScene.uncontended, RedisFlaw.forgottenGrant), (.handOver, .unconditionalRelease)])
    func `A flaw that a scene shows only with a cut is found`(_ scene: CutScene, _ flaw: RedisFlaw) {
        RedisSimulation.expectSweep(of: scene, in: RedisConditions(scene, replicas: 0, flaw: flaw), flaw: flaw)
    }
}
