import DistributedLocks
import DistributedLocksTesting
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import KubernetesLocks

/// How the Kubernetes store finds its cluster and credentials: in a kubeconfig, or in a pod's service account, for
/// which `folder` stands. Tokens must follow changes of their file, and no error may show a secret ("sesame").
@Suite struct ClusterChoiceTests {
    private let folder: TemporaryFolder

    init() throws {
        folder = TemporaryFolder()
        for (name, text) in ["token": "one\n", "ca.crt": "x", "namespace": "shop\n"] {
            try folder.write(text, to: name)
        }
    }

    private func cluster(_ url: String = "kubernetes:", kubeconfig: String? = nil) throws -> Cluster {
        var variables = [
            "HOME": folder.path, "PATH": folder.path, "KUBERNETES_SERVICE_HOST": "::1", "KUBERNETES_SERVICE_PORT": "1",
        ]
        try folder.write(kubeconfig ?? "", to: "config")
        variables["KUBECONFIG"] = kubeconfig.map { _ in folder.file("config") }
        var configuration = try KubernetesConfiguration(url: url, fallbackPasswordVariable: nil) { variables[$0] }
        configuration.serviceAccountFolder = folder.path
        return try Cluster(configuration, clock: .continuous)
    }

    private static func file(server: String = "https://127.0.0.1:1/k8s/c-1/", user: String = #""token":"sesame""#)
        -> String
    {
        """
        {"current-context":"a@b","contexts":[{"name":"a@b","context":{"cluster":"c","user":"u"}}],
         "clusters":[{"name":"c","cluster":{"server":"\(server)"}}],"users":[{"name":"u","user":{\(user)}}]}
        """
    }

    @Test func `A configuration in code names its namespace as a URL does`() {
        #expect(KubernetesConfiguration(namespace: "jobs").label == "kubernetes://jobs")
    }

    @Test func `A pod uses its service account, unless a kubeconfig is named`() throws {
        #expect(try cluster().configuration.label == "kubernetes://shop" && cluster().address.description == "[::1]:1")
        #expect(try cluster("kubernetes://other\r\n").configuration.label == "kubernetes://other")
        let named = try cluster(kubeconfig: Self.file())
        #expect(named.configuration.label == "kubernetes://default?context=a@b" && named.path == "/k8s/c-1")
        #expect(!String(reflecting: named).contains("sesame"))
    }

    @Test(
        arguments: [
            ("kubernetes://", nil, "namespace is empty"), ("kubernetes://Shop", nil, "lower-case"),
            ("kubernetes://u:sesame@a", nil, "is written"),
            ("kubernetes:?context=x", nil, "does not exist"), ("kubernetes:?context=x", file(), "no context \"x\""),
            ("kubernetes:", "token: sesame", "kubectl was not found"),
            ("kubernetes:", file(server: "http://192.0.2.1"), "must be https"),
            ("kubernetes:", file(user: #""as":"sesame""#), "not supported"),
            ("kubernetes:", file(user: #""token":"sesame\nx""#), "one line"),
            ("kubernetes:", file(user: #""exec":{"command":"/bin/echo","args":["sesame"]}"#), "neither a token"),
            ("kubernetes:", file(user: #""exec":{"command":"/bin/sh","args":["-c","exit 1"]}"#), "has failed"),
        ] as [(String, String?, String)]
    )
    func `A configuration error names its cause, but no secret`(url: String, kubeconfig: String?, words: String) throws
    {
        let error = try #require(throws: LockError.self) {
            try cluster(url, kubeconfig: kubeconfig).source?.load(on: .continuous)
        }
        #expect(error.description.contains(words) && !error.description.contains("sesame"), "\(error)")
    }

    @Test(
        arguments: [
            (#""token":"own","exec":{"command":"missing"}"#, "own"),
            (#""tokenFile":"token","exec":{"command":"missing"}"#, "one"),
            (#""client-certificate":"ca.crt","client-key":"ca.crt","exec":{"command":"missing"}"#, nil),
            (#""token":"own","tokenFile":"missing""#, "own"), (#""token":"own","tokenFile":"token""#, "one"),
        ] as [(String, String?)]
    )
    func `Credentials have the precedence of client-go`(user: String, token: String?) throws {
        let credentials = try cluster(kubeconfig: Self.file(user: user)).source?.load(on: .continuous)
        #expect(credentials?.token == token)
    }

    @Test func `A credential plugin that hangs is killed`() {
        let plugin = Subprocess(
            title: "it",
            words: ["/bin/sleep", "600"],
            variables: [:],
            advice: "",
            timeout: .milliseconds(20)
        )
        #expect(throws: LockError.invalid("it has not ended within 20 ms")) { try plugin.run(on: .continuous) }
    }

    @Test func `A token file is reread after a failed connection, and ignored while it is empty`() async throws {
        let clock = ManualClock()
        let cache = CredentialCache(try cluster(), clock: clock.leaseClock, wallClock: clock.wallClock)
        #expect(try await cache.credentials().token == "one")
        try folder.write("", to: "token")
        cache.connectionFailed()
        #expect(try await cache.credentials().token == "one")
        try folder.write("two", to: "token")
        cache.connectionFailed()
        #expect(try await cache.credentials().token == "two")
    }

    @Test func `A token file is reread after a minute`() async throws {
        let clock = ManualClock()
        let cache = CredentialCache(try cluster(), clock: clock.leaseClock, wallClock: clock.wallClock)
        #expect(try await cache.credentials().token == "one")
        try folder.write("two", to: "token")
        clock.jump(by: .seconds(60))
        _ = try await cache.credentials()
        #expect(try await cache.credentials().token == "two")
    }

    @Test func `A token file that is empty at first is reread for the next request`() async throws {
        try folder.write("", to: "token")
        let clock = ManualClock()
        let cache = CredentialCache(try cluster(), clock: clock.leaseClock, wallClock: clock.wallClock)
        #expect(try await cache.credentials().token == "")
        try folder.write("one", to: "token")
        #expect(try await cache.credentials().token == "one")
    }

    @Test(arguments: [("../token", "one"), ("../other", "behind the link")])
    func `A kubeconfig in a symlinked folder prefers files beside the link`(path: String, token: String) throws {
        let target = TemporaryFolder()
        try FileManager.default.createDirectory(atPath: target.file("inner"), withIntermediateDirectories: false)
        try FileManager.default.createSymbolicLink(
            atPath: folder.file("link"),
            withDestinationPath: target.file("inner")
        )
        for name in ["token", "other"] { try target.write("behind the link", to: name) }
        try target.write(Self.file(user: #""tokenFile":"\#(path)""#), to: "inner/config")
        let source = try cluster("kubernetes:?kubeconfig=\(folder.file("link/config"))").source
        #expect(try source?.load(on: .continuous).token == token)
        withExtendedLifetime(target) {}
    }
}
