import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import KubernetesLocks
@testable import ServerSupport

extension ClusterTests {
    @Test func `The files of a kubeconfig in YAML are found beside their entry, and reread`() async throws {
        // Skips the test without kubectl.
        _ = try await TestCluster.shared()
        let folders = (0..<3).map { _ in TemporaryFolder() }
        let clusters = """
            clusters: [{name: c, cluster: {server: "https://127.0.0.1:1", certificate-authority: file}}]
            contexts: [{name: files, context: {cluster: c, user: files}}, {name: exec, context: {cluster: c, user: exec}}]
            """
        let users = """
            users:
            - {name: files, user: {tokenFile: file, client-certificate: file, client-key: file}}
            - {name: exec, user: {exec: {command: ./plugin}}}
            """
        for (index, folder) in folders.enumerated() {
            try folder.write(index == 0 ? clusters : users, to: "config")
            try folder.write("\(index)", to: "file")
        }
        _ = try folders[1].file("plugin", "#!/bin/sh\n" + #"echo '{"status":{"token":"printed"}}'"#, mode: 0o700)
        let variables = [
            "KUBECONFIG": "/dev/null:\(folders.map { $0.file("config") }.joined(separator: ":"))",
            "HOME": folders[0].path,
            "PATH": String(TestCluster.program("kubectl").dropLast("/kubectl".count)),
        ]
        func source(_ context: String) throws -> CredentialSource? {
            try Cluster(.isolated("kubernetes:?context=\(context)", variables), clock: .continuous).source
        }
        #expect(try source("exec")?.load(on: .continuous).token == "printed")
        let files = try #require(try source("files"))
        #expect(try files.load(on: .continuous).token == "1")
        try folders[0].write("new CA", to: "file")
        try folders[1].write("new", to: "file")
        let contents = try files.load(on: .continuous).tls?.contents.mapValues { String(decoding: $0, as: UTF8.self) }
        #expect(contents == ["certificate-authority": "new CA", "client-certificate": "new", "client-key": "new"])
    }

    /// With a comment, the JSON is YAML.
    @Test(arguments: ["", "# YAML"])
    func `A kubeconfig may be a pipe`(firstLine: String) async throws {
        let namespace = try await TestNamespace()
        let tool = CommandLineTool(store: "kubernetes://\(namespace.name)?timeout=20s")
        let script = """
            PATH=$PATH:$(dirname "\(TestCluster.program("kubectl"))")
            echo "\(firstLine)" | cat - "\(try namespace.cluster.kubeconfig())" |
                KUBECONFIG=/dev/stdin dlock run --ttl 1h a -- true
            """
        let finished = try await tool.shell(script)
        #expect(finished.exitCode == 0, "\(finished.errors)")
    }

    @Test func `A run keeps its context and namespace when the current context changes`() async throws {
        let namespace = try await TestNamespace()
        let path = try namespace.cluster.kubeconfig()
        var file = try #require(JSON(parsing: try Data(contentsOf: URL(fileURLWithPath: path))))
        file["contexts"] = .array([
            ["name": "test", "context": ["cluster": "c", "user": "u", "namespace": .string(namespace.name)]],
            ["name": "other", "context": ["cluster": "c", "user": "u"]],
        ])
        try file.text.write(toFile: path, atomically: true, encoding: .utf8)
        var tool = CommandLineTool(store: "kubernetes:?timeout=20s")
        tool.environment = ["KUBECONFIG": path, "DLOCK": CommandLineTool.path]
        let script = """
            "$DLOCK" status --inside a && "$DLOCK" status --store "$DLOCK_HELD_STORE" --inside b &&
                "$DLOCK" run --store "$DLOCK_HELD_STORE" c -- "$DLOCK" status --inside c
            echo $? "$DLOCK_HELD_STORE"; read line
            """
        let holder = try tool.start("run", "--ttl", "1h", "--also", "b", "a", "--", "sh", "-c", script)
        try await holder.waitForOutput("0 kubernetes://\(namespace.name)?context=test&timeout=20s\n")
        file["current-context"] = "other"
        try file.text.write(toFile: path, atomically: true, encoding: .utf8)
        holder.signal(SIGKILL)
        try await namespace.with { locks, _ in try await locks.withLock("a", timeout: waitTimeout) {} }
    }
}
