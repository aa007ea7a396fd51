import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// The doctor on real ZooKeeper servers. It must find each setting that endangers locks, and leave no node or session
/// behind.
///
/// The doctor (`dlock doctor`, `diagnose`) returns findings, each with the name of a check, a verdict and perhaps a
/// remedy. The verdicts are ok, unseen (cannot be checked), warning and unfit (locks do not work), and `problems` lists
/// the findings that are not ok. The check "trial" takes real locks. A recipe is the naming scheme of the lock nodes
/// (Curator's, kazoo's or both), and a contender is the node of a holder or waiter. `inspector()` is a direct client
/// for preparing and reading nodes.
@Suite struct DiagnosisTests {
    private let path = SharedZooKeeper.freshPath()

    @Test(arguments: ZooKeeperRecipe.allCases)
    func `A usual server passes each check, keeps nothing, and the path is not made`(_ recipe: ZooKeeperRecipe)
        async throws
    {
        let server = try await SharedZooKeeper.server()
        try await server.inspector().create(path)
        for place in [path, "\(path)/not/there"] {
            let findings = try await StoreKind.diagnose(
                zooKeeper: "zookeeper://\(server.address)\(place)",
                "&recipe=\(recipe.rawValue)"
            )
            #expect(findings.problems == [], "\(findings.text)")
            let checks = "connection round-trip session ticks quorum connections tls users rights clock"
            #expect(findings.map(\.check.name).joined(separator: " ") == "\(checks) leftovers other-locks trial")
            findings.expect(.ok, "connection", saying: "ZooKeeper 3.")
            #expect(try await server.inspector().children(path).isEmpty)
        }
    }

    @Test func `The doctor finds bad ticks, session bounds, connection limits and a foreign server in the URL`()
        async throws
    {
        // A session must last at least two ticks, here 40 s, but this server grants at most 25 s.
        var options = TestZooKeeperServer.Options(tickTime: 20_000, maxSessionTimeout: 25_000, maxConnections: 30)
        options.settings["minSessionTimeout"] = "1000"
        let other = try await SharedZooKeeper.server()
        try await TestZooKeeperServer.with(options) { server in
            _ = try await server.inspector().session()
            let findings = try await StoreKind.diagnose(zooKeeper: "zookeeper://\(server.address)")
            #expect(findings.problems == ["warning session", "unfit ticks", "warning connections", "unseen trial"])
            findings.expect(.warning, "session", saying: "grant 25 s, and not 30 s")
            #expect(findings.remedy("ticks").contains("40s or more into the URL. Raise maxSessionTimeout"))
            #expect(findings.remedy("session").contains("session-timeout=25s"))
            try await StoreKind.diagnose(zooKeeper: "zookeeper://\(server.address)", "&session-timeout=25s")
                .expect(.ok, "session")
            try await StoreKind.diagnose(zooKeeper: "zookeeper://\(server.address),\(other.address)\(path)")
                .expect(.unfit, "quorum", saying: "stand alone")
        }
    }

    @Test func `One address in front of two ensembles is not fit`() async throws {
        let other = try await SharedZooKeeper.server()
        try await TestZooKeeperServer.with(.init()) { server in
            for each in [server, other] { try await each.inspector().create(path) }
            try await ZooKeeperProxy.with(server, other) { proxy in
                try await StoreKind.diagnose(zooKeeper: "zookeeper://\(proxy.address)\(path)")
                    .expect(.unfit, "trial", saying: "two claims held one lock")
            }
        }
    }

    @Test func `With TLS and only srvr allowed, the doctor names what it cannot check`() async throws {
        let certificates = try await TestCertificates.make()
        var options = TestZooKeeperServer.Options(tls: .init(certificates: certificates, clients: .must))
        options.settings["4lw.commands.whitelist"] = "srvr"
        try await TestZooKeeperServer.with(options) { server in
            let url = "zookeepers://localhost:\(try await server.securePort())"
            // The first handshakes of a new server can take longer than an attempt may.
            let first = LockService(try ZooKeeperStore("\(url)/locks?timeout=1m&\(certificates.query)"))
            try await closing(first) { try await $0.waitForConnection() }
            let findings = try await StoreKind.diagnose(zooKeeper: url, "&acl=creator&\(certificates.query)")
            findings.expect(.ok, "connection", saying: "ZooKeeper 3.")
            #expect(findings.problems == ["unseen ticks", "unseen connections"], "\(findings.text)")
            findings.expect(.ok, "tls", saying: "is encrypted")
        }
    }

