import Foundation
import TestSupport
import Testing

@testable import DistributedLocks
@testable import KubernetesLocks
@testable import ServerSupport

// Tests of authorization and authentication against a real Kubernetes API server. The store has to work with the
// fewest rights, name a right that it lacks, reread rotated credentials, and leave alone what others own.
//
// Each test gets a `TestNamespace`: a new namespace with a service account, whose Role allows the given verbs on
// Leases. `namespace.with` runs its body with two lock services of that account, and the first one uses the URL that
// is passed, if any. `cluster.admin` sends a raw API request as the administrator.
extension ClusterTests {
    @Test(arguments: [APIRequest.Verb.create, .update, .watch, .list])
    func `The error for a 403 names the verb that the Role lacks`(_ verb: APIRequest.Verb) async throws {
        let namespace = try await TestNamespace(verbs: APIRequest.Verb.allCases.filter { $0 != verb })
        try await namespace.with { locks, other in
            // Together these calls need each of the tested verbs. The inner wait needs `watch`.
            let error = await #expect(throws: LockError.self) {
                _ = try await locks.list()
                try await locks.withLock("a") { try await other.withLock("a", timeout: waitTimeout) {} }
            }
            #expect(error?.description.contains("add the verb \"\(verb)\"") == true, "\(String(describing: error))")
        }
        guard verb == .watch else { return }
        // The doctor has to report the missing verb, too.
        try await StoreKind.kubernetes.diagnose(namespace.url()).expect(.unfit, "rights", saying: "lacks watch")
    }

    @Test func `A Role for one existing Lease is enough, and foreign metadata of the Lease is kept`() async throws {
        let namespace = try await TestNamespace(verbs: [.get, .update, .watch], only: "a")
        let metadata: JSON = [
            "name": "a", "labels": ["team": "x"], "annotations": ["note": "ü"], "finalizers": .array(["example.org/x"]),
        ]
        try await namespace.cluster.admin(.create, namespace.leases, ["metadata": metadata])
        // No watch of `locks` times out here, so the holder can learn of its loss only from a watch event.
        try await withLastingWatches(in: namespace) { locks, other, _ in
            // `long` is a lease that outlasts the test. `queue()` starts a waiter, and returns once that has queued.
            let (lease, waiter) = (
                try await locks.lock("a", options: long).acquire(), try await other.lock("a").queue()
            )
            _ = try await other.store.forceRelease(lease.name, from: .any)
            try await waitUntil("the loss") { lease.loss == .revoked }
            // Expects that the waiter gets the lock with a higher token, and releases it.
            try await waiter.turn(after: lease)
            try await locks.election("a", value: "here").lead { #expect($0.term > lease.fencingToken) }
        }
        let after = try await namespace.cluster.admin(.get, namespace.leases + "/a")["metadata"]
        #expect(
            after["labels"] == metadata["labels"] && after["finalizers"] == metadata["finalizers"]
                && after["annotations"]["note"] == "ü"
        )
    }

    @Test func `A rotated token is read again, from a file and from a plugin`() async throws {
        let namespace = try await TestNamespace()
        // An exec credential plugin that prints the current token, and adds one line to `runs` for each call.
        let script = #"echo >>"$F/runs"; printf '{"status":{"token":"%s"}}' "$(cat - "$F/token")""#
        let exec: JSON = [
            "command": "sh", "args": .array(["-c", .string(script)]),
            "env": .array([["name": "F", "value": .string(namespace.folder)]]),
        ]
        let old = try namespace.url(user: ["token": .string(namespace.cluster.folder.text(namespace.name + "/token"))])
        try await namespace.with(namespace.url(user: ["exec": exec])) { byPlugin, byFile in
            let leases = [
                try await byPlugin.lock("a", options: long).acquire(),
                try await byFile.lock("b", options: long).acquire(),
            ]
            try await namespace.rotateToken()
            // The server accepts the old token for a while. Once it is refused, a release needs the new one.
            try await namespace.waitUntilDenied(at: old)
            for lease in leases { #expect(await lease.release() == .released) }
            // The plugin has run twice: at the start, and after the refusal.
            #expect(namespace.cluster.folder.text(namespace.name + "/runs") == "\n\n")
        }
    }

    @Test func `A client certificate works from a plugin and a YAML kubeconfig, and the server's is verified`()
        async throws
    {
        let namespace = try await TestNamespace()
        let (cluster, client) = (namespace.cluster, namespace.cluster.certificates.client)
        // First, an exec credential plugin prints the client certificate.
        let status: JSON = [
            "clientCertificateData": .string(try String(contentsOfFile: client.certificate, encoding: .utf8)),
            "clientKeyData": .string(try String(contentsOfFile: client.key, encoding: .utf8)),
        ]
        let exec: JSON = [
            "command": "printf", "args": .array(["%s", .string(try JSON.object(["status": status]).text)]),
        ]
        try await namespace.with(namespace.url(user: ["exec": exec])) { locks, _ in
            try await locks.lock("a").expectFree()
        }
        // Second, a kubeconfig in YAML names its files. The context `me@bad` trusts the wrong authority.
        let yaml = """
            {apiVersion: v1, kind: Config, current-context: me@good,
             users: [{name: u, user: {client-certificate: \(client.certificate), client-key: \(client.key)}}],
             clusters: [{name: good, cluster: {server: "https://\(cluster.address)", certificate-authority: ca.crt}},
                        {name: bad, cluster: {server: "https://\(cluster.address)", certificate-authority: \(client.certificate)}}],
             contexts: [{name: me@good, context: {cluster: good, user: u, namespace: \(namespace.name)}},
                        {name: me@bad, context: {cluster: bad, user: u}}]}
            """
        try cluster.folder.write("# YAML\n" + yaml, to: namespace.name + "/config")
        // The store reads YAML through kubectl, so PATH is its folder: the path without "/kubectl".
        let variables = [
            "KUBECONFIG": namespace.folder + "/config", "HOME": namespace.folder,
            "PATH": String(TestCluster.program("kubectl").dropLast(8)),
        ]
        func diagnose(_ url: String) async throws -> [Finding] {
            try await StoreKind.kubernetes.read(url) { variables[$0] }.diagnose(Checkup())
        }
        // The doctor advises naming the context in the URL. Its trial takes a lock, which leaves one Lease.
        let findings = try await diagnose("kubernetes:?timeout=20s")
        findings.expect(.warning, "context", saying: "kubernetes://\(namespace.name)?context=me@good")
        #expect(findings.has(.ok, "trial") || findings.has(.warning, "trial"), "\(findings.text)")
        #expect(try await cluster.admin(.list, namespace.leases)["items"].elements.count == 1)
        try await diagnose("kubernetes:?context=me@bad").expect(.unfit, "connection", saying: "certificate")
    }

    @Test func `The sweep deletes only idle Leases that this library has created`() async throws {
        let namespace = try await TestNamespace()
        // Three Leases that have long been idle. Only "idle" may be deleted: "foreign" lacks the label of this
        // library, and "noted" keeps a note (metadata stored with a lock) that has not expired.
        for (name, isOurs, rest) in [
            ("idle", true, ""), ("foreign", false, ""), ("noted", true, "\nnote eA== 9000000000000000"),
        ] {
            let text = "dlock-record 1\n\(Data(name.utf8).base64EncodedString()) 1 5 0 -\(rest)"
            let labels: JSON = isOurs ? [LeaseObject.createdLabel: "3"] : [:]
            try await namespace.cluster.admin(
                .create,
                namespace.leases,
                ["metadata": ["name": .string(name), "labels": labels, "annotations": [Annotation.key: .string(text)]]]
            )
        }
        try await namespace.with { locks, _ in
            let store = try #require(locks.store as? KubernetesStore)
            // "recent" is used again after it was read, so the deletion of the stale version must have no effect.
            let stale = try await store.cache.read(locks.lock("recent").expectFree().name)
            try await locks.lock("recent").expectFree()
            try await store.writer.sweeper.delete(stale)
            for group in 0..<LeaseObject.groups { try await store.writer.sweeper.sweep(group: group) }
        }
        let left = try await namespace.cluster.admin(.list, namespace.leases)["items"].elements
        #expect(left.map { $0["metadata"]["name"] } == ["foreign", "noted", "recent"])
    }
}
