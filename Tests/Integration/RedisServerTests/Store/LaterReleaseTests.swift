import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Locks that the server gives back by itself, whatever becomes of the process.
@Suite struct LaterReleaseTests {
    private static let name = RedisScene.name

    @Test(arguments: ServerKind.allCases)
    func `The lock stays its holder's for so long, and then goes to the first waiter`(_ kind: ServerKind)
        async throws
    {
        // The clock is stopped, so no periodic heartbeat finds the free lock.
        try await StoreScene.with(kind, clock: ManualClock().leaseClock) { scene in
            let name = try LockName(Self.name)
            let request = try StoreScene.request(label: "job")
            let grant = try await scene.take(request, on: 0)
            let losses = Losses(of: grant)
            let waiter = try await scene.queue(try StoreScene.request(), on: 1)
            #expect(try await scene.stores[0].release(request.claim, after: .seconds(600)) == .removed)
            let remaining = try await scene.remaining()
            #expect(remaining > 0 && remaining <= 600_000)
            let holder = try #require(try await scene.stores[2].status(of: name).holders.first)
            #expect(holder.owner == request.claim.owner && holder.token == grant.token && holder.holder.label == "job")
            #expect(holder.holder.heldSince != nil)
            #expect(try #require(holder.remaining) <= .seconds(600))
            let contention = try #require(
                try await scene.stores[2].acquire(StoreScene.request(waitLimit: .none)).contention
            )
            #expect(contention.holders.map(\.label) == ["job"])
            let start = ContinuousClock.now
            #expect(try await scene.stores[0].release(request.claim, after: .milliseconds(1_500)) == .removed)
            await scene.stores[0].close()
            let next = try await waiter.valueOrTimeout()
            let waited = start.duration(to: .now)
            #expect(waited > .milliseconds(1_450), "\(waited)")
            #expect(next.token > grant.token && losses.all.isEmpty)
        }
    }

    @Test func `It lasts longer than its lease, and no renewal or late copy changes that`() async throws {
        try await StoreScene.with { scene in
            let request = try StoreScene.request(ttl: .seconds(15))
            _ = try await scene.take(request, on: 0)
            #expect(try await scene.stores[0].release(request.claim, after: .seconds(30)) == .removed)
            let renewals = await scene.stores[1].renew([RenewalRequest(claim: request.claim, ttl: .milliseconds(300))])
            guard case .refused = renewals.first else {
                Issue.record("\(renewals)")
                return
            }
            await #expect(throws: CancellationError.self) { try await scene.stores[1].acquire(request) }
            #expect(try await scene.remaining() > 20_000)
            // Sent again it may end earlier, and not later.
            #expect(try await scene.stores[0].release(request.claim, after: .seconds(60)) == .removed)
            #expect(try await scene.remaining() <= 30_000)
            #expect(try await scene.stores[1].release(request.claim, after: .seconds(15)) == .removed)
            #expect(try await scene.remaining() <= 15_000)
            #expect(try await scene.stores[0].release(request.claim) == .removed)
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `The holder of a shared lock is known for as long as the lock stays locked`() async throws {
        try await StoreScene.with(stores: 1) { scene in
            let request = try StoreScene.request(mode: .shared, ttl: .seconds(300))
            _ = try await scene.take(request, on: 0)
            #expect(try await scene.stores[0].release(request.claim, after: .seconds(780)) == .removed)
            let known = try await scene.remaining("{\(Self.name)}:dlock:clients")
            #expect(try await scene.remaining() > 770_000 && known > 780_000)
        }
    }

    @Test func `Nothing is kept of a claim that is not held`() async throws {
        try await StoreScene.with { scene in
            let request = try StoreScene.request()
            _ = try await scene.stores[0].status(of: request.claim.name)
            #expect(try await scene.stores[0].release(request.claim, after: .seconds(60)) == .notFound)
            let grant = try await scene.take(request, on: 0)
            let waiting = try StoreScene.request()
            let waiter = try await scene.queue(waiting, on: 1)
            #expect(try await scene.stores[1].release(waiting.claim, after: .seconds(60)) == .notFound)
            _ = await waiter.result
            #expect(try await scene.waiterCount(of: request.claim.name) == 0)
            #expect(try await scene.remaining() > 600_000 && grant.lossSignal != nil)
            #expect(try await scene.stores[0].release(request.claim, after: .zero) == .removed)
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `The deletion of a lock that was given back for later is no loss`() async throws {
        try await StoreScene.with { scene in
            let request = try StoreScene.request()
            let losses = Losses(of: try await scene.take(request, on: 0))
            // For so long that the server reports changes.
            try await Task.sleep(for: .milliseconds(300))
            #expect(try await scene.stores[0].release(request.claim, after: .seconds(60)) == .removed)
            try await scene.server.command(["DEL", Self.name])
            // The messages that the server sent before this answer have been read.
            _ = try await scene.stores[0].status(of: request.claim.name)
            _ = try await scene.take(try StoreScene.request(), on: 1)
            _ = try await scene.stores[0].status(of: request.claim.name)
            #expect(losses.all.isEmpty)
        }
    }

    @Test func `If the first waiter leaves, the next one looks when the time has passed`() async throws {
        // The clock is stopped, so no periodic heartbeat finds the free lock.
        try await StoreScene.with(clock: ManualClock().leaseClock) { scene in
            let request = try StoreScene.request()
            _ = try await scene.take(request, on: 0)
            let (first, second) = (try StoreScene.request(), try StoreScene.request())
            let firstWait = try await scene.queue(first, on: 1)
            let secondWait = try await scene.queue(second, on: 2)
            #expect(try await scene.stores[0].release(request.claim, after: .milliseconds(1_500)) == .removed)
            #expect(try await scene.stores[1].release(first.claim) == .removed)
            #expect(try await secondWait.valueOrTimeout().claim == second.claim)
            _ = await firstWait.result
        }
    }

    @Test(arguments: [true, false])
    func `A forced release ends it, also by its owner and token`(_ byOwner: Bool) async throws {
        try await StoreScene.with { scene in
            let request = try StoreScene.request(label: "job")
            let grant = try await scene.take(request, on: 0)
            let waiter = try await scene.queue(try StoreScene.request(), on: 1)
            #expect(try await scene.stores[0].release(request.claim, after: .seconds(60)) == .removed)
            let condition = byOwner ? HolderCondition.owner(request.claim.owner) : .token(grant.token)
            #expect(try await scene.stores[2].forceRelease(request.claim.name, from: condition).map(\.label) == ["job"])
            #expect(try await waiter.value.token > grant.token)
        }
    }

    @Test(arguments: NetworkFault.basic)
    func `A lost reply is made good by asking again with what is left`(_ fault: NetworkFault) async throws {
        try await RedisScene.with(requestTimeout: fault.requestTimeout) { scene in
            let request = try StoreScene.request()
            let grant = try #require(try await scene.store.acquire(request).grant)
            let end = ContinuousClock.now + .seconds(4)
            try await fault.strike(in: scene, { $0.runs(.release) }) {
                try await scene.store.release(request.claim, after: .seconds(4))
            }
            try await retryUntil("an answer") {
                let rest = ContinuousClock.now.duration(to: end)
                return try await scene.store.release(request.claim, after: rest) == .removed
            }
            let remaining = Duration.milliseconds(try await scene.server.command(["PTTL", Self.name]).number ?? -2)
            #expect(remaining <= ContinuousClock.now.duration(to: end) + .seconds(1), "\(remaining)")
            let lease = try await scene.otherLock.acquire(timeout: waitTimeout)
            #expect(ContinuousClock.now > end - .milliseconds(50) && lease.fencingToken > grant.token)
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test func `Where replicas have to confirm, it counts once they know of it`() async throws {
        try await TestRedisServer.withPair { primary, replica in
            var configuration = try RedisConfiguration(url: primary.url)
            configuration.requiredReplicas = 1
            configuration.replicaTimeout = .milliseconds(300)
            let store = try RedisStore(configuration)
            let request = try StoreScene.request(ttl: .seconds(60))
            // A replica that has only just got the data does not confirm yet.
            try await retryUntil("a grant") { try await store.acquire(request).grant != nil }
            try await replica.pause()
            await #expect(throws: LockError.self) { try await store.release(request.claim, after: .seconds(90)) }
            replica.resume()
            try await retryUntil("a confirmation") {
                try await store.release(request.claim, after: .seconds(90)) == .removed
            }
            #expect(try await replica.command(["GET", Self.name]).text?.contains(" later ") == true)
            #expect(try await replica.command(["PTTL", Self.name]).number ?? 0 > 60_000)
            await store.close()
        }
    }

    @Test func `A reader whose text was evicted leaves no key for ever`() async throws {
        try await StoreScene.with(stores: 1) { scene in
            let request = try StoreScene.request(mode: .shared)
            _ = try await scene.take(request, on: 0)
            let texts = "{\(Self.name)}:dlock:clients"
            #expect(try await scene.server.command(["DEL", texts]) == .integer(1))
            #expect(try await scene.stores[0].release(request.claim, after: .seconds(30)) == .removed)
            #expect(try await scene.server.command(["PTTL", texts]).number ?? 0 > 30_000)
        }
    }
}