    @Test func `The doctor finds a server that is remote, open to the network, and has a wrong clock`() async throws {
        let server = try await SharedZooKeeper.server()
        try await server.inspector().create(path)
        // Loopback, by a name that does not show it.
        let store = try StoreKind.zooKeeper.read("zookeeper://0x7f000001:\(server.port)\(path)?timeout=1m") { _ in nil }
        var checkup = Checkup()
        checkup.wallClock = WallClock { UnixTime(microseconds: WallClock.system.now.microseconds - 3_600_000_000) }
        let findings = try await store.diagnose(checkup)
        #expect(findings.problems == ["warning tls", "warning users", "warning clock"], "\(findings.text)")
        try await ZooKeeperProxy.with(server) { proxy in
            proxy.delay(.replies, by: .seconds(1))
            let far = Task { try await StoreKind.zooKeeper.diagnose("zookeeper://\(proxy.address)\(path)") }
            // The round trip is measured before the first node is made; the rest need not be slow.
            try await waitUntil("a node") { proxy.requests.contains(where: Self.isAboutOwnNode) }
            proxy.delay(.replies, by: .zero)
            let verdicts = try await far.value.filter { $0.check.name == "round-trip" }.map(\.verdict)
            #expect(verdicts == [.warning] || verdicts == [.unfit])
        }
    }

    private static func isAboutOwnNode(_ request: ProxiedRequest) -> Bool { request.contains("dlock-doctor-") }

    /// The cancellation comes while the reply to the `nth` request about the doctor's own nodes is held.
    @Test(arguments: [1, 3, 6, 9])
    func `A diagnosis that is cancelled in its probe or trial leaves nothing behind`(_ nth: Int) async throws {
        // The shared server deletes empty containers once a minute, which could hide a leftover. This one does not.
        try await TestZooKeeperServer.with(.init(containerInterval: 1_000_000_000)) { server in
            try await expectCleanCancellation(atRequest: nth, on: server)
        }
    }

    private func expectCleanCancellation(atRequest nth: Int, on server: TestZooKeeperServer) async throws {
        try await server.inspector().create(path)
        try await ZooKeeperProxy.with(server) { proxy in
            let rule = proxy.when(nth: nth, .holdReply, Self.isAboutOwnNode)
            let diagnosis = Task { try await StoreKind.diagnose(zooKeeper: "zookeeper://\(proxy.address)\(path)") }
            try await rule.happened()
            diagnosis.cancel()
            rule.letGo()
            await #expect(throws: CancellationError.self) { try await diagnosis.value }
            try await waitUntil("no node") { try await server.inspector().children(path).isEmpty }
            // An expiry would remove the nodes too, so this checks that the doctor closes each of its sessions.
            let used = Set(proxy.requests.filter(Self.isAboutOwnNode).map(\.connection))
            let sessions = Set(proxy.replies.filter { used.contains($0.connection) }.compactMap(\.session?.number))
            try await waitUntil("the end of each session") { proxy.counts[.closeSession, default: 0] >= sessions.count }
        }
    }

    @Test func `A client without rights learns that, and one with them passes`() async throws {
        let server = try await SharedZooKeeper.server()
        try await server.inspector().create(path)
        try await server.inspector().protect(path, user: "alice", password: "secret")
        let denied = try await StoreKind.diagnose(zooKeeper: "zookeeper://\(server.address)\(path)")
        #expect(denied.problems == ["unfit rights", "unseen leftovers", "unseen other-locks", "unseen trial"])
        let allowed = try await StoreKind.diagnose(zooKeeper: "zookeeper://alice:secret@\(server.address)\(path)")
        #expect(allowed.problems == [], "\(allowed.text)")
    }

    @Test func `Contenders that never end, and those of another recipe, are found`() async throws {
        let server = try await SharedZooKeeper.server()
        let (inspector, url) = (try server.inspector(), "zookeeper://\(server.address)\(path)")
        for node in ["", "/job"] { try await inspector.create(path + node) }
        try await inspector.create("\(path)/job/a__lock__", .ephemeralSequential)
        #expect(try await StoreKind.diagnose(zooKeeper: url).problems == ["warning other-locks"])
        #expect(try await StoreKind.diagnose(zooKeeper: url, "&recipe=both").problems == [])
        let endless = try await inspector.create("\(path)/job/b-lock-", .sequential)
        try await StoreKind.diagnose(zooKeeper: url).expect(.warning, "leftovers", saying: ": 1, such as \(endless)")
    }

    @Test func `A server that is down is not fit`() async throws {
        try await StoreKind.diagnose(zooKeeper: "zookeeper://127.0.0.1:\(Descriptors.freePort())")
            .expect(.unfit, "connection", saying: "refused")
    }

    @Test func `Observers do not vote, and two voters get a warning`() {
        let members = "server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:observer\nversion=0"
        EnsembleRules(ZooKeeperConfiguration(), granted: .seconds(30), [], members: members).findings
            .expect(.warning, "quorum", saying: "two servers vote")
    }
}
