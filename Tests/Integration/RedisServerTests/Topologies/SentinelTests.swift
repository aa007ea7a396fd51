import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The Redis store with real sentinels. A client must follow the primary on which a majority of them agrees, and leases
/// and the order of waiters must survive a failover.
///
/// A `ServingLine` is a row of numbered waiters that records the order of their grants. `proxies.before(server)` is the
/// proxy in front of a server, which can `stall`, `cut` or `flow` again. `warmUp` and `waitForTurn` take a lock and
/// release it.
@Suite struct SentinelTests {
    private static let ttl = Duration.seconds(120)

    /// `SentinelCheckTests` checks in simulated time how soon the clients leave.
    @Test func `Leases and waits follow a failover and the way back, and clients leave a former primary that lives`()
        async throws
    {
        try await TestSentinels.with { group in
            try await group.withClients(3) { clients in
                let first = try await group.primary(of: "job")
                let lease = try await clients[0].acquire("job", ttl: Self.ttl)
                #expect(try await clients[0].status(of: "job").server == first.address)
                let line = ServingLine("job", timeout: .seconds(200))
                for number in 0..<4 { try await line.join(clients[1 + number % 2], number, ttl: Self.ttl) }
                // Keeps the sentinels from demoting the former primary and from ending its connections, which would
                // move even a client that ignores the failover.
                try await first.must("ACL", "SETUSER", "default", "-slaveof", "-replicaof", "-client|kill")
                let second = try await group.forceFailover()
                // The clients move without a request of their own.
                try await second.waitForClients(3)
                try await waitUntil("a former primary without clients") {
                    try await first.command(["PUBSUB", "CHANNELS", "dlock:*"]) == .array([])
                }
                #expect(try await first.info("role") == "master")
                try await first.must("ACL", "SETUSER", "default", "+@all")
                #expect(try await clients[0].status(of: "job").server == second.address)
                // Demotes the former primary at once, which the sentinels would do only after a delay. Priority 0 for
                // the other replica then makes the next failover return to `first`.
                try await first.follow(second.port)
                try await group.settle()
                for other in try await group.replicas(of: second) where other !== first {
                    try await other.must("CONFIG", "SET", "replica-priority", "0")
                    try await waitUntil("the new priority at a sentinel") {
                        let replicas = try await group.sentinels[0].command(["SENTINEL", "REPLICAS", "main"]).items
                        return replicas.contains { $0["slave-priority"] == "0" }
                    }
                }
                #expect(try await group.forceFailover() === first)
                try await clients[0].waitFor(first, of: "job", waiters: 4)
                #expect(await lease.release() == .released)
                let turns = try await line.finish()
                #expect(turns.map(\.number) == Array(0..<4))
                #expect(turns.allSatisfy { $0.token > lease.fencingToken })
            }
        }
    }

    @Test func `A stale primary grants nothing with replicas=1, and is left when the sentinels are heard again`()
        async throws
    {
        try await TestSentinels.with { group in
            try await TopologyProxies.with(group) { proxies in
                let stale = try await group.primary(of: "job")
                let urls = ["", "&replicas=1&replica-timeout=200ms"].map { group.url + TestRedisServer.noPause + $0 }
                try await closing(all: urls.map { LockService.quiet(try proxies.store($0)) }) { clients in
                    for client in clients { try await client.warmUp() }
                    for sentinel in group.sentinels { try proxies.before(sentinel).stall() }
                    // Keeps the sentinels from turning the stale primary into a replica.
                    try await stale.must("ACL", "SETUSER", "default", "-slaveof", "-replicaof", "-client|kill")
                    let fresh = try await group.forceFailover()
                    try await waitUntil("a primary without replicas") {
                        try await stale.info("connected_slaves") == "0"
                    }
                    // Without a restart grace and `replicas=1`, the stale primary grants a lock that the new one does not know.
                    let doomed = try await clients[0].acquire("job", ttl: longLease)
                    #expect(try await fresh.command(["EXISTS", "job"]) == .integer(0))
                    await expectError("storeFailed", saying: "0 of 1 required replicas") {
                        try await clients[1].lock("other").tryAcquire()
                    }
                    // Discards the stalled announcements of the failover, so that the clients have to ask.
                    for sentinel in group.sentinels {
                        try proxies.before(sentinel).cut()
                        try proxies.before(sentinel).flow()
                    }
                    try await waitUntil("the loss") { doomed.state == .lost(.removed) }
                    #expect(try await clients[1].acquire("job", ttl: Self.ttl).fencingToken > doomed.fencingToken)
                    #expect(try await stale.info("role") == "master")
                }
            }
        }
    }

