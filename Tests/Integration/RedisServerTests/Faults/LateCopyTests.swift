import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

/// A request that is sent again on another connection can reach the server twice, and the first copy last of all: after
/// the claim has been given back.
@Suite struct LateCopyTests {
    /// Longer than any of these tests: nothing here is put right by the end of a lease.
    private static let ttl = longLease

    /// Puts a copy of an acquire that `start` sends into a network that holds it back, while the client goes on with
    /// another connection; then runs `meanwhile`, and lets the copy go.
    private func scene(
        isBusy: Bool,
        start: @escaping @Sendable (DistributedLock) async throws -> Void,
        meanwhile: (RedisScene, Task<Void, any Error>) async throws -> Void = { _, _ in }
    ) async throws {
        try await RedisScene.with(requestTimeout: NetworkFault.shortTimeout, ttl: Self.ttl) { scene in
            let obstacle = isBusy ? try await scene.otherLock.acquire() : nil
            let rule = scene.proxy.when(.holdRequest) { $0.runs(.status) }
            // The silence after this one ends the connection, before the time for the acquire is up.
            let first = Task { try await scene.service.status(of: RedisScene.name) }
            try await rule.happened()
            try await Task.sleep(for: NetworkFault.shortTimeout * 3 / 2)
            let task = Task { try await start(scene.lock) }
            try await meanwhile(scene, task)
            try await task.value
            await obstacle?.release()
            _ = await first.result
            // The proxy holds the client's end back with the request: only the server can end that connection.
            try await waitUntil("the end of the first connection") { scene.proxy.connectionCount == 1 }
            rule.letGo()
            #expect(try await scene.remains().isEmpty)
            try await scene.expectHealthy()
        }
    }

    @Test func `A late request for a lock that has been released changes nothing`() async throws {
        try await scene(isBusy: false) { lock async throws in #expect(try await lock.acquire().release() == .released) }
    }

    @Test func `A late request for a lock that was busy changes nothing`() async throws {
        try await scene(isBusy: true) { lock async throws in #expect(try await lock.tryAcquire() == nil) }
    }

    @Test func `A late request of a waiter that has expired changes nothing`() async throws {
        try await scene(isBusy: true) { lock in
            await expectError("timedOut") { try await lock.acquire(timeout: .seconds(2)) }
        }
    }

    @Test func `A late request of a waiter that was cancelled changes nothing`() async throws {
        try await scene(isBusy: true) { lock in
            await #expect(throws: CancellationError.self) { try await lock.acquire() }
        } meanwhile: { scene, task in
            try await scene.waitUntilQueued(1)
            task.cancel()
        }
    }
}
