import DistributedLocks
import Glibc
import NetworkTestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The doctor on real Redis servers. It must find each setting that endangers locks, leave no key behind, and show no
/// password or foreign value.
///
/// The doctor (`dlock doctor`, `diagnose`) returns findings, each with the name of a check, a verdict and perhaps a
/// remedy. The verdicts are ok, unseen (cannot be checked), warning and unfit (locks do not work), and `problems` lists
/// the findings that are not ok. The check "trial" takes real locks.
@Suite struct DiagnosisTests {
    private func diagnose(_ url: String, _ options: String = "", ttl: Duration = .seconds(300)) async throws
        -> [Finding]
    {
        try await StoreKind.redis.diagnose(url + TestRedisServer.longTimeoutsWithGrace + options, ttl: ttl)
    }

    @Test(arguments: ServerKind.allCases)
    func `A server that is set up for locks passes each check, and keeps nothing`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind) { server in
            let findings = try await diagnose(server.url)
            #expect(findings.problems == [], "\(findings.text)")
            let checks =
                "lease connection round-trip tls users rights scripts persistence eviction connections restart-grace replicas clock"
            #expect(findings.map(\.check.name).joined(separator: " ") == "\(checks) leftovers other-locks trial")
            #expect(try await server.keys() == [])
        }
    }

    @Test func `A server that is down, or refuses the password, is not fit, and the password is not shown`()
        async throws
    {
        try await diagnose("redis://127.0.0.1:\(Descriptors.freePort())").expect(
            .unfit,
            "connection",
            saying: "refused"
        )
        try await TestRedisServer.with(.system, .init(password: "right")) { server in
            let findings = try await diagnose("redis://:letmein@\(server.address)")
            findings.expect(.unfit, "connection", saying: "password is wrong")
            #expect(!"\(findings)".contains("letmein"))
        }
    }

    @Test func `A server that evicts keys, or is full, is found`() async throws {
        try await TestRedisServer.with { server in
            try await server.must("CONFIG", "SET", "maxmemory", "50mb", "maxmemory-policy", "volatile-lru")
            #expect(try await diagnose(server.url).problems == ["warning eviction"])
            try await server.must("SET", "page", "text", "EX", "1000")
            try await server.must("CONFIG", "SET", "maxmemory", "1")
            try await waitUntil("an eviction") { try await server.info("evicted_keys") == "1" }
            try await server.must("CONFIG", "SET", "maxmemory", "50mb")
            try await diagnose(server.url).expect(.unfit, "eviction", saying: "1 so far")
            try await server.must("CONFIG", "SET", "maxmemory-policy", "noeviction")
            #expect(try await diagnose(server.url).problems == [])
            try await server.must("CONFIG", "SET", "maxmemory", "1")
            let full = try await diagnose(server.url)
            full.expect(.warning, "eviction", saying: "90 %")
            full.expect(.unfit, "trial", saying: "out of memory")
        }
    }

    @Test func `The doctor names each documented ACL right that is missing, and its probes create no key`() async throws
    {
        let rules = try DocumentedRights.recommended().split(separator: " ").map(String.init)
        let options = TestRedisServer.Options(password: "admin")
        try await TestRedisServer.with(.system, options) { server in
            func findings(without rule: String, _ more: String = "") async throws -> [Finding] {
                let words = ["ACL", "SETUSER", "locks", "reset", "on", ">secret"] + rules.filter { $0 != rule }
                #expect(try await server.command(words) == .status("OK"))
                return try await diagnose("redis://locks:secret@\(server.address)", "&prefix=app:" + more)
            }
            #expect(try await findings(without: "").problems == [])
            // Without one of these, locks still work.
            let optional = [
                "+scan", "+client|info", "+client|kill", "+client|tracking", "+client|caching", "+pubsub|numsub",
            ]
            // The loop skips these. The last four are tested on their own below.
            let others = ["+hello", "+select", "+client|setname", "+subscribe", "+publish", "+info", "+wait"]
            for rule in rules where rule.hasPrefix("+") && !others.contains(rule) {
                try await findings(without: rule).expect(
                    optional.contains(rule) ? .warning : .unfit,
                    "rights",
                    saying: rule
                )
            }
            try await findings(without: "+wait", "&replicas=1").expect(.unfit, "rights", saying: "+wait")
            try await findings(without: "~{app:*").expect(.unfit, "rights", saying: "~{app:*")
            for command in ["publish", "subscribe"] {
                let problems = try await findings(without: "+\(command)").filter { $0.verdict != .ok }
                #expect(problems.contains { $0.found.contains(command) }, "\(problems.text)")
            }
            let blind = try await findings(without: "+info")
            let unseen = ["eviction", "connections", "restart-grace", "replicas"].map { "unseen \($0)" }
            #expect(blind.problems == ["warning persistence"] + unseen)
            #expect(try await server.keys() == [])
        }
    }

    @Test(arguments: [ServerKind.redis8, .valkey9])
    func `Newer servers name missing rights and renamed commands in their own words`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind, .init(arguments: ["--rename-command", "ZRANK", "X"])) { server in
            try await server.must("ACL", "SETUSER", "locks", "on", ">secret", "~app:*", "&*", "+@all", "-hkeys")
            let url = "redis://locks:secret@\(server.address)"
            let findings = try await diagnose(url, "&prefix=app:")
            findings.expect(.unfit, "rights", saying: "lacks +hkeys ~app:* ~{app:*")
            findings.expect(.unfit, "rights", saying: "does not offer ZRANK")
            #expect(findings.remedy("rights").contains("Add +hkeys ~app:* ~{app:* to the user"))
            try await server.must("ACL", "SETUSER", "locks", "+hkeys", "~{app:*")
            #expect(
                try await diagnose(url, "&prefix=app:").problems == [
                    "unfit rights", "unseen trial",
                ]
            )
        }
    }

    @Test func `Replicas are compared with what the URL asks for, and their clocks with this machine's`() async throws {
        let clock = try await blocking { try FakeClock() }
        try await TestRedisServer.with { primary in
            try await TestRedisServer.with(.system, .init(primary: primary, clock: clock)) { replica in
                try await waitUntil("a replica") { try await primary.info("slave0")?.contains("online") == true }
                try await diagnose(primary.url).expect(.ok, "replicas", saying: "has 1")
                try await diagnose(primary.url, "&replicas=2").expect(.unfit, "replicas", saying: "has 1")
                try await primary.must("ACL", "SETUSER", "locks", "on", ">secret", "~*", "&*", "+@all", "-wait")
                try await diagnose("redis://locks:secret@\(primary.address)").expect(.warning, "rights", saying: "jobs")
                let confirming = "&replicas=1&replica-timeout=30s"
                try await diagnose(primary.url, confirming).expect(.warning, "replicas", saying: "no lock is granted")
                try await primary.withReplica { _ in
                    try await waitUntil("a replica") { try await primary.info("slave1")?.contains("online") == true }
                    let confirmed = try await diagnose(primary.url, confirming)
                    #expect(confirmed.problems == [], "\(confirmed.text)")
                }
                try clock.set(ahead: .seconds(3_600))
                let clocks = try await diagnose("\(primary.url),\(replica.address)").filter { $0.check.name == "clock" }
                #expect(clocks.map(\.server) == [primary.address, replica.address])
                #expect(clocks.map(\.verdict) == [.ok, .warning] && clocks.last?.found.contains("ahead") == true)
            }
        }
    }

    @Test func `A lease is compared with the time limits, and with the round trip`() async throws {
        try await TestRedisServer.with { server in
            try await diagnose(server.url, ttl: .milliseconds(50)).expect(.unfit, "lease", saying: "50 ms is refused")
            let short = try await diagnose(server.url, ttl: .seconds(1))
            #expect(short.has(.warning, "lease") && short.remedy("lease").contains("of 2 s or more"))
            try await diagnose(server.url, ttl: .seconds(2)).expect(.ok, "lease")
            try await diagnose(server.url, "&replicas=1&replica-timeout=4s", ttl: .seconds(10)).expect(
                .warning,
                "lease"
            )
            try await RedisProxy.with(server) { proxy in
                proxy.delay(.replies, by: .milliseconds(100))
                let far = Task { try await diagnose("redis://\(proxy.address)", ttl: .milliseconds(300)) }
                // The round trip is measured before the first script; the rest need not be slow.
                try await waitUntil("a script") { proxy.counts["EVAL"] != nil }
                proxy.delay(.replies, by: .zero)
                try await far.value.expect(.unfit, "round-trip")
            }
        }
    }

    @Test func `A server with few connections left gets a warning`() async throws {
        try await TestRedisServer.with(.system, .init(arguments: ["--maxclients", "40"])) { server in
            var others: [PlainConnection] = []
            for _ in 0..<32 { others.append(try await server.connect()) }
            for other in others { try await other.command(["PING"]) }
            try await diagnose(server.url).expect(.warning, "connections", saying: "of 40")
            try await server.must("CONFIG", "SET", "maxclients", "100")
            try await diagnose(server.url).expect(.ok, "connections")
            withExtendedLifetime(others) {}
        }
    }

    @Test func `Locks that never end, and locks of other libraries, are found by their names alone`() async throws {
        try await TestRedisServer.with { server in
            try await server.must("SET", "lock:report", "private", "EX", "1000")
            for key in ["app:stuck", "data"] { try await server.must("SET", key, "private") }
            try await server.must("CONFIG", "RESETSTAT")
            let findings = try await diagnose(server.url, "&prefix=app:")
            findings.expect(.warning, "leftovers", saying: ": 1, such as app:stuck")
            findings.expect(.warning, "other-locks", saying: "python-redis-lock")
            #expect(try await server.info("cmdstat_get") == nil && !"\(findings)".contains("private"))
            #expect(try await diagnose(server.url, "&prefix=lock:").problems == [])
            try await server.must("DEL", "app:stuck")
            try await diagnose(server.url, "&prefix=app:").expect(.ok, "leftovers")
        }
    }

    @Test func `A user for the locks keeps others out only if the default user is closed`() async throws {
        try await TestRedisServer.with { server in
            let url = "redis://locks:secret@\(server.address)"
            try await server.must("ACL", "SETUSER", "locks", "on", ">secret", "~*", "&*", "+@all")
            try await diagnose(url).expect(.ok, "users", saying: "every client")
            try await server.must("ACL", "SETUSER", "default", ">other")
            try await diagnose(url).expect(.ok, "users", saying: "must authenticate")
        }
    }

    @Test func `A server on the network needs TLS and a user`() async throws {
        guard let machine = try await blocking({ NetworkNamespace() }) else { try skipTest("needs root, and ip") }
        let certificates = try await TestCertificates.make()
        let options = TestRedisServer.Options(
            tls: .init(certificates: certificates, clients: .must),
            cable: (machine, true)
        )
        try await TestRedisServer.with(.system, options) { server in
            #expect(try await diagnose(server.url).problems == ["warning tls", "warning users"])
            let url = "rediss://\(server.host):\(try #require(server.tlsPort))"
            let safe = try await diagnose(url, "&server-name=localhost&\(certificates.query)")
            #expect(safe.problems == [], "\(safe.text)")
        }
    }

    @Test func `A diagnosis that is cancelled in its trial still deletes its token`() async throws {
        try await TestRedisServer.with { server in
            try await RedisProxy.with(server) { proxy in
                try await server.must("SCRIPT", "LOAD", Script.release.source)
                // Stops the doctor in the middle of its trial. The key that ends in `:fence` has the trial's last
                // token.
                let handOver = proxy.when(.holdReply) { $0.text(1) == Script.release.sha1 }
                let diagnosis = Task { try await diagnose("redis://\(proxy.address)") }
                try await handOver.happened()
                diagnosis.cancel()
                handOver.letGo()
                await #expect(throws: CancellationError.self) { try await diagnosis.value }
                #expect(try await server.command(["KEYS", "*:fence"]) == .array([]))
            }
        }
    }

    @Test func `Ctrl-C ends dlock doctor in its trial, without a report and without a key left`() async throws {
        try await TestRedisServer.with { server in
            try await RedisProxy.with(server) { proxy in
                try await server.must("SCRIPT", "LOAD", Script.release.source)
                let handOver = proxy.when(.holdReply) { $0.text(1) == Script.release.sha1 }
                let url = "redis://\(proxy.address)\(TestRedisServer.longTimeouts)"
                let doctor = try PeerProcess([PackageRoot.program("dlock"), "doctor", "--store", url])
                try await handOver.happened()
                doctor.signal(SIGINT)
                let status = try await doctor.status()
                #expect(status == SIGINT && doctor.output.isEmpty)
                #expect(try await server.keys() == [])
            }
        }
    }

    @Test func `A prefix is advised among many other keys`() async throws {
        try await TestRedisServer.with { server in
            try await server.fillCache(keys: 10_100)
            try await diagnose(server.url).expect(.ok, "prefix", saying: "prefix=locks:")
            let withPrefix = try await diagnose(server.url, "&prefix=locks:")
            #expect(!withPrefix.map(\.check.name).contains("prefix"))
        }
    }
}
