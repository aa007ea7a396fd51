import DistributedLocks
import TestSupport
import Testing

/// One client holds a lock and another one waits for it. Both go on after `rotate`, which may end their connections.
func expectHandOver(
    of makeStore: () throws -> any LockStore,
    configuration: LockConfiguration = LockConfiguration(),
    after rotate: () async throws -> Void
) async throws {
    try await closing(all: (0..<2).map { _ in LockService(try makeStore(), configuration: configuration) }) {
        services in
        let lease = try await services[0].lock("job").acquire()
        let waiter = try await services[1].lock("job").queue(timeout: nil)
        try await rotate()
        // Both connections are needed for this: the holder's to release, the waiter's for its grant.
        try await waitUntil("the waiter's connection") {
            (try? await services[1].status(of: "job"))?.waiters.count == 1
        }
        try await lease.waitUntilConfirmed()
        #expect(await lease.release() == .released)
        try await waiter.turn(after: lease)
    }
}
