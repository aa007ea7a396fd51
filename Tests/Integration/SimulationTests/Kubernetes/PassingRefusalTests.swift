import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import KubernetesFake
@testable import KubernetesLocks
@testable import NetworkTestSupport
@testable import TestSupport

/// Simulations in which the Kubernetes API servers refuse requests. A client must outlast a refusal that passes by
/// itself, and give up on one that points to a wrong configuration.
///
/// `simulation.at(time, n)` acts in process n, and `after` acts outside the processes; both count from the start.
/// `storm` is the length of the active phase. `violation` is the first broken guarantee that the simulation's checker
/// has found, such as two exclusive holders. `want` requests a lock, and holds it `for` a time. The name in `troubles`
/// injects no fault: it only turns off the checks that assume a run without faults.
@Suite(.ownThread) struct PassingRefusalTests {
    private func makeSimulation(for seconds: Int) -> KubernetesSimulation {
        var conditions = KubernetesConditions(storm: .seconds(seconds))
        conditions.troubles = ["given refusals"]
        return KubernetesSimulation(script: conditions)
    }

    private func refuse(with response: FakeResponse, in seconds: Range<Int>, _ simulation: KubernetesSimulation) {
        for server in simulation.cluster.servers.indices {
            simulation.after(.seconds(seconds.lowerBound)) { simulation.cluster.servers[server].refusal = response }
            simulation.after(.seconds(seconds.upperBound)) { simulation.cluster.servers[server].refusal = nil }
        }
    }

    /// Runs the simulation, expects no violation, and returns the number of grants.
    private func grants(in simulation: KubernetesSimulation) -> Int {
        simulation.run()
        #expect(simulation.violation == nil)
        return simulation.checker.grants
    }

    /// The servers refuse with `status` for the first `seconds`. `expected` is the number of grants: a short 403 is
    /// retried, but a long one or a 401 fails the request.
    @Test(arguments: [(403, 8, true, 1), (403, 3, false, 1), (403, 15, true, 0), (401, 3, true, 0)])
    func `A new client waits out the 403 of a starting server, but not a missing Role or a wrong token`(
        status: Int,
        seconds: Int,
        mayWait: Bool,
        expected: Int
    ) {
        let simulation = makeSimulation(for: 30)
        refuse(with: .failure(status, "Refused"), in: 0..<seconds, simulation)
        simulation.at(.zero, 0) { $0.want("a", waitLimit: mayWait ? nil : .zero, for: .zero) }
        #expect(grants(in: simulation) == expected)
    }

    @Test func `A waiter outlasts five minutes of 401`() {
        let simulation = makeSimulation(for: 360)
        simulation.at(.zero, 0) { $0.want("a", waitLimit: nil, for: .seconds(100)) }
        simulation.at(.seconds(3), 1) { $0.want("a", waitLimit: nil, for: .zero) }
        refuse(with: .failure(401, "Unauthorized"), in: 6..<306, simulation)
        #expect(grants(in: simulation) == 2)
        // The clients back off: they send fewer requests than the refusal has seconds.
        #expect(simulation.cluster.cuts.requests < 300)
    }

    @Test func `A release is retried through a period of 401 replies`() {
        let simulation = makeSimulation(for: 60)
        simulation.at(.zero, 0) { $0.want("a", waitLimit: nil, for: .seconds(5), ttl: .seconds(600)) }
        refuse(with: .failure(401, "Unauthorized"), in: 4..<40, simulation)
        simulation.at(.seconds(50), 1) { $0.want("a", waitLimit: .zero, for: .zero) }
        #expect(grants(in: simulation) == 2)
    }

    /// Two unused Lease objects fill the namespace's quota. A third lock is granted only if the client may delete them.
    @Test(arguments: [(100, 2), (700, 3)])
    func `A full quota is swept, once its Leases have been idle for ten minutes`(second: Int, expected: Int) {
        let simulation = makeSimulation(for: 720)
        simulation.cluster.leases.quota = 2
        for name in ["x", "y"] { simulation.at(.zero, 0) { $0.want(name, waitLimit: nil, for: .zero) } }
        simulation.at(.seconds(second), 1) { $0.want("z", waitLimit: .zero, for: .zero) }
        #expect(grants(in: simulation) == expected)
    }
}
