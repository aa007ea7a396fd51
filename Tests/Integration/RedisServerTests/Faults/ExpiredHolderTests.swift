import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Readers and permits expire without a script. What they leave must stay bounded while the name is in use.
@Suite struct ExpiredHolderTests {
    private static let hash = "{a}:dlock:clients"

    /// The body gets a function that adds a holder, which nothing renews.
    private func withLock(
        permits: Int? = nil,
        _ body: (TestRedisServer, LockService, () async throws -> DetachedLease) async throws -> Void
    ) async throws {
        try await TestRedisServer.with { server in
            try await closing(LockService(try RedisStore(server.url))) { service in
                let permit = try permits.map { try service.semaphore("a", permits: $0).permit }
                let lock = try permit ?? service.readWriteLock("a").read
                try await body(server, service) { try await lock.acquire().detach(ttl: .seconds(600)) }
            }
        }
    }

    private func expectOnly(_ holders: DetachedLease..., on server: TestRedisServer) async throws {
        let texts = holders.map { "\(Self.hash) held:\($0.owner)" }
        #expect(try await Set(server.remainsOfLocks()) == Set(["a"] + texts))
        #expect(try await server.command(["ZCARD", "a"]).number == holders.count)
    }

    @Test(arguments: [nil, 2])
    func `A name whose holders always expire keeps a bounded number of texts`(permits: Int?) async throws {
        try await withLock(permits: permits) { server, _, hold in
            for _ in 0..<80 {
                _ = try await hold()
                try await server.command(["PEXPIRE", "a", "0"])
            }
            #expect(try await server.remainsOfLocks().count <= 64)
        }
    }

    @Test(arguments: [nil, 100])
    func `A new holder removes expired ones from a lock that is never free`(permits: Int?) async throws {
        try await withLock(permits: permits) { server, _, hold in
            let (live, dead) = (try await hold(), try await hold())
            try await server.command(["ZADD", "a", "1", "\(dead.owner)"])
            try await expectOnly(live, hold(), on: server)
        }
    }

    @Test func `The entries of a lost queue are removed, whichever digit their owners begin with`() async throws {
        try await withLock { server, _, hold in
            let owners = (0x40...0xFF).map { String(repeating: String($0, radix: 16), count: 16) }
            try await server.command(["HSET", Self.hash] + owners.flatMap { [$0, "x", "beat:\($0)", "1"] })
            try await expectOnly(hold(), on: server)
        }
    }

    @Test func `A release removes the text of its holder, also with a waiter and by force`() async throws {
        try await withLock { server, service, hold in
            let (first, second, third) = (try await hold(), try await hold(), try await hold())
            try await service.release(first)
            try await expectOnly(second, third, on: server)

            let writer = try await service.lock("a").queue()
            try await service.release(second)
            _ = try await service.forceRelease("a")
            let lease = try await writer.value
            #expect(try await server.remainsOfLocks() == ["a"])
            await lease.release()
        }
    }
}
