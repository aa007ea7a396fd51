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
        try await waitUntilQueued(waiter, on: services[1])
        try await lease.waitUntilConfirmed()
        #expect(await lease.release() == .released)
        try await waiter.turn(after: lease)
    }
}

/// Waits until the service sees its waiter in the queue. Fails at once if the waiter has ended.
private func waitUntilQueued(_ waiter: Task<Lease, any Error>, on service: LockService) async throws {
    let outcome = Latch<Result<Lease, any Error>>()
    Task { outcome.open(await waiter.result) }
    var lastStatus = "none"
    try await retryUntil("the waiter's connection", details: { "(last status: \(lastStatus))" }) {
        if outcome.current != nil { return true }
        let status = try await service.status(of: "job")
        lastStatus = "\(status)"
        return status.waiters.count == 1
    }
    if let result = outcome.current {
        throw TestFailure("the waiter ended before the release: \(result) (last status: \(lastStatus))")
    }
}
