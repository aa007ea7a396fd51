import DistributedLocks
import HistoryChecking
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The Redis store on a real Redis Cluster, through slot migrations and failovers. Leases and the order of waiters must
/// follow a lock to its new node, tokens must grow, and a lease that a node has lost must be reported.
///
/// Names with the same `{tag}` share a hash slot. The closure of `migrate` runs while the slot is half moved. A
/// `ServingLine` is a row of numbered waiters that records the order of their grants. `waitForTurn` takes a lock and
/// releases it, and `waitFor` waits until a client uses the given node.
@Suite struct ClusterTests {
    private static let ttl = longLease
    private static let names = (0..<20).map { "job-\($0)" }

    @Test func `One replica in the URL leads to all nodes, for groups, lists, forced releases and slots`() async throws
    {
        try await TestRedisCluster.with { cluster in
            let url = "redis+cluster://\(cluster.servers[5].address)"
            try await closing(all: (0..<2).map { _ in LockService.quiet(try RedisStore(url)) }) { clients in
                let names = Self.names + ["{job-1}:part", "a{b"]
                let leases = try await clients[0].lock(all: names).acquire(timeout: waitTimeout)
                let listed = try await clients[1].list()
                #expect(listed.map(\.name.text) == names.sorted())
                for status in listed {
                    #expect(try await status.server == cluster.primary(of: status.name.text).address)
                    #expect(try await cluster.slot(of: status.name.text) == HashSlot.of(status.name.bytes))
                }
                #expect(Set(listed.map(\.server)).count == 3)
                #expect(try await clients[1].forceRelease("job-7").count == 1)
                try await waitUntil("the loss") { leases.leases.contains { $0.state == .lost(.revoked) } }
                await leases.release()
                let runs = Shared(0)
                for client in clients {
                    _ = try await client.lock("nightly").once(in: "today") { _ in runs.withLock { $0 += 1 } }
                }
                #expect(runs.withLock { $0 } == 1)
                await expectError("invalid", saying: "needs a hash tag") {
                    try await clients[0].lock("a}b").tryAcquire()
                }
            }
            _ = try await closing(LockService.quiet(try RedisStore(cluster.servers[0].url))) { client in
                await expectError("unsupported", saying: "write redis+cluster://") {
                    try await client.status(of: "job")
                }
            }
        }
    }

    @Test(arguments: [(ServerKind.system, false), (.valkey9, false), (.valkey9, true)])
    func `Twenty contended names keep their promises while their slots move`(_ kind: ServerKind, isAtomic: Bool)
        async throws
    {
        try await TestRedisCluster.with(kind) { cluster in
            try await cluster.withClients(3) { clients in
                let (history, isDone) = (LockHistory(), Shared(false))
                try await withThrowingTaskGroup(of: Void.self) { group in
                    defer { isDone.withLock { $0 = true } }
                    for lock in try clients.flatMap({ client in try Self.names.map { try client.lock($0) } }) {
                        group.addTask {
                            while !isDone.withLock({ $0 }) {
                                await history.takeTurn(
                                    lock,
                                    waitLimit: waitTimeout,
                                    hold: .milliseconds(60),
                                    cancelledAfter: nil
                                )
                            }
                        }
                    }
                    for name in Self.names {
                        let target = try await cluster.otherPrimary(than: name)
                        try await isAtomic
                            ? cluster.migrateAtomically(name, to: target) : cluster.migrate(name, to: target)
                    }
                    for name in Self.names {
                        let token = history.lastToken(of: name)
                        try await waitUntil("a turn") { history.lastToken(of: name) != token }
                    }
                }
                history.finish()
                #expect(history.violations.isEmpty, "\(history.violations)")
                #expect(!history.events.contains { if case .lost = $0.kind { true } else { false } })
            }
        }
    }

