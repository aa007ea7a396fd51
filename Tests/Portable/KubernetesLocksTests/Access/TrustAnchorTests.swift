import DistributedLocks
import TestSupport
import Testing

@testable import KubernetesLocks
@testable import NetworkSupport

/// Which server certificates a CA file makes trusted. Each certificate in the file is a trust anchor, be it a root, an
/// intermediate or the server's own. Expiry, purpose and host name must still be checked. The tests dial as the
/// Kubernetes store, but all stores share the TLS code.
///
/// `root` has issued the CAs `intermediate` and `sibling`, and these have issued `server` and `siblingServer`.
/// `forgedServer` is signed by `server`, and `orphanedServer` by `expiredCA`. `failure(at:)` connects to a local peer
/// that presents the chain, and returns `nil` on success.
@Suite struct TrustAnchorTests {
    private static let anchors: [[TestChain]] = [
        [.intermediate], [.sibling, .intermediate], [.root, .intermediate], [.server], [.siblingServer, .server],
        [.siblingServer, .intermediate], [.sibling, .server],
    ]

    @Test(
        arguments: anchors,
        [[.server], [.server, .intermediate], [.server, .intermediate, .root]] as [[TestChain]]
    )
    func `Each certificate of the CA file is a trust anchor`(trusted: [TestChain], chain: [TestChain]) async throws {
        #expect(try await TestDial(trusted: trusted).failure(at: [.tls(chain), .echo]) == nil)
    }

    @Test(
        arguments: [
            ([.sibling], [.server, .intermediate, .root], "no trusted CA"),
            ([.intermediate], [.siblingServer, .sibling, .intermediate, .root], "no trusted CA"),
            ([.server], [.siblingServer, .server], "no trusted CA"),
            ([.server], [.forgedServer, .server], "may not issue certificates"),
            ([.server, .intermediate], [.forgedServer, .server], "may not issue certificates"),
            ([.expiredCA], [.orphanedServer], "expired at"),
            ([.intermediate], [.expiredServer], "expired at"),
            ([.expiredServer], [.expiredServer], "expired at"),
            ([.server, .intermediate], [.expiredServer], "expired at"),
            ([.intermediate], [.clientOnlyServer], "not a server certificate"),
            ([.clientOnlyServer], [.clientOnlyServer], "not a server certificate"),
        ] as [([TestChain], [TestChain], String)]
    )
    func `A chain without a valid path to a trust anchor is refused`(
        trusted: [TestChain],
        chain: [TestChain],
        words: String
    ) async throws {
        let failure = try #require(await TestDial(trusted: trusted).failure(at: [.tls(chain), .echo]))
        #expect(failure.kind == .unusable)
        #expect(failure.reason.contains(words))
    }

    @Test(arguments: anchors, ["other.test", "192.0.2.2"])
    func `The server's name is verified with every kind of trust anchor`(trusted: [TestChain], name: String)
        async throws
    {
        var dial = TestDial(trusted: trusted)
        dial.cluster["tls-server-name"] = .string(name)
        let failure = try #require(await dial.failure(at: [.tls([.server]), .echo]))
        #expect(failure.reason.contains("not for \(name) but for api.test"))
    }

    @Test func `The tls-server-name of a kubeconfig may be an IP address`() async throws {
        let dial = TestDial(
            cluster: ["server": "https://other.test", "tls-server-name": "192.0.2.1"],
            peerName: "other.test"
        )
        #expect(try await dial.failure(at: [.tls([.server]), .echo]) == nil)
    }

    @Test func `A cached TLS context is replaced when its trust anchor expires`() throws {
        var tls = ServerTLS()
        tls.trustRoots = "ca"
        tls.contents["ca"] = Array(TestChain.expiredCA.pem.utf8)
        let client = try TLSClient(tls)
        let in2020 = UnixTime(microseconds: 1_600_000_000_000_000)
        let context = try client.prepare(at: in2020).context
        #expect(try client.prepare(at: in2020).context === context)
        #expect(try client.prepare().context !== context)
    }
}
