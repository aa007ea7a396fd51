import DistributedLocks
import NIOCore
import NetworkSupport
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The doctor at addresses that are not one ordinary Redis server: load balancers, and services that restrict commands
/// or scripts. It must name each restriction and its cost, and call the store unfit where two clients could hold one
/// lock.
///
/// The doctor (`dlock doctor`, `diagnose`) returns findings, each with the name of a check, a verdict and perhaps a
/// remedy. The verdicts are ok, unseen (cannot be checked), warning and unfit (locks do not work), and `problems` lists
/// the findings that are not ok. The check "trial" takes real locks. A probe is a harmless command that tests one
/// right.
@Suite struct RestrictedDiagnosisTests {
    /// Resolves every host name to the given addresses.
    private struct FixedResolver: Dialer {
        let base: any Dialer
        let eventLoop: any EventLoop
        let addresses: [SocketAddress]

        func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> {
            eventLoop.makeSucceededFuture(addresses.map { Endpoint(name: name, address: $0) })
        }

        func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
            base.open(endpoint, receiver)
        }
    }

    private func diagnose(_ address: String, _ options: String = "") async throws -> [Finding] {
        try await StoreKind.redis.diagnose(
            "redis://\(address)\(TestRedisServer.longTimeoutsWithGrace)\(options)",
            ttl: .seconds(300)
        )
    }

    /// The findings through a proxy that replaces the replies to some commands.
    private func diagnose(
        _ server: TestRedisServer,
        replying reply: String,
        to matches: @escaping @Sendable (ProxiedCommand) -> Bool
    ) async throws -> [Finding] {
        try await RedisProxy.with(server) { proxy in
            let frame = RESPStream.Frame(value: .status(reply), bytes: Array("\(reply)\r\n".utf8))
            proxy.when(times: 1_000, .changeReply { _ in frame }, matches)
            return try await diagnose(proxy.address)
        }
    }

    @Test func `Two primaries behind one address, or one name, are not fit`() async throws {
        try await TestRedisServer.with { first in
            try await TestRedisServer.with { second in
                try await RedisProxy.with(first, second) { proxy in
                    try await diagnose(proxy.address).expect(.unfit, "trial", saying: "two claims held one lock")
                    proxy.redirect(to: first)
                    try await diagnose(proxy.address).expect(.ok, "trial")
                }
                let (configuration, checkup) = (
                    try RedisConfiguration(url: "redis://locks.test\(TestRedisServer.longTimeoutsWithGrace)"), Checkup()
                )
                let real = try ClientPlatform(for: configuration, checkup.clock, checkup.random, .quiet)
                let addresses = try [first, second].map { try SocketAddress(ipAddress: $0.host, port: $0.port) }
                let platform = real.dialing(
                    by: FixedResolver(base: real.dialer, eventLoop: real.executor.eventLoop, addresses: addresses)
                )
                await RedisDiagnosis(
                    configuration: configuration,
                    checkup: checkup,
                    platform: platform,
                    sentinelDialer: nil
                )
                .run().expect(.unfit, "trial", saying: "two claims held one lock")
            }
        }
    }

    @Test(arguments: [
        ("TIME", Finding.Verdict.unfit, "locks do not work"), ("HSET", .unfit, "locks do not work"),
        ("PUBLISH", .warning, "hand-overs are slower"), ("PUBSUB", .warning, "a waiter that has died"),
    ])
    func `A command that scripts may not call is named`(_ name: String, _ verdict: Finding.Verdict, _ cost: String)
        async throws
    {
        try await TestRedisServer.with { server in
            let findings = try await diagnose(server, replying: "-ERR This Redis command is not allowed from script") {
                $0.text(1).hasPrefix("redis.call('\(name)'")
            }
            findings.expect(verdict, "scripts", saying: "may not call \(name)")
            findings.expect(verdict, "scripts", saying: cost)
            findings.expect(.ok, "rights")
            #expect(try await server.keys() == [])
        }
    }

    @Test func `Scripts that are switched off, or may publish only in their slot, are named`() async throws {
        try await TestRedisServer.with { server in
            try await diagnose(server, replying: "-ERR This instance has Lua scripting support disabled") {
                $0.name.hasPrefix("EVAL")
            }.expect(.unfit, "scripts", saying: "runs no script")
            let slots = try await diagnose(
                server,
                replying: "-ERR Script attempted to access keys that do not hash to the same slot"
            ) {
                $0.text(1).hasPrefix("redis.call('PUBLISH'")
            }
            #expect(
                slots.has(.warning, "scripts", saying: "PUBLISH") && slots.remedy("scripts").contains("prefix={locks}:")
            )
        }
    }

    /// Some managed services refuse a script without a key, or with keys of several hash slots.
    @Test func `The probes declare a key, and stay in one slot`() async throws {
        try await TestRedisServer.with { server in
            try await RedisProxy.with(server) { proxy in
                try await diagnose(proxy.address).expect(.ok, "scripts")
                let scripts = proxy.commands.filter { $0.name == "EVAL" && $0.text(1).hasSuffix("return 1") }
                let keys = scripts.map { $0.words.dropFirst(3).prefix(Int($0.text(2)) ?? 0) }
                let removals = proxy.commands.filter { $0.name == "DEL" }.map { $0.words.dropFirst() }
                #expect(scripts.count > 20 && (keys + removals).allSatisfy { Set($0.map(HashSlot.of)).count == 1 })
            }
        }
    }

    @Test func `Hidden commands are named with their cost, and locks work without them`() async throws {
        let hidden = ["CLIENT", "CONFIG", "INFO", "WAIT", "SCAN"].flatMap { ["--rename-command", $0, "HIDDEN-\($0)"] }
        try await TestRedisServer.with(.system, .init(arguments: hidden)) { server in
            let findings = try await diagnose(server.address)
            findings.expect(
                .warning,
                "rights",
                saying: "CLIENT CACHING, CLIENT INFO, CLIENT KILL, CLIENT TRACKING, SCAN: "
            )
            findings.expect(.warning, "rights", saying: "a lost lock is noticed later; list does not work")
            findings.expect(.unseen, "eviction", saying: "INFO")
            #expect(findings.isFit && findings.has(.ok, "trial"), "\(findings.text)")
            try await diagnose(server.address, "&replicas=1").expect(
                .unfit,
                "rights",
                saying: "WAIT: replicas= does not work"
            )
        }
    }

    @Test func `A replica is probed for the commands that a connection begins with`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            let both = "\(primary.address),\(replica.address)"
            try await replica.must("ACL", "SETUSER", "default", "-subscribe", "resetchannels")
            let findings = try await diagnose(both)
            findings.expect(
                .warning,
                "rights",
                saying: "takes over: the user lacks &dlock:* +subscribe: no claim can wait"
            )
            try await replica.must("ACL", "SETUSER", "default", "&dlock:*", "+subscribe")
            #expect(try await !diagnose(both).has(.warning, "rights"))
        }
    }

    @Test func `A database that reports several primaries is not fit`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await diagnose(primary, replying: "+crdt_config_version:1") {
                $0.name == "INFO" && $0.text(1) == "crdt"
            }
            .expect(.unfit, "primaries", saying: "Active-Active")
            try await diagnose(replica, replying: "+role:active-replica") { $0.name == "INFO" }
                .expect(.unfit, "primaries", saying: "active replica")
        }
    }
}
