import DistributedLocks
import DistributedLocksTesting
import NIOCore
import NetworkTestSupport
import TestSupport

@testable import ZooKeeperLocks

/// Processes that use the real store on a simulated ensemble, and all that can go wrong with it.
final class ZooKeeperSimulation: StoreSimulation, SeededSimulation {
    let setup: SimulationPlan<ZooKeeperScenario>
    let zooKeeper: FakeZooKeeper
    private lazy var ownChecker = ZooKeeperChecker(self)

    init(_ plan: SimulationPlan<ZooKeeperScenario>, isTraced: Bool) {
        setup = plan
        zooKeeper = FakeZooKeeper(plan.conditions.ensemble)
        zooKeeper.lies = plan.flaw?.lies ?? []
        super.init(zooKeeper, plan, isTraced: isTraced)
    }

    /// Where the nodes of a name are.
    func paths(of name: String) -> LockNodes {
        LockNodes("/top/locks/\(name)", recipe: conditions.configuration.recipe)
    }

    override var checker: ZooKeeperChecker { ownChecker }

    override func addProcess() { _ = ZooKeeperProcess(self) }

    override func beginTroubles() {
        if flaw == nil, conditions.has(.requests) { ZooKeeperChaos(simulation: self).spoilFirstLocks() }
        plan { ZooKeeperChaos(simulation: self).make($0) }
    }

    override func repair() {
        zooKeeper.faults = []
        zooKeeper.handshakeFaults = []
        ZooKeeperServerTrouble(simulation: self).repair()
    }

    override func look() {
        if flaw == .deletesNothing { zooKeeper.pretendToDelete() }
        super.look()
    }

    /// The first lock is one of readers and writers, the second one also a semaphore.
    override func nextMode(of name: String) -> LockMode {
        guard conditions.isMixed, chance(70) else { return .exclusive }
        let modes = conditions.configuration.recipe.modes
        return name == conditions.names[0] && modes.contains(.shared) || !modes.contains(.permit)
            ? .shared : .permit(of: 2)
    }

    override var sceneMode: LockMode { conditions.sceneMode }

    /// The order in which a process sets several watches again is not always the same.
    override func mayEnd(within messages: [ByteBuffer]) -> Bool {
        messages.count { $0.getInteger(at: $0.readerIndex + 4, as: Int32.self) == Xid.event } < 2
    }

    /// The processes, also those that were killed.
    var zooKeeperProcesses: [ZooKeeperProcess] { processes.compactMap { $0 as? ZooKeeperProcess } }
}

extension FakeZooKeeper {
    /// The next request to delete something is answered as if that had been done.
    fileprivate func pretendToDelete() {
        let fault = FakeFault(action: .fail(.ok), code: .delete)
        if !faults.contains(where: { $0.action == fault.action && $0.code == fault.code }) { faults.append(fault) }
    }
}
