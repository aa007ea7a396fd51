import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Notes in the server.
@Suite struct NoteTests {
    @Test(arguments: ServerKind.allCases)
    func `The last run of a lock is kept for a week at least`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind) { server in
            for prefix in ["", "app:"] {
                let option = prefix.isEmpty ? "" : "?prefix=\(prefix)"
                let locks = LockService(try RedisStore("redis://127.0.0.1:\(server.port)\(option)"))
                #expect(try await locks.lock("nightly").once(per: .seconds(3_600)) { _ in 1 } == .ran(1))
                let key = "{\(prefix)nightly}:dlock:note"
                let left = try #require(try await server.command(["PTTL", key]).number)
                #expect((604_700_000...604_800_000).contains(left))
                let text = try #require(try await server.command(["GET", key]).text)
                #expect(text.hasPrefix("dlock-once 1\nperiod 1"))
                #expect(try await locks.list().isEmpty)
                await locks.close()
            }
        }
    }
}
