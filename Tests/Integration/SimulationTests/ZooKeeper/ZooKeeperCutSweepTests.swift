import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// Every request is cut, until the scene is idle. With `DLOCK_SEEDS` also after that, and twice.
@Suite(.ownThread) struct ZooKeeperCutSweepTests {
    /// A protocol of the store. The only permit of a semaphore is a lock by another protocol.
    enum Way: CaseIterable {
        case oneNode, twoNodes, permit, kazooPermit

        var recipe: ZooKeeperRecipe {
            switch self {
            case .oneNode, .permit: .curator
            case .twoNodes: .both
            case .kazooPermit: .kazooSemaphore
            }
        }
        var mode: LockMode { self == .permit || self == .kazooPermit ? .permit(of: 1) : .exclusive }
    }

    /// The basic scenes by the default protocol; with `DLOCK_SEEDS` all scenes by all protocols.
    private static let cases: [(CutScene, Way)] =
        SimulationSeeds.areMany
        ? CutScene.allCases.flatMap { scene in Way.allCases.map { (scene, $0) } }
        : [CutScene.uncontended, .busy, .behindHolder, .handOver, .timeout, .cancellation].map { ($0, .oneNode) }

    @Test(arguments: cases)
    func `No promise breaks wherever a connection is cut once or twice`(_ scene: CutScene, _ way: Way) {
        ZooKeeperSimulation.expectSweep(of: scene, in: ZooKeeperScenario(scene, way.recipe, way.mode))
    }

    @Test func `No promise breaks wherever a SASL login is cut`() {
        var scenario = ZooKeeperScenario(.uncontended, .curator)
        scenario.requireSASL()
        ZooKeeperSimulation.expectSweep(of: .uncontended, in: scenario)
    }
}