    @Test func `A slot that is half moved holds up its own names only, and its waiters keep their places`() async throws
    {
        try await TestRedisCluster.with { cluster in
            try await cluster.withClients(3, query: "?timeout=3s&restart-grace=off") { clients in
                let lease = try await clients[0].acquire("job", ttl: Self.ttl)
                let line = ServingLine("job", timeout: waitTimeout)
                for number in 0..<4 { try await line.join(clients[1 + number % 2], number, ttl: Self.ttl) }
                let (source, target) = try await (cluster.primary(of: "job"), cluster.otherPrimary(than: "job"))
                try await cluster.migrate("job", to: target) {
                    // The last attempt may run out of time instead.
                    try await waitUntil("the reason") {
                        await expectError("unreachable", saying: source.address) {
                            try await clients[1].lock("job").tryAcquire()
                        }.contains("is being moved")
                    }
                    for name in Self.names { try await clients[1].lock(name).waitForTurn() }
                    // A new name is sent on to the target, and spends its time in the pauses between redirections.
                    try await target.must("CONFIG", "RESETSTAT")
                    let cancelled = Task { try await clients[2].lock("{job}:new").acquire() }
                    try await waitUntil("a redirection") {
                        try await target.info("errorstat_TRYAGAIN") != nil
                    }
                    cancelled.cancel()
                    await #expect(throws: CancellationError.self) { try await cancelled.value }
                }
                try await target.waitForClients(3)
                try await clients[0].waitFor(target, of: "job", waiters: 4)
                // The waiters' entries still have the nonces from the former node. A grant message is valid only with
                // the nonce that its waiter expects.
                #expect(await lease.release() == .released)
                let turns = try await line.finish()
                #expect(turns.map(\.number) == Array(0..<4))
                #expect(turns.allSatisfy { $0.token > lease.fencingToken })
            }
        }
    }

    @Test(arguments: [ServerKind.system, .valkey9])
    func `Leases and waits follow failovers by hand and by force, and a lost lease is reported`(_ kind: ServerKind)
        async throws
    {
        try await TestRedisCluster.with(kind) { cluster in
            try await cluster.withClients(3) { clients in
                let lease = try await clients[0].acquire("job", ttl: Self.ttl)
                let line = ServingLine("job", timeout: .seconds(200))
                for number in 0..<4 { try await line.join(clients[1 + number % 2], number, ttl: Self.ttl) }
                let second = try await cluster.failOver("job")
                try await cluster.settle()
                let young = try await clients[0].acquire("{job}:young", ttl: Self.ttl)
                let replica = try #require(try await cluster.replicas(of: second).first)
                try await replica.waitUntilCaughtUp(with: second)
                try await second.kill()
                try await replica.must("CLUSTER", "FAILOVER", "TAKEOVER")
                // As if the replica had never got this lock.
                try await replica.must("DEL", "{job}:young")
                try await waitUntil("the loss") { young.state == .lost(.removed) }
                try await clients[0].waitFor(replica, of: "job", waiters: 4)
                #expect(await lease.release() == .released)
                let turns = try await line.finish()
                #expect(turns.map(\.number) == Array(0..<4))
                #expect(turns.allSatisfy { $0.token > lease.fencingToken })
            }
        }
    }

    @Test func `A frozen node costs only its own leases, and one that has lost its data is noticed`() async throws {
        try await TestRedisCluster.with { cluster in
            try await cluster.withClients(1, query: "?timeout=100s&restart-grace=off") { clients in
                let frozen = try await cluster.primary(of: "job-0")
                var (own, others): ([Lease], [Lease]) = ([], [])
                for name in Self.names {
                    let isOwn = try await cluster.primary(of: name) === frozen
                    let lease = try await clients[0].acquire(name, ttl: .seconds(9))
                    if isOwn { own.append(lease) } else { others.append(lease) }
                }
                let long = try await clients[0].acquire("{job-0}:long", ttl: Self.ttl)
                try await frozen.pause()
                try await waitUntil("the losses") { own.allSatisfy { !$0.state.isValid } }
                for lease in others { try await lease.waitForRenewal() }
                try await frozen.kill()
                try await frozen.restart(keepingData: false)
                try await waitUntil("the loss") { long.state == .lost(.removed) }
                #expect(try await clients[0].acquire("{job-0}:long", ttl: Self.ttl).fencingToken > long.fencingToken)
            }
        }
    }

