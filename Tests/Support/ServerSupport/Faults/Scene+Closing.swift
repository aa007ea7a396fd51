import DistributedLocks
import TestSupport
import Testing

/// What is closed.
enum ClosedLayer: CaseIterable, Sendable {
    case store
    case service
}

extension Scene {
    func close(_ layer: ClosedLayer) async {
        switch layer {
        case .store: await store.close()
        case .service: await service.close()
        }
    }

    /// Holders lose their locks, waits end, and the next waiter has the lock before a lease ends.
    func expectCleanClose(of layer: ClosedLayer) async throws {
        let lease = try await lock.acquire()
        let obstacle = try await other.lock("b").acquire()
        let waiters = try await [lock.queue(), service.lock("b").queue()]
        let next = try await otherLock.queue()
        let leaseEnd = try #require(lease.validUntil)
        await close(layer)
        #expect(lease.loss == .closed)
        for waiter in waiters { #expect(await waiter.result.errorKind == "closed") }
        let following = try await next.value(after: lease)
        #expect(service.clock.now < leaseEnd, "the lock was released, and has not expired")
        #expect(try await remains().count == 2 * target.remainsPerHolder, "of others")
        await expectError("closed") { try await lock.acquire() }
        await expectError("closed") { try await lock.tryAcquire() }
        await following.release()
        await obstacle.release()
        try await waitUntilRemaining(0)
    }
}
