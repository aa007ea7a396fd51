import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The restart marks that earlier versions of `dlock` have left: see `Tests/StoredData`.
@Suite struct StoredRestartMarkTests {
    private static let commits = ["1b66d32", "bfcbb10", "4bc79b9", "319bdd0"]

    @Test(arguments: commits)
    func `The grace counts from the stored mark`(_ commit: String) async throws {
        let lines = try StoredData("\(commit)/redis/keys").lines
        let mark = try #require(lines.first { $0[1].contains("dlock-restart") })
        let written = try #require(Int64(lines[0][1]))
        let behind = Duration.microseconds(written - WallClock.system.now.microseconds)
        let clock = try await blocking { try FakeClock() }
        // The server starts long before the mark, so its uptime causes no grace.
        try clock.set(ahead: behind - .seconds(86_400))
        try await TestRedisServer.with(.system, TestRedisServer.Options(clock: clock)) { server in
            try clock.set(ahead: behind + .seconds(1_800))
            try await server.command(mark)
            let store = try RedisStore("redis://\(server.address)?restart-grace=1h")
            try await closing(LockService(store)) { locks in
                #expect(try await locks.lock("job").withLockIfAvailable { _ in true } == nil)
                try clock.set(ahead: behind + .seconds(3_700))
                try await locks.withLock("job", timeout: waitTimeout) {}
            }
        }
    }

    @Test(arguments: commits)
    func `The marks of a cluster keep their keys`(_ commit: String) throws {
        let keys = try StoredData("\(commit)/redis/cluster-marks").lines.dropFirst().map { $0[1] }
        #expect(keys.count == 16)
        for key in keys {
            #expect(LockKeys.restartMark(prefix: "", slot: HashSlot.of(Array(key.utf8))).text == key)
        }
    }
}
