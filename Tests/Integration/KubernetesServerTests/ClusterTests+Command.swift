import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import KubernetesLocks
@testable import ServerSupport

// Runs `dlock`, configured as in a pod, and the example manifests against a real Kubernetes API server.
extension ClusterTests {
    /// A `dlock` with the service account files and the environment variables that it would have in a pod.
    private func pod(in namespace: TestNamespace) -> CommandLineTool {
        var tool = CommandLineTool(store: "kubernetes:?timeout=20s&service-account=\(namespace.folder)")
        tool.environment = [
            "KUBECONFIG": "", "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": "\(namespace.cluster.port)",
        ]
        return tool
    }

    @Test func `Pods elect a leader, survive its kill, and show in kubectl`() async throws {
        let namespace = try await TestNamespace(verbs: [.get, .create, .update, .watch])
        let tool = pod(in: namespace)
        var pods: [RunningProcess] = []
        for count in 0..<3 {
            pods.append(try tool.start("lead", "--ttl", "1h", "scheduler", "-c", "echo up; read line"))
            if count == 0 {
                try await pods[0].waitForOutput("up")
            } else {
                try await pods[count].waitForErrors("waiting")
            }
        }
        pods[0].signal(SIGKILL)
        try await pods[1].waitForOutput("up")
        let shown = try await RunningProcess(namespace.cluster.kubectl("get", "leases", "-n", namespace.name))
            .finished()
        // kubectl shows the Lease's holder, whose identity has the pid of the new leader.
        #expect(shown.output.contains("_\(pods[1].processID)_dlock-"), "\(shown)")
        for pod in pods.dropFirst() { try await pod.release() }
    }

    @Test func `Jobs, pools, sequences and pipelines work on Kubernetes`() async throws {
        let script = """
            for n in 1 2; do dlock run --slot v1 job echo job $n; done
            for n in 5 3; do dlock run --record --sequence $n --also db Deploy/1 echo deploy $n; done
            dlock history Deploy/1 | grep -c 'exit code 0'
            lease=$(dlock acquire --ttl 1h --one-of 0,1,2 --count 2 gpu)
            dlock run --one-of 0,1,2 gpu printenv DLOCK_RESOURCE
            dlock run --lease "$lease" printenv DLOCK_RESOURCE
            dlock list | head -1
            dlock release "$lease" && dlock list
            """
        let end = try await pod(in: TestNamespace()).shell(script)
        #expect(end.exitCode == 0 && end.output == "job 1\ndeploy 5\n1\n2\n0,1\ngpu: 2 resources taken\n", "\(end)")
    }

    @Test func `The members of the JSON output are those listed on Kubernetes`() async throws {
        let tool = try await pod(in: TestNamespace())
        var lines = try await tool.lockFields(in: "Kubernetes")
        lines.formUnion(try await tool.sequenceFields(in: "Kubernetes"))
        lines.formUnion(try await tool.serverFields(in: "Kubernetes"))
        try InterfaceList.kubernetesJSON.expect(lines)
    }

    /// The server must accept all 12 objects of the example manifests without a warning.
    @Test func `The examples are admitted in a restricted namespace`() async throws {
        let namespace = try await TestNamespace()
        let words = try namespace.cluster.kubectl(
            "create",
            "--warnings-as-errors",
            "-n",
            namespace.name,
            "-f",
            "\(PackageRoot.path)/Examples/kubernetes"
        )
        let end = try await RunningProcess(words).finished()
        #expect(end.exitCode == 0 && end.output.split(separator: "\n").count == 12, "\(end)")
    }
}
