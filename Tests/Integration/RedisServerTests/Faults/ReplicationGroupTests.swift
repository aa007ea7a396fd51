import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite(.timeLimit(.minutes(10))) struct ReplicationGroupTests {
    /// A URL of two servers.
    private static func url(_ first: TestRedisServer, _ second: TestRedisServer, _ user: String = "") -> String {
        "redis://\(user)127.0.0.1:\(first.port),127.0.0.1:\(second.port)"
    }

    /// Runs the body with a service on a store of two servers.
    private static func withService(
        _ url: String,
        _ configuration: LockConfiguration = LockConfiguration(),
        _ body: (LockService) async throws -> Void
    ) async throws {
        var store = try RedisConfiguration(url: url)
        store.restartGrace = nil
        try await closing(LockService(try RedisStore(store), configuration: configuration), body)
    }

    private static func expectRefusal<Value>(
        of first: TestRedisServer,
        _ second: TestRedisServer,
        _ body: () async throws -> Value
    ) async {
        let reason = "are primaries of two different replication groups"
        await expectError("invalid", saying: first.address, second.address, reason, from: body)
    }

    @Test func `Two independent primaries in one URL are refused at once, and no lock is written to either`()
        async throws
    {
        try await TestRedisServer.with { first in
            try await TestRedisServer.with { second in
                let configuration = try RedisConfiguration(url: Self.url(first, second))
                func expectRefusal<Value>(_ request: (LockService) async throws -> Value) async throws {
                    // On a stopped clock the client never retries, and waits for the second host however late that is.
                    let store = try RedisStore(configuration, clock: ManualClock().leaseClock, logger: .quiet)
                    try await closing(LockService(store)) { service in
                        await Self.expectRefusal(of: first, second) { try await request(service) }
                    }
                }
                try await expectRefusal { try await $0.lock("job").acquire(timeout: waitTimeout) }
                try await expectRefusal { try await $0.lock("job").tryAcquire() }
                try await expectRefusal { try await $0.status(of: "job") }
                for server in [first, second] { #expect(try await server.keys() == []) }
            }
        }
    }

    @Test(arguments: [true, false])
    func `A primary and its replica are accepted in either order`(_ isPrimaryFirst: Bool) async throws {
        try await TestRedisServer.withPair { primary, replica in
            let url = isPrimaryFirst ? Self.url(primary, replica) : Self.url(replica, primary)
            try await Self.withService(url) { service in
                try await service.lock("job").expectFree()
            }
        }
    }

    @Test func `An old primary beside the replica that has taken over is accepted`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await replica.promote()
            try await Self.withService(Self.url(primary, replica)) { service in
                try await service.lock("job").expectFree()
            }
        }
    }

    @Test func `An old primary that comes back without data is waited for until it is a replica`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            try await Self.withService(Self.url(primary, replica)) { service in
                let lease = try await service.lock("job").acquire(timeout: waitTimeout)
                try await replica.waitUntilCaughtUp(with: primary)
                try await primary.kill()
                try await replica.promote()
                try await primary.restart(keepingData: false)
                try await Self.withService(Self.url(primary, replica)) { newcomer in
                    await expectError("unreachable", saying: "a failover may be in progress") {
                        try await newcomer.lock("job").tryAcquire()
                    }
                    let waiter = Task { try await newcomer.lock("job").acquire(timeout: waitTimeout) }
                    try await primary.follow(replica.port)
                    #expect(await lease.release() == .released)
                    try await waiter.turn(after: lease)
                }
            }
        }
    }

    @Test func `An independent primary that answers late ends the connection`() async throws {
        try await TestRedisServer.with { first in
            try await TestRedisServer.with { second in
                try await second.pause()
                // A slow machine needs longer to connect again than the lease and its release wait as a rule.
                var configuration = LockConfiguration()
                (configuration.ttl, configuration.releaseTimeout) = (.seconds(300), .seconds(60))
                let url = Self.url(first, second) + "?timeout=30s&connect-timeout=10s"
                try await Self.withService(url, configuration) { service in
                    let lease = try #require(try await service.lock("job").tryAcquire())
                    second.resume()
                    try await waitUntil("the refusal") {
                        await LockError.thrown { try await service.lock("other").tryAcquire() }?.kind == "invalid"
                    }
                    await Self.expectRefusal(of: first, second) { try await service.lock("job").tryAcquire() }
                    // Without the other server the lease is still there to be given back.
                    try await second.stop()
                    #expect(await lease.release() == .released)
                }
            }
        }
    }

    @Test func `A user without the right to INFO is accepted without a comparison`() async throws {
        var options = TestRedisServer.Options()
        options.accessRules = ["user default on nopass ~* &* +@all", "user alice on >secret ~* &* +@all -info"]
        try await TestRedisServer.with(.system, options) { first in
            try await TestRedisServer.with(.system, options) { second in
                try await Self.withService(Self.url(first, second, "alice:secret@")) { service in
                    try await service.lock("job").expectFree()
                }
            }
        }
    }

    // MARK: A comparison that does not come to its end

    /// Runs the body with a server, a proxy before it, and a proxy before its replica that answers nothing, so that the
    /// comparison of the two hosts of the URL takes until `connect-timeout`.
    private static func withSilentReplica(
        connectSeconds: Int = 600,
        _ body: (_ url: String, _ primary: RedisProxy, _ replica: RedisProxy, TestRedisServer) async throws -> Void
    ) async throws {
        try await TestRedisServer.withPair { server, replica in
            try await RedisProxy.with(server) { first in
                try await RedisProxy.with(replica) { second in
                    second.stall()
                    // With two hosts, an attempt to connect gets at most a third of the request timeout.
                    let query = "connect-timeout=\(connectSeconds)s&timeout=\(3 * connectSeconds)s"
                    let url = "redis://\(first.address),\(second.address)?\(query)"
                    try await body(url, first, second, server)
                }
            }
        }
    }

    @Test func `A host that is silent holds up a request no longer than any silent address`() async throws {
        try await Self.withSilentReplica { url, _, replica, _ in
            try await Self.withService(url) { service in
                let lease = try #require(try await service.lock("job").tryAcquire())
                // The comparison still goes on.
                #expect(!Descriptors.connected(to: replica.port).isEmpty)
                #expect(await lease.release() == .released)
            }
        }
    }

    @Test func `A store that is closed while it compares hosts closes all its connections`() async throws {
        try await Self.withSilentReplica { url, primary, replica, _ in
            let service = LockService(try RedisStore(url))
            let request = Task { try await service.lock("job").acquire(timeout: waitTimeout) }
            try await waitUntil("the comparison") { replica.acceptedCount >= 1 }
            await service.close()
            // Whatever came first: nothing is left in either case.
            if let lease = try? await request.value { #expect(!lease.state.isValid) }
            // The silent host does not end the comparison, and its time is not over.
            try await waitUntil("the end of all connections") {
                [primary.port, replica.port].flatMap(Descriptors.connected).isEmpty
            }
        }
    }

    @Test func `A request that is cancelled while hosts are compared ends, and the next one is served`() async throws {
        try await Self.withSilentReplica { url, _, replica, server in
            try await Self.withService(url) { service in
                let request = Task { try await service.lock("job").acquire(timeout: waitTimeout) }
                try await waitUntil("the comparison") { replica.acceptedCount >= 1 }
                request.cancel()
                if let lease = try? await request.value { await lease.release() }
                try await service.lock("job").expectFree()
            }
            #expect(try await server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `A connection that is cut while hosts are compared is made anew, and compared anew`() async throws {
        // The primary is retried only after the attempt at the silent host has timed out.
        try await Self.withSilentReplica(connectSeconds: 5) { url, primary, replica, _ in
            try await Self.withService(url) { service in
                let request = Task { try await service.lock("job").acquire(timeout: waitTimeout) }
                try await waitUntil("the comparison") { replica.acceptedCount >= 1 }
                let compared = replica.acceptedCount
                primary.cut()
                let lease = try await request.value
                try await waitUntil("another connection") { primary.acceptedCount >= 2 }
                try await waitUntil("the second comparison") { replica.acceptedCount > compared }
                replica.cut()
                #expect(lease.state.isValid)
                #expect(await lease.release() == .released)
            }
        }
    }
}