    /// A client learns of the other sentinels from the one in its URL. To find the primary it needs replies from a
    /// majority, and so it does for each grant.
    @Test func `One sentinel in the URL is enough, and a minority is not`()
        async throws
    {
        try await TestSentinels.with { group in
            let url = group.url(of: [group.sentinels[0]])
            try await closing(all: (0..<3).map { _ in LockService.quiet(try RedisStore(url)) }) { clients in
                try await clients[0].warmUp()
                try await group.sentinels[1].pause()
                try await clients[1].warmUp()
                try await group.sentinels[2].kill()
                await expectError("unreachable", saying: "2 of 3 must agree", group.sentinels[2].address) {
                    try await clients[2].lock("job").acquire(timeout: .seconds(6))
                }
                try await group.sentinels[0].kill()
                try await waitUntil("a refusal") {
                    do {
                        try await clients[0].lock("job").tryAcquire()?.release()
                        return false
                    } catch {
                        return "\(error)".contains("no majority")
                    }
                }
            }
        }
    }

    @Test func `Mistakes in a sentinel or cluster URL are named`() async throws {
        try await TestSentinels.with { group in
            let (sentinel, server) = (group.sentinels[0].address, group.servers[0].address)
            for (url, kind, words) in [
                (group.url + "s", "unreachable", "no sentinel watches a primary of this name"),
                ("redis+sentinel://\(server)/main", "unsupported", "the server is not a sentinel"),
                ("redis://\(sentinel)", "unsupported", "write redis+sentinel://"),
                ("redis+cluster://\(server)", "unsupported", "not part of a cluster"),
            ] {
                _ = try await closing(LockService.quiet(try RedisStore(url + TestRedisServer.longTimeouts))) { client in
                    await expectError(kind, saying: words) {
                        try await client.lock("job").tryAcquire()
                    }
                }
            }
        }
    }

    @Test func `Sentinels and their primary each have a password and TLS of their own, and sentinels need few rights`()
        async throws
    {
        let certificates = try await TestCertificates.make()
        let rights =
            "+hello +client|setname +subscribe +sentinel|myid +sentinel|get-master-addr-by-name +sentinel|sentinels +info"
        var options = TestRedisServer.Options(role: .sentinel, password: "root", user: "root")
        options.accessRules = [
            "user default off", "user root on >root ~* &* +@all",
            "user watcher on >first &+switch-master -@all \(rights)",
        ]
        options.tls = .init(certificates: certificates, clients: .must)
        let sentinel = try TestRedisServer(.system, options)
        let others = try await TestCertificates.make()
        let own = TestRedisServer.Options(password: "second", tls: .init(certificates: others, clients: .must))
        try await TestRedisServer.with(.system, own) { server in
            let lines = "sentinel monitor main 127.0.0.1 \(try #require(server.tlsPort)) 1\n"
            try sentinel.folder.write(lines, to: TestRedisServer.sentinelFile)
            try await sentinel.start()
            try await withCleanup({ try await sentinel.kill() }) {
                let plain =
                    "rediss+sentinel://:second@localhost:\(try #require(sentinel.tlsPort))/main/3?\(others.query)"
                // This `acquire` has no timeout. It must end because retrying cannot cure an untrusted certificate.
                _ = try await closing(LockService.quiet(try RedisStore(plain + "&connect-wait=2m"))) { client in
                    let text = await expectError("unreachable", saying: "certificate") {
                        try await client.lock("job").acquire()
                    }
                    #expect(!text.contains("gave up"))
                }
                let url = plain + certificates.query.split(separator: "&").map { "&sentinel-\($0)" }.joined()
                let file = try sentinel.folder.file("password", "first\n")
                _ = try await closing(LockService.quiet(try RedisStore(url))) { client in
                    await expectError("denied", saying: "sentinel-password-file") { try await client.status(of: "job") }
                }
                let store = try RedisStore("\(url)&sentinel-user=watcher&sentinel-password-file=\(file)")
                try await closing(LockService.quiet(store)) { try await $0.warmUp() }
                #expect(try await server.info("db3") != nil)
            }
        }
    }

    @Test func `Silently dead connections to sentinels are replaced during the search for the primary`()
        async throws
    {
        try await TestSentinels.with { group in
            try await TopologyProxies.with(group) { proxies in
                // The timeout is so long that it cannot be what ends the silent connections.
                try await closing(LockService.quiet(try proxies.store(group.url + "?timeout=10m&restart-grace=off"))) {
                    client in
                    try await client.warmUp()
                    let silences = try group.sentinels.map { sentinel in
                        try proxies.before(sentinel).when(.holdRequest) { $0.name == "SENTINEL" }
                    }
                    try proxies.before(group.servers[0]).cut()
                    for silence in silences { try await silence.happened() }
                    try await client.lock("job").waitForTurn()
                }
            }
        }
    }
}
