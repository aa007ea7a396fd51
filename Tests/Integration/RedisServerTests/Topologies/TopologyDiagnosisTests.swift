import DistributedLocks
import RedisLocks
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The doctor with real Redis sentinels and clusters. It must check each server, find what would prevent a failover,
/// and give remedies that work.
///
/// The doctor (`dlock doctor`, `diagnose`) returns findings, each with the name of a check, a verdict and perhaps a
/// remedy. The verdicts are ok, unseen (cannot be checked), warning and unfit (locks do not work), and `problems` lists
/// the findings that are not ok. The check "trial" takes real locks.
@Suite struct TopologyDiagnosisTests {
    /// Longer than a failover of the test's servers.
    private static let ttl = Duration.seconds(120)
    /// URL options by which one replica has to confirm each grant.
    private static let confirmed = "&replicas=1&replica-timeout=30s"

    private func diagnose(_ url: String, _ options: String = "", ttl: Duration = ttl) async throws -> [Finding] {
        // The grace outlasts a failover too. A pause that is shorter than the timeout is no finding.
        try await StoreKind.redis.diagnose(
            url + "?timeout=2m&connect-timeout=1m&restart-grace=100s" + options,
            ttl: ttl
        )
    }

    /// Repeats the diagnosis until it has only the given problems, since servers on a
    /// busy machine may briefly suspect each other. Then expects that the doctor has left no key.
    private func waitUntilFit(_ servers: any TestTopology, except problems: Set<String> = []) async throws -> [Finding]
    {
        var findings: [Finding] = []
        try await waitUntil("no finding", details: { findings.text }) {
            findings = try await diagnose(servers.url, Self.confirmed)
            return Set(findings.problems) == problems
        }
        for server in servers.servers where try await server.info("role") == "master" {
            #expect(try await server.keys() == [])
        }
        return findings
    }

    @Test func `The doctor checks the sentinels, the primary and its replicas`() async throws {
        try await TestSentinels.with { group in
            let fit = try await waitUntilFit(group)
            fit.expect(.ok, "sentinels", saying: "all 3")
            #expect(fit.servers(with: "clock") == group.servers.map(\.address).sorted())
            let careless = try await diagnose(group.url(of: [group.sentinels[0]]), ttl: .seconds(30))
            careless.expect(.warning, "sentinels", saying: "names 1 of 3")
            careless.expect(.warning, "failover", saying: "after 60 s")
            let stranger = "127.0.0.1:\(try Descriptors.freePort())"
            let stale = try await diagnose(group.url.replacing("://", with: "://\(stranger),")).remedy("sentinels")
            #expect(stale.contains("remove it from the URL") && !stale.contains("RESET"))
            try await RedisProxy.with(ports: group.sentinels.map(\.port)) { balancer in
                try await diagnose("redis+sentinel://\(balancer.address)/main").expect(
                    .ok,
                    "sentinels",
                    saying: "all 3"
                )
            }
            // A sentinel that was frozen for over 2 s distrusts its timing, and enters TILT mode.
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
            #expect(lonely.remedy("sentinels").contains("remove it from the URL, and send SENTINEL RESET"))
            lonely.expect(.unfit, "connection", saying: "2 of 3 must agree")
            try await group.sentinels[0].must("SENTINEL", "RESET", TestSentinels.name)
            let reset = try await diagnose(group.url(of: [group.sentinels[0]]))
            #expect(reset.isFit && !reset.has(.warning, "sentinels", saying: "does not answer"), "\(reset.text)")
        }
    }

    /// Waits until a check has a warning with these words, and returns all findings.
    private func warning(_ check: String, _ words: String, at url: String) async throws -> [Finding] {
        var findings: [Finding] = []
        try await waitUntil(words, details: { findings.text }) {
            findings = try await diagnose(url, Self.confirmed)
            return findings.has(.warning, check, saying: words)
        }
        return findings
    }

