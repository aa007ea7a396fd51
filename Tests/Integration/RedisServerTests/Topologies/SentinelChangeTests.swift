import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The Redis Sentinel client with the setups and changes that operators make. It must use the primary on which a
/// majority of the sentinels agrees, and count each sentinel once.
///
/// `withSentinels` starts a sentinel for each list of configuration lines. `repoint` has one monitor another server,
/// without a failover; that server lacks the lock, so a lost lease shows that the client has followed. `waitForTurn`
/// takes a lock and releases it.
@Suite struct SentinelChangeTests {
    /// No lease ends within a test.
    private static let ttl = longLease

    private func withClient(
        _ addresses: [String],
        query: String = TestRedisServer.noPause,
        _ body: (LockService) async throws -> Void
    )
        async throws
    {
        let url = "redis+sentinel://\(addresses.joined(separator: ","))/main\(query)"
        try await closing(LockService.quiet(try RedisStore(RedisConfiguration(url: url), logger: .quiet)), body)
    }

    private func withTwoServers(_ body: (TestRedisServer, TestRedisServer) async throws -> Void) async throws {
        try await TestRedisServer.with { old in try await TestRedisServer.with { try await body(old, $0) } }
    }

    @Test(arguments: [true, false])
    func `A holder leaves a living primary when an operator repoints the sentinels`(hasAllRights: Bool) async throws {
        try await withTwoServers { old, new in
            try await TestRedisServer.withSentinels(Array(repeating: [old.monitorLine], count: 3)) { sentinels in
                // Without the right to the channel `+monitor`, the client learns of the change only by polling.
                for sentinel in sentinels where !hasAllRights {
                    try await sentinel.must(
                        "ACL",
                        "SETUSER",
                        "default",
                        "resetchannels",
                        "&+switch-master",
                        "&__sentinel__:*"
                    )
                }
                try await withClient(sentinels.map(\.address)) { client in
                    let lease = try await client.acquire("job", ttl: Self.ttl)
                    for sentinel in sentinels { try await sentinel.repoint(to: new) }
                    try await waitUntil("the loss") { lease.state == .lost(.removed) }
                    try await client.waitFor(new, of: "job")
                }
            }
        }
    }

    @Test func `A client follows sentinels that have replaced all those of its URL`() async throws {
        try await withTwoServers { old, new in
            try await TestRedisServer.withSentinels([[old.monitorLine]]) { first in
                try await RedisProxy.with(first[0]) { proxy in
                    try await withClient([proxy.address]) { client in
                        let lease = try await client.acquire("job", ttl: Self.ttl)
                        try await TestRedisServer.withSentinels([[old.monitorLine], [old.monitorLine]]) { later in
                            try await waitUntil("a client that knows both") {
                                proxy.replies.contains { $0.items.compactMap { $0["port"] }.count == 2 }
                            }
                            try await first[0].kill()
                            for sentinel in later { try await sentinel.repoint(to: new) }
                            try await waitUntil("the loss") { lease.state == .lost(.removed) }
                        }
                    }
                }
            }
        }
    }

    @Test(arguments: [true, false])
    func `Sentinels behind one address are found, also without SENTINEL MYID`(hasMyID: Bool) async throws {
        try await TestRedisServer.with { server in
            // Nothing listens at the addresses that they announce.
            let peers = ["a", "b", "c"].enumerated().map { (id: String(repeating: $1, count: 40), port: $0 + 1) }
            let files = peers.map { own in
                ["myid \(own.id)", "announce-port \(own.port)", server.monitorLine]
                    + peers.filter { $0 != own }.map { "known-sentinel main 127.0.0.1 \($0.port) \($0.id)" }
            }
            try await TestRedisServer.withSentinels(files) { sentinels in
                for sentinel in sentinels where !hasMyID {
                    try await sentinel.must("ACL", "SETUSER", "default", "-sentinel|myid")
                }
                let ports = sentinels.map(\.port)
                // The balancer leads to the same sentinel three times, which must count as one vote.
                try await RedisProxy.with(ports: [ports[0], ports[0], ports[0], ports[1], ports[2]]) { balancer in
                    try await withClient([balancer.address]) {
                        try await $0.lock("job").waitForTurn()
                    }
                }
                try await withClient([sentinels[0].address]) { client in
                    try await waitUntil("one vote for one sentinel") {
                        await expectError("unreachable") { try await client.lock("job").tryAcquire() }
                            .contains("2 of 3 must agree")
                    }
                }
            }
        }
    }

    @Test func `Sentinels that report a host name and its address agree, and a peer with port 0 is ignored`()
        async throws
    {
        try await TestRedisServer.with { server in
            let named = ["resolve-hostnames yes", "announce-hostnames yes", "monitor main localhost \(server.port) 2"]
            let former = "known-sentinel main 127.0.0.1 0 \(String(repeating: "a", count: 40))"
            try await TestRedisServer.withSentinels([named, [server.monitorLine, former]]) { sentinels in
                try await withClient(sentinels.map(\.address)) { client in
                    try await client.lock("job").waitForTurn()
                    #expect(try await client.status(of: "job").server == "localhost:\(server.port)")
                }
            }
        }
    }

    @Test func `A wait outlasts a sentinel that does not watch the primary yet`() async throws {
        try await TestRedisServer.with { server in
            try await TestRedisServer.withSentinels([[]]) { sentinels in
                try await RedisProxy.with(sentinels[0]) { proxy in
                    try await withClient([proxy.address]) { client in
                        async let turn = client.lock("job").waitForTurn()
                        try await waitUntil("a second question") { proxy.replies.count { $0 == .null } > 1 }
                        try await sentinels[0].must("SENTINEL", "MONITOR", "main", server.host, "\(server.port)", "1")
                        _ = try await turn
                    }
                }
            }
        }
    }

    @Test func `An unspecified address is refused, unless address-map translates it`() async throws {
        try await withTwoServers { unrelated, meant in
            try await TestRedisServer.withSentinels([["monitor main 0.0.0.0 \(unrelated.port) 1"]]) { sentinels in
                try await withClient([sentinels[0].address], query: TestRedisServer.longTimeouts) { client in
                    await expectError("unreachable", saying: "0.0.0.0", "address-map") {
                        try await client.lock("job").tryAcquire()
                    }
                }
                let query = "?address-map=0.0.0.0:\(unrelated.port)=\(meant.address)"
                try await withClient([sentinels[0].address], query: query) { client in
                    let lease = try await client.acquire("job", ttl: Self.ttl)
                    #expect(try await meant.command(["EXISTS", "job"]) == .integer(1))
                    await lease.release()
                }
                #expect(try await unrelated.keys() == [])
            }
        }
    }
}
