import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

/// Locks that no process keeps, on real servers.
@Suite struct DetachedLeaseTests {
    private static let name = RedisScene.name

    private func detach(_ scene: StoreScene, ttl: Duration = longLease) async throws -> DetachedLease {
        let service = LockService(scene.stores[2])
        let lease = try await service.lock(Self.name, options: LockOptions(ttl: ttl)).acquire()
        // For so long that the server reports changes.
        try await Task.sleep(for: .milliseconds(200))
        let detached = try await lease.detach()
        await service.close()
        return try #require(DetachedLease(detached.description))
    }

    @Test(arguments: ServerKind.allCases)
    func `The lock outlives its client; another one that was never connected releases it`(_ kind: ServerKind)
        async throws
    {
        try await StoreScene.with(kind) { scene in
            let lease = try await detach(scene)
            #expect(try await scene.remaining() > 50_000)
            let waiter = try await scene.queue(try StoreScene.request(), on: 1)
            let other = try RedisStore(scene.server.url)
            try await LockService(other).release(lease)
            let next = try await waiter.value
            #expect(next.token > lease.fencingToken)
            await #expect(throws: LockError.lost(lease.name, .ended)) { try await LockService(other).release(lease) }
            await other.close()
            _ = try await scene.stores[1].release(next.claim)
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `It is renewed by another client, and expires unless it is`() async throws {
        try await StoreScene.with { scene in
            let lease = try await detach(scene, ttl: .seconds(30))
            let service = LockService(scene.stores[0])
            try await service.renew(lease, ttl: longLease)
            #expect(try await service.remainingTime(of: lease) > .seconds(50))
            let waiter = try await scene.queue(try StoreScene.request(), on: 1)
            try await service.renew(lease, ttl: .milliseconds(200))
            try await waitUntil("its end") {
                await LockError.thrown { try await service.remainingTime(of: lease) } == .lost(lease.name, .ended)
            }
            await #expect(throws: LockError.lost(lease.name, .ended)) { try await service.renew(lease) }
            await #expect(throws: LockError.lost(lease.name, .ended)) { try await service.attach(lease) }
            waiter.cancel()
            _ = await waiter.result
        }
    }

    @Test func `A client that takes it up learns of its loss long before its next renewal`() async throws {
        try await StoreScene.with { scene in
            let detached = try await detach(scene)
            let service = LockService(scene.stores[0])
            let lease = try await service.attach(detached)
            _ = try await scene.stores[1].forceRelease(lease.name, from: .any)
            try await waitUntil("the loss") { !lease.state.isValid }
            #expect(lease.state != .released)
        }
    }

    @Test(arguments: NetworkFault.basic)
    func `A release whose answer was lost is no loss`(_ fault: NetworkFault) async throws {
        try await RedisScene.with(requestTimeout: fault.requestTimeout) { scene in
            let service = LockService(scene.store)
            let lease = try await service.lock(RedisScene.name).acquire().detach()
            let result = try await fault.strike(in: scene, { $0.runs(.release) }) { try await service.release(lease) }
            try result.get()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test func `A reader and a permit are detached as well`() async throws {
        try await StoreScene.with { scene in
            let service = LockService(scene.stores[0])
            for lock in [try service.readWriteLock("r").read, try service.semaphore("p", permits: 2).permit] {
                let lease = try await lock.acquire().detach()
                let other = LockService(scene.stores[1])
                try await other.renew(lease)
                #expect(try await other.remainingTime(of: lease) > .seconds(20))
                try await other.release(lease)
            }
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }
}
