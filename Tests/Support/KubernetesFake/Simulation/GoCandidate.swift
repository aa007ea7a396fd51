import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import KubernetesLocks

/// A candidate in a leader election of client-go, right beside a server. It takes a Lease that has no holder, or whose
/// `spec` it has seen unchanged for its duration.
final class GoCandidate: SimulatedForeigner {
    let name: String
    let identity: String
    private unowned let simulation: KubernetesSimulation
    private var observed: (spec: JSON, since: Int64)?
    private var leadsUntil = Int64.min
    private var isGone = false

    init(_ simulation: KubernetesSimulation, name: String) {
        self.simulation = simulation
        self.name = name
        identity = "go-\(simulation.foreigners.count)"
    }

    var isLeading: Bool { simulation.now < leadsUntil }

    private var cluster: FakeCluster { simulation.cluster }
    private var ttl: Duration { simulation.conditions.leaseTime }
    private var lease: JSON? { cluster.servers[0].isDown ? nil : cluster.leases.objects[name] }

    func campaign(for duration: Duration) {
        poll()
        simulation.after(duration) { [weak self] in self?.leave() }
    }

    func take(_ output: SimulatedOutput) {}

    func leave() {
        // One that crashes leaves the Lease to its expiry.
        let releases = isLeading && simulation.chance(80)
        abandon()
        guard releases, var lease, lease["spec"]["holderIdentity"].string == identity else { return }
        lease["spec"]["holderIdentity"] = ""
        write(lease)
    }

    /// It no longer relies on the Lease.
    func abandon() {
        isGone = true
        leadsUntil = .min
    }

    private func poll() {
        guard !isGone else { return }
        simulation.after(ttl / 5) { [weak self] in self?.poll() }
        guard var lease, mayTake(lease["spec"]) else { return }
        lease["spec"]["holderIdentity"] = .string(identity)
        lease["spec"]["leaseDurationSeconds"] = .integer(ttl.components.seconds)
        lease["spec"]["renewTime"] = .string(UnixTime(microseconds: simulation.now / 1_000).microTime)
        write(lease)
        leadsUntil = simulation.now + (ttl * 2 / 3).nanoseconds
    }

    private func mayTake(_ spec: JSON) -> Bool {
        // It compares whole seconds.
        var spec = spec
        for key in ["renewTime", "acquireTime"] { spec[key] = .integer(UnixTime(spec[key])?.seconds ?? 0) }
        if observed?.spec != spec { observed = (spec, simulation.now) }
        guard let holder = spec["holderIdentity"].string, holder != identity, let observed else { return true }
        return observed.since + Duration.seconds(spec["leaseDurationSeconds"].integer ?? 0).nanoseconds < simulation.now
    }

    private func write(_ lease: JSON) {
        cluster.serve(FakeRequest(method: "PUT", name: name, body: lease, userAgent: "go"))
    }
}
