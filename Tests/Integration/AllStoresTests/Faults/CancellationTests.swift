import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Cancels tasks while one of their requests is under way. The task must end, and leave no claim (a holder's or
/// waiter's record) on the server, where it would block others.
///
/// A scene is a real server with two clients of one lock: `lock` goes through a proxy (`network`), and `otherLock` does
/// not. `scene.cancel` runs its closure, lets the proxy hold back the next request of a kind or its reply (the
/// `RequestMoment`), and cancels the closure then. `remains` are the claims on the server. `expectHealthy` checks that
/// both clients can get the lock, with growing tokens, and that nothing remains.
@Suite(.timeLimit(.minutes(10))) struct CancellationTests {
    private static let stores = Scenario.cancellation.stores
    private static let moments = stores.flatMap { store in RequestMoment.allCases.map { (store, $0) } }
    private typealias Place = (store: TestedStore, moment: RequestMoment)

    @Test(arguments: moments)
    func `A request that is cancelled while it connects leaves nothing behind`(
        _ store: TestedStore,
        _ moment: RequestMoment
    ) async throws {
        try await store.withScene(isConnected: false) { scene in
            try await scene.cancel(moment, at: .login) { try await scene.lock.acquire() }.expectCancelled()
            try await scene.expectHealthy()
        }
    }

    @Test(arguments: moments, [true, false])
    private func `A cancelled acquire or try leaves no claim, whether the lock is free or held`(
        _ place: Place,
        isTaken: Bool
    ) async throws {
        try await place.store.withScene { scene in
            let holder = isTaken ? try await scene.otherLock.acquire() : nil
            try await scene.cancel(place.moment, at: .acquire) { try await scene.lock.acquire() }.expectCancelled()
            await scene.service.drain()
            try await scene.waitUntilRemaining(isTaken ? 1 : 0)
            let kind: RequestKind = isTaken ? .tryOfBusyLock : .acquire
            try await scene.cancel(place.moment, at: kind) { try await scene.lock.tryAcquire() }.expectCancelled()
            await holder?.release()
            try await scene.expectHealthy(after: holder?.fencingToken)
        }
    }

    @Test(arguments: stores)
    func `Cancelled waiters have left the queue when their tasks end`(_ store: TestedStore) async throws {
        try await store.withServer { target in
            var configuration = LockConfiguration()
            // A cancelled acquire waits only this long for the removal of its claim; 1 s by default.
            configuration.cleanupTimeout = waitTimeout
            try await closing(LockService(try target.open(.patient), configuration: configuration)) { service in
                let lock = try service.lock("job")
                let holder = try await lock.acquire()
                var waiters: [Task<Lease, any Error>] = []
                for _ in 0..<5 { waiters.append(try await lock.queue()) }
                for waiter in waiters { waiter.cancel() }
                for waiter in waiters { await waiter.result.expectCancelled() }
                #expect(try await target.remains().count == 1)
                #expect(await holder.release() == .released)
            }
        }
    }

    /// A heartbeat is the request that keeps a waiter's place. The short lease makes one come soon.
    @Test(arguments: moments)
    func `A waiter that is cancelled during its heartbeat leaves the queue`(
        _ store: TestedStore,
        _ moment: RequestMoment
    ) async throws {
        try await store.withScene(client: ClientOptions(lease: .seconds(6))) { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            let result = try await scene.cancel(moment, at: .heartbeat) {
                try await waiter.resultPassingCancellation.get()
            }
            result.expectCancelled()
            try await scene.waitUntilRemaining(1)
            await holder.release()
            try await scene.expectHealthy(after: holder.fencingToken)
        }
    }

    @Test(arguments: moments)
    func `A waiter that is cancelled while it withdraws after its timeout still leaves the queue`(
        _ store: TestedStore,
        _ moment: RequestMoment
    )
        async throws
    {
        try await store.withScene { scene in
            let holder = try await scene.otherLock.acquire()
            let result = try await scene.cancel(moment, at: .withdrawal) {
                try await scene.lock.acquire(timeout: .milliseconds(300))
            }
            #expect(throws: (any Error).self) { try result.get() }
            try await scene.waitUntilRemaining(1)
            await holder.release()
            try await scene.expectHealthy(after: holder.fencingToken)
        }
    }

    @Test(arguments: stores)
    func `A waiter that is cancelled before its grant arrives does not keep the lock`(_ store: TestedStore) async throws
    {
        try await store.withScene { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue(timeout: nil)
            scene.network.stall(.replies)
            await holder.release()
            try #require(try await scene.remains().count == 1, "it is the waiter's turn")
            waiter.cancel()
            let result = await waiter.result
            scene.network.flow()
            result.expectCancelled()
            try await scene.expectHealthy(after: holder.fencingToken)
        }
    }

    @Test(arguments: moments)
    func `A holder that is cancelled during a renewal releases its lock`(_ store: TestedStore, _ moment: RequestMoment)
        async throws
    {
        try await store.withScene(client: ClientOptions(lease: .seconds(6))) { scene in
            let began = Latch<Void>()
            let ended = Latch<Void>()
            let holder = Task {
                try await scene.lock.withLock { _ in
                    began.open(())
                    defer { ended.open(()) }
                    try await Task.sleep(for: .seconds(600))
                }
            }
            try await began.value()
            // The proxy holds the renewal until this closure returns, and the release queues behind the renewal. The
            // closure therefore cancels the holder and waits only for its body; waiting for its task would deadlock.
            _ = try await scene.cancel(moment, at: .renewal) {
                await withTaskCancellationHandler {
                    _ = await ended.value(for: ended.enter())
                } onCancel: {
                    holder.cancel()
                }
            }
            await holder.result.expectCancelled()
            #expect(try await scene.remains() == [])
            try await scene.expectHealthy()
        }
    }

    @Test(arguments: moments)
    func `A release completes although its task is cancelled`(_ store: TestedStore, _ moment: RequestMoment)
        async throws
    {
        try await store.withScene { try await $0.expectReleaseDespiteCancellation(moment) }
    }

    @Test(arguments: stores)
    func `A task that is cancelled from the start sends nothing`(_ store: TestedStore) async throws {
        try await store.withScene(isConnected: false) { scene in
            let claim = LockClaim(name: try LockName(scene.name), mode: .exclusive, owner: OwnerID(from: .system))
            let request = LockRequest(claim: claim, holder: Holder(), ttl: .seconds(30), waitLimit: .unlimited)
            await scene.expectNoRequest { try await scene.lock.acquire() }
            #expect(scene.network.acceptedCount == 0)
            await scene.expectNoRequest { try await scene.store.acquire(request) }
        }
    }

    @Test(arguments: stores)
    func `A waiter whose server is unreachable ends before any timeout`(_ store: TestedStore) async throws {
        try await store.withScene { scene in
            let holder = try await scene.otherLock.acquire()
            var client = ClientOptions(hosts: scene.network.address, lease: longLease)
            client.requestTimeout = longLease
            client.connectWait = longLease
            var configuration = client.configuration
            configuration.releaseTimeout = longLease
            try await closing(LockService(try scene.target.open(client), configuration: configuration)) { service in
                let waiter = try await service.lock(scene.name).queue(timeout: nil)
                scene.network.beginOutage()
                try await waitUntil("the end of the connections") { scene.network.connectionCount == 0 }
                let start = ContinuousClock.now
                waiter.cancel()
                await waiter.result.expectCancelled()
                await service.close()
                #expect(ContinuousClock.now - start < waitTimeout)
            }
            #expect(await holder.release() == .released)
        }
    }
}