    @Test func `A node that announces no host is used with TLS, and with the rights in the documentation`() async throws
    {
        let certificates = try await TestCertificates.make()
        var options = TestRedisServer.Options(role: .node, arguments: ["--tls-cluster", "yes"])
        let rights = try DocumentedRights.recommended() + " +asking +cluster|slots +cluster|info"
        options.accessRules = ["user default on nopass ~* &* +@all", "user locks on >secret \(rights)"]
        options.tls = .init(certificates: certificates, clients: .must)
        try await TestRedisServer.with(.system, options) { node in
            let address = "localhost:\(try #require(node.tlsPort))"
            let store = try RedisStore("rediss+cluster://locks:secret@\(address)?prefix=app:&\(certificates.query)")
            try await closing(LockService.quiet(store)) { client in
                await expectError("unreachable", saying: "knows no hash slots") {
                    try await client.lock("job").tryAcquire()
                }
                try await node.must("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
                let lease = try await client.acquire("job", ttl: Self.ttl, timeout: waitTimeout)
                let waiter = try await client.lock("job").queue()
                #expect(try await client.list().map(\.server) == [address])
                await lease.release()
                try await waiter.turn(after: lease)
            }
        }
    }

    @Test(arguments: [ServerKind.system, .valkey9])
    func `Only names of one slot share a script, and each of them follows when that slot has moved`(_ kind: ServerKind)
        async throws
    {
        try await TestRedisCluster.with(kind) { cluster in
            try await TopologyProxies.with(cluster) { proxies in
                let store = try proxies.store(cluster.url + "?timeout=60s&restart-grace=off")
                try await closing(LockService.quiet(store)) { client in
                    let (source, target) = try await (cluster.primary(of: "job"), cluster.otherPrimary(than: "job"))
                    var neighbor = ""
                    for name in Self.names where try await cluster.primary(of: name) === source { neighbor = name }
                    try await client.lock("job").waitForTurn()
                    let proxy = try proxies.before(source)
                    proxy.forget()
                    let batch = proxy.when(.holdRequest) { $0.runs(.free) }
                    let names = ["{job}:a", neighbor, "{job}:b", "{job}:c"]
                    let attempts = await BatchedRequests.send(
                        try names.map { try BatchedRequests.request($0) },
                        to: store
                    )
                    try await batch.happened()
                    try await cluster.migrate("job", to: target)
                    batch.letGo()
                    for attempt in attempts { #expect(try await BatchedRequests.isGranted(attempt)) }
                    #expect(
                        // Key counts: one batch for the three names of the slot, with three keys each, and one call for
                        // the neighbor.
                        proxy.commands.filter { $0.runs(.free) || $0.runs(.acquire) }.map { $0.text(2) } == ["9", "4"]
                    )
                    #expect(try await target.command(["EXISTS", "{job}:a", "{job}:b", "{job}:c"]).number == 3)
                    #expect(try await source.command(["EXISTS", neighbor]).number == 1)
                }
            }
        }
    }

    /// A token (`number`) must be at least the server's time. Counting on from a stored last token could give one that
    /// is too low.
    @Test func `A stale last token of another name on the same cluster node yields to the server's clock`() async throws
    {
        try await TestRedisCluster.with { cluster in
            try await cluster.withClients(1) { clients in
                let node = try await cluster.primary(of: "job")
                var neighbor: String?
                for name in Self.names where try await cluster.primary(of: name) === node { neighbor = name }
                let name = try #require(neighbor)
                let first = try await clients[0].acquire("job", ttl: Self.ttl)
                // Imitates a slot that has brought along the stale last token of a lagging replica.
                try await node.must("SET", "{\(name)}:dlock:fence", "\(first.number + 1)")
                let time = try await node.time()
                #expect(try await clients[0].acquire(name, ttl: Self.ttl).number >= time)
            }
        }
    }

    @Test func `A late copy of a message from the former node of a waiter is no grant`() async throws {
        try await TestRedisCluster.with { cluster in
            try await cluster.withClients(2) { clients in
                let lease = try await clients[0].acquire("job", ttl: Self.ttl)
                let waiter = try await clients[1].lock("job").queue(timeout: .seconds(200))
                let (source, target) = try await (cluster.primary(of: "job"), cluster.otherPrimary(than: "job"))
                let owner = try #require(
                    try await source.command(["ZRANGE", "{job}:dlock:queue", "0", "0"]).items[0].text
                )
                // The words of a waiter's entry are MODE TTL NONCE ASKED CLIENT …
                let entry = try #require(try await source.command(["HGET", "{job}:dlock:clients", owner]).text)
                let words = entry.split(separator: " ")
                try await cluster.migrate("job", to: target)
                try await clients[1].waitFor(target, of: "job", waiters: 1)
                let message = "granted \(owner) \(lease.number) \(words[2])"
                #expect(try await target.command(["PUBLISH", "dlock:\(words[4])", message]) == .integer(1))
                // The reply to this request follows the message, so the client has seen the message by then.
                try await clients[1].waitFor(target, of: "job")
                await lease.release()
                try await waiter.turn(after: lease)
            }
        }
    }
}
