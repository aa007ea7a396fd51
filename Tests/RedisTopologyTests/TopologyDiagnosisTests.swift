import DistributedLocks
import LinuxTestSupport
import RedisLocks
import TestSupport
import Testing

@testable import RedisServerSupport
@testable import RedisTestSupport

@Suite struct TopologyDiagnosisTests {
    /// Longer than a failover of the test's servers.
    private static let ttl = Duration.seconds(120)
    private static let confirmed = "&replicas=1&replica-timeout=30s"

    private func diagnose(_ url: String, _ options: String = "", ttl: Duration = ttl) async throws -> [Finding] {
        try await StoreKind.redis.diagnose(url + TestRedisServer.longTimeouts + options, ttl: ttl)
    }

    /// Servers on a busy machine may doubt each other for a moment.
    private func waitUntilFit(_ servers: any TestTopology) async throws -> [Finding] {
        var findings: [Finding] = []
        try await waitUntil("no finding", within: .seconds(120), details: { findings.text }) {
            findings = try await diagnose(servers.url, Self.confirmed)
            return Set(findings.problems) == ["warning persistence"]
        }
        for server in servers.servers where try await server.info("role") == "master" {
            #expect(try await server.command(["DBSIZE"]) == .integer(0))
        }
        return findings
    }

    @Test func `The sentinels, the primary and its replicas are looked at`() async throws {
        try await TestSentinels.with { group in
            let fit = try await waitUntilFit(group)
            fit.expect(.ok, "sentinels", saying: "all 3")
            #expect(fit.servers(with: "clock") == group.servers.map(\.address).sorted())
            let careless = try await diagnose(group.url(of: [group.sentinels[0]]), ttl: .seconds(30))
            careless.expect(.warning, "sentinels", saying: "names 1 of 3")
            careless.expect(.warning, "failover", saying: "after 60 s")
            careless.expect(.warning, "min-replicas")
            try await group.servers[0].must("CONFIG", "SET", "min-replicas-to-write", "1")
            try await diagnose(group.url).expect(.ok, "min-replicas")
            try await group.sentinels[2].pause()
            try await Task.sleep(for: .seconds(2.5))
            group.sentinels[2].resume()
            try await waitUntil("TILT") { try await group.sentinels[2].info("sentinel_tilt") == "1" }
            try await diagnose(group.url).expect(
                .warning,
                "sentinels",
                saying: "\(group.sentinels[2].address) is in TILT"
            )
            try await group.sentinels[2].must("SENTINEL", "REMOVE", TestSentinels.name)
            try await diagnose(group.url).expect(.warning, "sentinels", saying: "names no primary")
            for sentinel in group.sentinels[1...] { try await sentinel.kill() }
            let lonely = try await diagnose(group.url)
            lonely.expect(.warning, "sentinels", saying: "\(group.sentinels[1].address) does not answer")
            lonely.expect(.unfit, "connection", saying: "2 of 3 have to agree")
        }
    }

    @Test func `Each primary of a cluster is looked at, and one that is down hides no other`() async throws {
        try await TestCluster.with { cluster in
            let fit = try await waitUntilFit(cluster)
            #expect(fit.servers(with: "trial") == cluster.servers.prefix(3).map(\.address).sorted())
            let tagged = try await diagnose(cluster.url, "&prefix=%7Bapp%7D:")
            #expect(tagged.servers(with: "trial").count == 1)
            try await diagnose(cluster.url, ttl: .seconds(30)).expect(
                .warning,
                "failover",
                saying: "cluster-node-timeout"
            )
            let other = try await cluster.servers[1].command(["CLUSTER", "MYID"]).text ?? ""
            try await cluster.servers[0].must("CLUSTER", "SETSLOT", "0", "MIGRATING", other)
            try await diagnose(cluster.url).expect(.warning, "cluster", saying: "half moved")
            try await cluster.servers[0].must("CLUSTER", "DELSLOTS", "1")
            try await cluster.servers[2].kill()
            let broken = try await diagnose("redis+cluster://\(cluster.servers[1].address)")
            broken.of(cluster.servers[0]).expect(
                .unfit,
                "cluster",
                saying: "16383 of 16384"
            )
            broken.of(cluster.servers[2]).expect(.unfit, "connection")
            broken.of(cluster.servers[1]).expect(.ok, "connection")
        }
    }
}

extension [Finding] {
    fileprivate func servers(with check: String) -> [String] {
        filter { $0.check.name == check }.compactMap(\.server).sorted()
    }

    fileprivate func of(_ server: TestRedisServer) -> [Finding] { filter { $0.server == server.address } }
}
