import NetworkSupport
import Testing

@testable import KubernetesLocks

/// Connections to the Kubernetes API server through an HTTP, HTTPS or SOCKS5 proxy. The tunnel must not weaken the
/// certificate check, and no failure may show the proxy's password ("sesame@").
///
/// A local peer plays a script, first as the proxy and then as the server. `failure(at:)` connects to it, and returns
/// `nil` on success. Of the kinds of failure, `passing` is temporary. `siblingServer` has an untrusted certificate.
@Suite struct ProxyDialerTests {
    typealias Script = [ScriptedPeer.Step]

    private static let tls = ScriptedPeer.Step.tls([.server])
    /// The SOCKS login of RFC 1929: a version, then the user and the password, each after its length.
    private static let login: [UInt8] = [1, 1] + Array("u".utf8) + [7] + Array("sesame@".utf8)
    /// The client offers two SOCKS5 methods, none (0) and password (2). The proxy picks the password.
    private static let methods = ScriptedPeer.Step.expect([5, 2, 0, 2], reply: [5, 2])

    private static func connect(_ status: Int) -> ScriptedPeer.Step {
        let head =
            "CONNECT api.test:443 HTTP/1.1\r\nHost: api.test:443\r\nProxy-Authorization: Basic dTpzZXNhbWVA\r\n\r\n"
        return .expect(Array(head.utf8), reply: Array("HTTP/1.1 \(status) sesame\r\nVia: x\r\n\r\n".utf8))
    }

    /// A SOCKS handshake for api.test and port 443 (bytes 1, 187). A `status` of 0 is success.
    private static func socks(_ status: UInt8) -> Script {
        let request: [UInt8] = [5, 1, 0, 3, 8] + Array("api.test".utf8) + [1, 187]
        return [methods, .expect(login, reply: [1, 0]), .expect(request, reply: [5, status, 0, 1, 0, 0, 0, 0, 0, 0])]
    }

    private func dial(_ scheme: String) -> TestDial {
        TestDial(variables: ["HTTPS_PROXY": "\(scheme)://u:sesame%40@proxy.test:3128"], peerName: "proxy.test")
    }

    @Test(
        arguments: [("http", [connect(200)]), ("https", [tls, connect(200)]), ("socks5", socks(0))]
            as [(String, Script)]
    )
    func `The server's certificate is verified through a proxy tunnel`(scheme: String, tunnel: Script) async throws {
        #expect(try await dial(scheme).failure(at: tunnel + [Self.tls, .echo]) == nil)
        let failure = try #require(await dial(scheme).failure(at: tunnel + [.tls([.siblingServer]), .echo]))
        #expect(failure.reason.contains("no trusted CA"))
    }

    @Test func `The proxy of the kubeconfig overrides the variables, also for loopback`() async throws {
        let dial = TestDial(
            cluster: ["server": "http://127.0.0.1:1", "proxy-url": "socks5://proxy.test"],
            variables: ["HTTPS_PROXY": "other.test", "NO_PROXY": "*"],
            peerName: "proxy.test"
        )
        let script: Script = [
            .expect([5, 1, 0], reply: [5, 0]),
            .expect([5, 1, 0, 1, 127, 0, 0, 1, 0, 1], reply: [5, 0, 0, 3, 1, 97, 0, 0]), .echo,
        ]
        #expect(try await dial.failure(at: script) == nil)
    }

    @Test(
        arguments: [
            ("http", [connect(407)], .denied, "denies access"),
            ("http", [connect(403)], .unusable, "HTTP 403"),
            ("http", [connect(503)], .passing, "HTTP 503"),
            ("http", [.echo], .unusable, "does not speak HTTP"),
            ("http", [methods], .passing, "the proxy closed"),
            ("https", [.tls([.siblingServer])], .unusable, "at the proxy: its certificate is not trusted"),
            ("https", [tls, connect(407)], .denied, "denies access"),
            ("socks5", [methods, .expect(login, reply: [1, 1])], .denied, "denies access"),
            ("socks5", socks(2), .unusable, "allows no tunnel"),
            ("socks5", socks(5), .passing, "SOCKS reply 5"),
        ] as [(String, Script, ConnectionFailure.Kind, String)]
    )
    func `A failed tunnel names the proxy and how to bypass it, but no password`(
        scheme: String,
        script: Script,
        kind: ConnectionFailure.Kind,
        words: String
    ) async throws {
        let failure = try #require(await dial(scheme).failure(at: script))
        #expect(failure.kind == kind)
        #expect(failure.reason.contains(words))
        #expect(
            failure.reason.contains("proxy.test:3128 of HTTPS_PROXY (to connect directly, add api.test to NO_PROXY)")
        )
        #expect(!failure.reason.contains("sesame"))
    }

    @Test(
        arguments: [
            (nil, []), ("http", []), ("http", [connect(200)]), ("https", []), ("https", [tls, connect(200)]),
            ("socks5", [methods]),
        ] as [(String?, Script)]
    )
    func `A silent peer at any handshake step causes a timeout and closes the socket`(scheme: String?, script: Script)
        async throws
    {
        var dial = scheme.map(dial) ?? TestDial()
        dial.timeout = .milliseconds(250)
        let failure = try #require(await dial.failure(at: script))
        #expect(failure.kind == .passing)
        #expect(failure.reason.contains("no answer within"))
    }

    @Test func `A proxy's reply may arrive in parts, and its size is limited`() throws {
        let server = HostAddress(host: "::1", port: 1)
        let connect = ConnectHandshake(to: server, login: nil)
        var socks = SOCKSHandshake(to: server, login: nil)
        _ = try socks.read([5, 0])
        try expectWaitUntilComplete(of: connect, with: Array("HTTP/1.0 200\r\n\r\n".utf8))
        try expectWaitUntilComplete(of: socks, with: [5, 0, 0, 4] + [UInt8](repeating: 0, count: 18))
        let endless = "HTTP/1.1 200 " + String(repeating: "x", count: 1 << 16)
        #expect(throws: ConnectionFailure.self) { try connect.read(Array(endless.utf8)) }
    }

    private func expectWaitUntilComplete(of handshake: some TunnelHandshake, with reply: [UInt8]) throws {
        var handshake = handshake
        for count in 0...reply.count {
            let step = try handshake.read(Array(reply.prefix(count)))
            #expect(step == (count < reply.count ? .wait : .established))
        }
    }
}
