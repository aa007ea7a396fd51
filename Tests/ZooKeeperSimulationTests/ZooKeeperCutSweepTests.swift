import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperTestSupport

/// Every request of the protocol is cut, in every scene; with `DLOCK_SEEDS` also twice, the second time within the next
/// few requests.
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

    /// All scenes by the usual protocol, and the hand-over by each of the others; with `DLOCK_SEEDS` all of them.
    private static let cases = CutScene.allCases.flatMap { scene in
        let isUsual = scene == .handOver || SimulationSeeds.areMany
        return (isUsual ? Way.allCases : [.oneNode]).map { (scene, $0) }
    }

    @Test(arguments: cases)
    func `No promise breaks wherever a connection is cut once or twice`(_ scene: CutScene, _ way: Way) {
        ZooKeeperSimulation.expectSweep(of: scene, in: ZooKeeperScenario(scene, way.recipe, way.mode))
    }
}
