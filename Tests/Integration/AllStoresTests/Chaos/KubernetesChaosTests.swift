import DistributedLocks
import TestSupport
import Testing

@testable import KubernetesLocks
@testable import ServerSupport

/// Several processes contend for locks on a real Kubernetes API server, while random faults hit them, their connections
/// and the server. `ChaosRun` records what each process sees, and checks that history against the library's promises,
/// such as mutual exclusion. No holder or waiter may remain at the end.
///
/// A fault with `loss: .everything` destroys locks on purpose, so grants from before its end are exempt from the check.
@Suite struct KubernetesChaosTests {
    @Test func `No promise breaks under chaos on a Kubernetes API server and its etcd`() async throws {
        var options = ChaosOptions()
        (options.processes, options.ttl, options.duration) = (5, .seconds(4), max(options.duration, .seconds(25)))
        let (namespace, names) = (try await TestNamespace(), options.allNames)
        let cluster = namespace.cluster
        defer { cluster.remove() }
        // `clock-margin` is by how much the clocks of API servers may differ; the default is 10 s.
        try await namespace.with(namespace.url("clock-margin=0")) { locks, _ in
            // Only for runs of a minute or more, since one restart takes as long as a short run.
            let crashes = [
                ChaosFault("the API server crashed, and started again", begin: cluster.kill, end: cluster.restart),
                ChaosFault("etcd crashed, and started again", begin: cluster.etcd.kill, end: cluster.restart),
                ChaosFault("etcd stopped", begin: cluster.etcd.pause, end: cluster.etcd.resume),
            ]
            let faults = [
                ChaosFault("Leases deleted", loss: .everything) { _ in
                    for name in names { _ = try? await cluster.admin(.delete, "\(namespace.leases)/\(name)") }
                },
                ChaosFault("locks taken by force", loss: .everything) { _ in
                    for name in names { _ = try? await locks.forceRelease(name) }
                },
            ]
            try await ChaosRun.run(
                ProxiedHTTP.self,
                ports: [cluster.port],
                options,
                url: { (try? namespace.url(at: "https://\($0)", "timeout=2s&clock-margin=1s")) ?? "" },
                faults: faults + (options.duration < .seconds(60) ? [] : crashes),
                peers: [],
                remains: { try await locks.list().map { "\($0)" } }
            ).check()
        }
    }
}
