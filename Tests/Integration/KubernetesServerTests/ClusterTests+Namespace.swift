import DistributedLocks
import TestSupport
import Testing

@testable import KubernetesLocks
@testable import ServerSupport

extension ClusterTests {
    @Test func `A status says that the namespace is missing, and asks only once about one that exists`() async throws {
        let namespace = try await TestNamespace()
        let url = "kubernetes://missing?timeout=20s&kubeconfig=\(try namespace.cluster.kubeconfig())"
        try await namespace.with(url) { locks, _ in
            let reason = "the namespace \"missing\" does not exist"
            await expectError("storeFailed", saying: reason) { try await locks.status(of: "a") }
            await expectError("storeFailed", saying: reason) { try await locks.list() }
        }
        try await namespace.withProxy { locks, _, proxy in
            for name in ["a", "b"] {
                let status = try await locks.status(of: name)
                #expect(status.isIdle)
            }
            #expect(proxy.requests.count { $0.hasPrefix("GET /api/v1/namespaces/") } == 1)
        }
    }

    @Test func `A creation that a quota refuses sweeps, and says what to do`() async throws {
        let namespace = try await TestNamespace()
        let cluster = namespace.cluster
        var idle = LeaseObject.empty(try LockName("a"))
        idle["metadata"]["annotations"][Annotation.key] = "dlock-record 1\nYQ== 1 5 0 -"
        try await cluster.admin(.create, namespace.leases, idle)

        // No controller counts here, so the quota stays full.
        let quotas = "/api/v1/namespaces/\(namespace.name)/resourcequotas"
        let one: JSON = ["count/leases.coordination.k8s.io": "1"]
        var quota = try await cluster.admin(.create, quotas, ["metadata": ["name": "q"], "spec": ["hard": one]])
        quota["status"] = ["hard": one, "used": one]
        try await cluster.admin(.update, quotas + "/q/status", quota)

        try await namespace.with { locks, _ in
            var attempt = 0
            try await waitUntil("the quota") {
                // Until the server has seen the quota, an attempt creates its Lease.
                attempt += 1
                let lock = try locks.lock("b\(attempt)")
                let error = await LockError.thrown { try await lock.acquire(timeout: .seconds(1)) }
                return error?.kind == "denied" && error?.description.contains("raise the quota") == true
            }
            try await waitUntil("the sweep") { try await cluster.admin(.get, namespace.leases + "/a") == .null }
        }
    }
}
