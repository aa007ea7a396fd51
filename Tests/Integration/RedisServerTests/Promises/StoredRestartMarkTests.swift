import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The restart marks that earlier versions of `dlock` have left: see `Tests/StoredData`. Their processes still use them.
@Suite struct StoredRestartMarkTests {
    @Test(arguments: ["1b66d32", "bfcbb10", "4bc79b9", "319bdd0"])
    func `A stored restart mark is no lock, and stays as it is`(_ commit: String) async throws {
        let mark = try #require(try StoredData("\(commit)/redis/keys").lines.first { $0[1].contains("dlock-restart") })
        try await TestRedisServer.with { server in
            try await server.command(mark)
            let stored = try await server.command(["GET", mark[1]])
            try await closing(LockService(try RedisStore(server.url))) { locks in
                try await locks.withLock("job", timeout: waitTimeout) {}
                #expect(try await locks.list().isEmpty)
            }
            #expect(try await server.command(["GET", mark[1]]) == stored && stored != .null)
        }
    }
}
