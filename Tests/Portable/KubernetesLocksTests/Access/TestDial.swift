import DistributedLocks
import Logging
import NIOCore
import NetworkSupport
import NetworkTestSupport
import TestSupport

@testable import KubernetesLocks

/// Opens one connection as the Kubernetes store would for a kubeconfig, to a ``ScriptedPeer``. The environment
/// variables and the DNS of the host are not used.
struct TestDial {
    /// The `cluster` entry of the kubeconfig.
    var cluster: JSON = ["server": "https://api.test"]
    /// The certificates of the kubeconfig's CA file.
    var trusted = [TestChain.intermediate]
    var variables: [String: String] = [:]
    var timeout = waitTimeout * 2
    /// The only name that resolves. It leads to the peer.
    var peerName = "api.test"

    /// Connects to a peer that plays `steps`, and sends a byte. Returns the failure, or `nil` if the byte was echoed,
    /// once the peer has seen the connection close.
    func failure(at steps: [ScriptedPeer.Step]) async throws -> ConnectionFailure? {
        try await ScriptedPeer.with(steps) { peer in
            let failure = try await failure(at: peer)
            try await waitUntil("the end of the connection") { peer.closed.withLock { $0 } == 1 }
            return failure
        }
    }

    private func failure(at peer: ScriptedPeer) async throws -> ConnectionFailure? {
        let folder = TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let configuration = try configuration(in: folder)
        let cluster = try Cluster(configuration, clock: .continuous)
        let resolver = try FixedResolver(peerName, ("127.0.0.1", peer.port))
        let platform = try ClientPlatform(
            for: configuration,
            .continuous,
            .system,
            Logger(label: "test"),
            resolver: resolver
        )
        let dialer = try cluster.makeDialer(tls: cluster.source?.load(on: .continuous).tls, on: platform)
        let loop = platform.executor.eventLoop
        let endpoints = try await loop.flatSubmit { dialer.resolve(.host(cluster.address)) }.get()
        do {
            try await loop.flatSubmit { Self.ping(endpoints[0], by: dialer, on: loop) }.get()
            return nil
        } catch {
            return ConnectionFailure(dialing: error, tlsScheme: "https")
        }
    }

    private func configuration(in folder: TemporaryFolder) throws -> KubernetesConfiguration {
        var cluster = cluster
        cluster["certificate-authority"] = .string(try folder.file("ca", trusted.map(\.pem).joined(separator: "\n")))
        let file: JSON = [
            "current-context": "x", "contexts": .array([["name": "x", "context": ["cluster": "c"]]]),
            "clusters": .array([["name": "c", "cluster": cluster]]),
        ]
        let url = "kubernetes:?kubeconfig=\(try folder.file("config", file.text))"
        var configuration = try KubernetesConfiguration(url: url, fallbackPasswordVariable: nil) { variables[$0] }
        configuration.requestTimeout = timeout
        return configuration
    }

    private static func ping(_ endpoint: Endpoint, by dialer: any Dialer, on loop: any EventLoop) -> EventLoopFuture<
        Void
    > {
        let echo = loop.makePromise(of: Void.self)
        let opened = dialer.open(
            endpoint,
            TransportReceiver(onBytes: { _ in echo.succeed() }, onEnd: { echo.fail($0) })
        )
        opened.cascadeFailure(to: echo)
        return opened.flatMap { transport in
            transport.write(ByteBuffer(string: "x"))
            return echo.futureResult.map { transport.close() }
        }
    }
}
