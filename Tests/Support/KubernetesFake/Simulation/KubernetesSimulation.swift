import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import KubernetesLocks

/// Processes that use the real store on a ``FakeCluster``, and all that can go wrong with it.
final class KubernetesSimulation: StoreSimulation, SeededSimulation {
    let setup: SimulationPlan<KubernetesConditions>
    let cluster = FakeCluster(coding: BodyTable().coding)
    /// No server starts before this time.
    var restoreEnd: Int64 = 0
    private lazy var ownChecker = KubernetesChecker(self)

    init(_ plan: SimulationPlan<KubernetesConditions>, isTraced: Bool) {
        setup = plan
        cluster.webhook = plan.conditions.webhook
        super.init(cluster, plan, isTraced: isTraced)
    }

    /// A run without random requests: a test adds its own with ``at(_:_:_:)``.
    convenience init(script conditions: KubernetesConditions, seed: UInt64 = 1) {
        var plan = SimulationPlan(conditions, seed: seed)
        plan.plannedRun.requests = 0
        self.init(plan, isTraced: false)
    }

    /// Has a process do something.
    func at(_ time: Duration, _ process: Int, _ action: @escaping (StoreProcess) -> Void) {
        after(time) { [self] in action(storeProcesses[process]) }
    }

    override var checker: KubernetesChecker { ownChecker }

    override var cutsMessages: Bool { true }

    override func addProcess() { _ = KubernetesProcess(self) }

    override func beginTroubles() { plan { KubernetesChaos(simulation: self).make($0) } }

    override func repair() { KubernetesChaos(simulation: self).repair() }

    /// A late write can still arrive, and a dead connection is noticed only by its timeout.
    override var aftermath: Duration {
        (conditions.has(.lateWrites) ? conditions.leaseTime * 2 : .zero) + conditions.configuration.requestTimeout
    }

    /// Long ones are renewed several times.
    override func longestHold() -> Duration {
        let ttl = conditions.leaseTime
        return chance(70) ? ttl / 5 : chance(60) ? ttl : ttl * 3
    }

    /// The first lock is one of readers and writers, the second one also a semaphore.
    override func nextMode(of name: String) -> LockMode {
        guard conditions.isMixed, chance(70) else { return .exclusive }
        return name == conditions.names[0] ? .shared : .permit(of: 2)
    }

    override func keepsNext() -> Bool { chance(4) }

    override func run() {
        cluster.onChange = { [unowned self] in checker.stored($0) }
        cluster.onResponse = { [unowned self] connection, request, response in
            note("\(sender(on: connection)) \(request.method) \(request.name ?? "") → \(response.status)")
        }
        super.run()
    }

    private func sender(on connection: Int) -> String {
        openLinks.first { $0.connection == connection }.map { "c\($0.process.number)" } ?? "a closed connection"
    }
}