    @Test func `What prevents a failover is found, and after the remedies a failover works`() async throws {
        try await TestSentinels.with { group in
            func tell(_ servers: some Sequence<TestRedisServer>, _ command: String) async throws {
                for server in servers {
                    #expect(try await server.command(command.split(separator: " ").map(String.init)) == .status("OK"))
                }
            }
            let (replicas, sentinels) = (group.servers.dropFirst(), group.sentinels)
            try await tell(sentinels, "SENTINEL DEBUG info-period 100")
            try await tell(sentinels, "SENTINEL SET main quorum 4")
            try await tell(
                replicas,
                "CONFIG SET replica-priority 0 maxmemory 50mb maxmemory-policy allkeys-lru"
            )
            try await tell(replicas, "ACL SETUSER default -zadd")
            let first = try await warning("failover", "replica-priority 0", at: group.url)
            first.expect(.warning, "sentinels", saying: "the quorum is 4 of 3")
            let own = first.of(group.servers[1])
            #expect(own.problems == ["rights", "persistence", "eviction"].map { "warning \($0)" })
            #expect(own.remedy("rights").contains("+zadd"))
            #expect(first.remedy("failover").contains("replica-priority 100"))
            #expect(first.remedy("sentinels").contains("SENTINEL SET main quorum 2"))
            try await tell(replicas, "ACL SETUSER default +zadd")
            try await tell(
                group.servers,
                "CONFIG SET replica-priority 100 maxmemory-policy noeviction"
            )

            try await tell(group.servers, "ACL SETUSER watcher on >secret ~* &* +@all")
            // Sentinels that may not PING take the servers for down, until they get a user of their own.
            try await tell(group.servers, "ACL SETUSER default -ping")
            try await group.setDownAfter(milliseconds: 100)
            _ = try await warning("failover", "no replica can be used", at: group.url)
            let blind = try await warning("sentinels", "the primary cannot be used", at: group.url)
            #expect(blind.remedy("sentinels").contains("auth-pass"))
            try await tell(sentinels, "SENTINEL SET main auth-user watcher auth-pass secret")
            try await group.setDownAfter(milliseconds: 60_000)
            try await tell(group.servers, "ACL SETUSER default +ping")
            try await group.settle()
            try await tell(sentinels, "SENTINEL SET main quorum 2")
            var last: [Finding] = []
            try await waitUntil("no finding", details: { last.text }) {
                last = try await diagnose(group.url, Self.confirmed)
                return last.problems.isEmpty
            }

            try await group.servers[0].kill()
            try await group.setDownAfter(milliseconds: 500)
            try await group.withClients(1, query: "?replicas=1&restart-grace=off") { clients in
                let lease = try await clients[0].lock("job").acquire(timeout: waitTimeout)
                #expect(lease.state.isValid)
            }
        }
    }

    /// Checks the findings for a replica that is barred from taking over, and for one that announces a host name.
    private func checkReplicas(of cluster: TestRedisCluster) async throws {
        let replica = cluster.servers[3]
        try await replica.must("CONFIG", "SET", "cluster-replica-no-failover", "yes")
        let barred = try await diagnose(cluster.url).of(cluster.servers[0])
        #expect(barred.remedy("failover").contains("Set cluster-replica-no-failover no"))
        try await replica.must("CONFIG", "SET", "cluster-replica-no-failover", "no")
        try await diagnose(cluster.url).of(cluster.servers[0]).expect(.ok, "failover", saying: "may take over")
        for node in cluster.servers { try await node.must("CONFIG", "SET", "cluster-announce-hostname", "localhost") }
        for node in cluster.servers {
            try await node.must("CONFIG", "SET", "cluster-preferred-endpoint-type", "hostname")
        }
        try await waitUntil("the replica's name") {
            try await diagnose(cluster.url).servers(with: "clock").contains("localhost:\(replica.port)")
        }
        for node in cluster.servers { try await node.must("CONFIG", "SET", "cluster-preferred-endpoint-type", "ip") }
    }

    @Test func `A cluster of one node without ASKING is fit, with warnings`() async throws {
        let arguments = ["--rename-command", "ASKING", "X", "--cluster-announce-ip", "127.0.0.1"]
        try await TestRedisServer.with(.system, .init(role: .node, arguments: arguments)) { node in
            try await node.must("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
            try await waitUntil("a cluster") {
                try await node.command(["CLUSTER", "INFO"]).text?.contains("cluster_state:ok") == true
            }
            let findings = try await diagnose("redis+cluster://\(node.address)")
            findings.expect(.warning, "rights", saying: "does not offer ASKING")
            findings.expect(.warning, "failover", saying: "too few primaries")
            #expect(findings.isFit && findings.has(.ok, "trial"), "\(findings.text)")
        }
    }

    @Test func `The doctor checks each primary of a cluster, and one that is down hides no other`() async throws {
        try await TestRedisCluster.with { cluster in
            let fit = try await waitUntilFit(cluster, except: ["warning replicas"])
            fit.expect(.warning, "replicas", saying: "has 1, and the URL requires 1")
            try await checkReplicas(of: cluster)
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
