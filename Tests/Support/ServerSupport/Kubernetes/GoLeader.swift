import Foundation
import TestSupport

/// The leader election of client-go, in `kube-scheduler`.
struct GoLeader: TestServer {
    let process: ServerProcess

    init(_ name: String, in namespace: TestNamespace, _ options: String...) async throws {
        process = try ServerProcess(hasTLS: false, disk: nil)
        try process.launch(
            [
                "env", "-i", TestCluster.program("kube-scheduler"), "--kubeconfig=\(namespace.cluster.kubeconfig())",
                "--secure-port=0",
                "--leader-elect", "--leader-elect-resource-namespace=\(namespace.name)",
                "--leader-elect-resource-name=\(name)",
            ] + options
        )
        try await waitUntil("a campaign", details: { log }) {
            log.contains("ttempting to acquire")
        }
    }

    var hasLed: Bool { log.contains("uccessfully acquired") }

    /// It releases its Lease, and exits.
    func resign() async throws { try await blocking { process.end(.asked) } }
}
