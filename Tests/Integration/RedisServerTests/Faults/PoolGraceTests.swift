import DistributedLocks
import RedisLocks
import TestSupport
import Testing

@testable import ServerSupport

/// A pool (named resources, such as GPUs) during the restart grace, in which a restarted Redis server grants nothing. A
/// refusal must name the grace as its cause, so that the user does not search for holders or waiters that do not exist.
@Suite struct PoolGraceTests {
    /// Expects that the grace is reported as the only holder, with no waiter ahead.
    private func expectOnlyGrace(_ contention: Contention?, at place: SourceLocation = #_sourceLocation) {
        let isGrace = contention?.holders.map { $0.description.hasPrefix("the restart grace") }
        #expect(isGrace == [true], sourceLocation: place)
        #expect((contention?.ahead ?? 0) == 0, sourceLocation: place)
    }

    @Test func `A pool's refusal during the restart grace names the grace, and no waiter`() async throws {
        try await TestRedisServer.with { server in
            let store = try RedisStore(server.url + TestRedisServer.longTimeouts + "&restart-grace=1h")
            var configuration = LockConfiguration()
            configuration.cleanupTimeout = .seconds(60)
            try await closing(LockService(store, configuration: configuration)) { service in
                let pool = try PoolLocks(service, LockName("gpu"), resources: ["0", "1"], options: LockOptions())
                let refusal = await #expect(throws: LockError.self) { try await pool.acquire(.none) }
                guard case .busy(_, let busy)? = refusal else { throw TestFailure("\(refusal as Any)") }
                expectOnlyGrace(busy)

                let progress = Shared<Contention?>(nil)
                let limit = WaitLimit.until(service.clock.now.advanced(by: .seconds(5)))
                let timeout = await #expect(throws: LockError.self) {
                    try await pool.acquire(limit, onQueued: { contention in progress.withLock { $0 = contention } })
                }
                guard case .timedOut(_, _, let last)? = timeout else { throw TestFailure("\(timeout as Any)") }
                expectOnlyGrace(progress.withLock { $0 })
                expectOnlyGrace(last)

                // A request behind a waiter tries no resource itself, and must still learn of the grace.
                let waiter = Task { try await pool.acquire(count: 2, .unlimited) }
                defer { waiter.cancel() }
                try await waitUntil("the waiter") { try await server.waiterCount("gpu:pool") == 1 }
                let behind = await #expect(throws: LockError.self) { try await pool.acquire(.none) }
                #expect(behind?.restartGrace != nil)
            }
        }
    }
}
