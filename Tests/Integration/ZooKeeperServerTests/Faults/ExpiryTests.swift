import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// Sessions that end, and connections that are gone for a while.
@Suite(.timeLimit(.minutes(10))) struct ExpiryTests {
    /// Short, since tests wait for its end; long enough for a stall during their set-up.
    private static let session = Duration.seconds(6)
    private static let options = SceneOptions(session: session)

    /// What must hold whenever a lock goes to another claim without a release: its holder has known of the loss before.
    private func expectEnd(
        of lease: Lease,
        before next: Task<Lease, any Error>,
        _ state: LeaseState,
        _ location: SourceLocation = #_sourceLocation
    ) async throws -> Lease {
        let following = try await next.value(after: lease, sourceLocation: location)
        let now = LeaseClock.continuous.now
        #expect(lease.state == state, sourceLocation: location)
        if state == .lost(.expired) { #expect(try #require(lease.validUntil) < now, sourceLocation: location) }
        return following
    }

    /// How the network stands still.
    enum Silence: CaseIterable {
        case bothWays
        case nothingArrives
        case nobodyListens

        func begin(_ scene: ZooKeeperScene) {
            switch self {
            case .bothWays: scene.proxy.stall()
            case .nothingArrives: scene.proxy.stall(.requests)
            case .nobodyListens:
                scene.proxy.refuse()
                scene.proxy.cut()
            }
        }

        func end(_ scene: ZooKeeperScene) throws {
            scene.proxy.flow()
            try scene.proxy.accept()
        }
    }

    @Test(arguments: Silence.allCases, [ZooKeeperRecipe.curator, .both])
    func `A holder that is cut off knows before the next one has the lock`(
        _ silence: Silence,
        _ recipe: ZooKeeperRecipe
    ) async throws {
        try await ZooKeeperScene.with(.init(session: Self.session, recipe: recipe)) { scene in
            let lease = try await scene.lock.acquire()
            let next = try await scene.otherLock.queue()
            silence.begin(scene)
            let following = try await expectEnd(of: lease, before: next, .lost(.expired))
            #expect(await lease.release() == .alreadyLost(.expired))
            try silence.end(scene)
            // The late release does not take the lock from its present holder.
            #expect(try await scene.lock.tryAcquire() == nil)
            #expect(following.state == .held)
            try await scene.finish(following)
        }
    }

    @Test(arguments: Silence.allCases)
    func `The work under a lock is cancelled before the next claim has the lock`(_ silence: Silence) async throws {
        try await ZooKeeperScene.with(Self.options) { scene in
            let isWorking = Latch<FencingToken>()
            let task = Task {
                try await scene.lock.withLock { lease in
                    isWorking.open(lease.fencingToken)
                    try? await Task.sleep(for: waitTimeout)
                    #expect(Task.isCancelled)
                }
            }
            try await waitUntil("the body") { isWorking.current != nil }
            let next = try await scene.otherLock.queue()
            silence.begin(scene)
            let following = try await next.value
            let error = await #expect(throws: LockError.self) { _ = try await task.value }
            #expect(error == .lost(try LockName(ZooKeeperScene.name), .expired))
            #expect(following.fencingToken > (try #require(isWorking.current)))
            try silence.end(scene)
            #expect(following.state == .held)
            try await scene.finish(following)
        }
    }

    @Test(arguments: Silence.allCases)
    func `A waiter that is cut off loses its place, and no other waiter waits for it`(_ silence: Silence) async throws {
        try await ZooKeeperScene.with(Self.options) { scene in
            let holder = try await scene.otherLock.acquire()
            let between = try await scene.otherLock.queue()
            let waiter = try await scene.lock.queue()
            let next = try await scene.otherLock.queue()
            silence.begin(scene)
            await holder.release()
            await (try await between.value).release()
            let following = try await next.value(after: holder)
            try silence.end(scene)
            // The waiter queues again, behind all other waiters.
            try await scene.waitUntilRemaining(2)
            #expect(following.state == .held)
            await following.release()
            let lease = try await waiter.value(after: following)
            #expect(scene.sessions.count == 2)
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test
    func `The next in the queue that hears of its turn and reaches no server has the lock as long as its session`()
        async throws
    {
        // The event must come before the client gives up the silent connection, even if the machine stalls.
        try await ZooKeeperScene.with(.init(session: .seconds(8))) { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            let next = try await scene.otherLock.queue()
            // After 100 ms the waiter reads the holder's node again, and handles no event before that reply.
            try await waitUntil("both reads") { scene.proxy.replies.count { $0.operation == .getData } >= 2 }
            Silence.nothingArrives.begin(scene)
            await holder.release()
            let lease = try await waiter.value
            let following = try await expectEnd(of: lease, before: next, .lost(.expired))
            try Silence.nothingArrives.end(scene)
            try await scene.finish(following)
        }
    }

    @Test(arguments: Silence.allCases)
    func `A release that does not get through ends with the session`(_ silence: Silence) async throws {
        try await ZooKeeperScene.with(Self.options) { scene in
            var configuration = LockConfiguration()
            configuration.releaseTimeout = .milliseconds(500)
            let service = LockService(scene.store, configuration: configuration)
            let lease = try await service.lock(ZooKeeperScene.name).acquire()
            let next = try await scene.otherLock.queue()
            silence.begin(scene)
            #expect(await lease.release() == .pending)
            let following = try await expectEnd(of: lease, before: next, .released)
            try silence.end(scene)
            await service.drain()
            #expect(following.state == .held)
            #expect(try await scene.contenders().count == 1)
            try await scene.finish(following)
        }
    }

    @Test(arguments: Silence.allCases)
    func `A connection that is lost for a short time loses nothing`(_ silence: Silence) async throws {
        try await ZooKeeperScene.with(.init(session: .seconds(20))) { scene in
            let lease = try await scene.lock.acquire()
            let obstacle = try await scene.other.lock("b").acquire()
            let waiter = try await scene.service.lock("b").queue()
            let last = try await scene.other.lock("b").queue()
            silence.begin(scene)
            // Longer than the client is patient with one connection, and well within the lease.
            try await Task.sleep(for: .seconds(7))
            await obstacle.release()
            #expect(lease.loss == nil)
            try silence.end(scene)
            let second = try await waiter.value(after: obstacle)
            try await lease.waitForRenewal()
            #expect(scene.sessions.count == 1)
            #expect(try await scene.otherLock.tryAcquire() == nil)
            await second.release()
            let third = try await last.value(after: second)
            await third.release()
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: third.fencingToken)
        }
    }

    @Test(arguments: [ZooKeeperRecipe.curator, .both])
    func `A session that another client ends, while locks are held`(_ recipe: ZooKeeperRecipe) async throws {
        try await ZooKeeperScene.with(.init(recipe: recipe)) { scene in
            let leases = try await [scene.lock.acquire(), scene.service.lock("b").acquire()]
            let next = try await scene.otherLock.queue()
            try await scene.endSession()
            try await waitUntil("the loss") { leases.allSatisfy { $0.loss == .sessionEnded } }
            let following = try await expectEnd(of: leases[0], before: next, .lost(.sessionEnded))
            #expect(await leases[0].release() == .alreadyLost(.sessionEnded))
            #expect(following.state == .held)
            try await scene.finish(following)
        }
    }

    @Test(arguments: [ZooKeeperRecipe.curator, .both])
    func `A session that another client ends, while a lock is awaited`(_ recipe: ZooKeeperRecipe) async throws {
        try await ZooKeeperScene.with(.init(recipe: recipe)) { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            let next = try await scene.otherLock.queue()
            try await scene.endSession()
            // It queues again.
            try await scene.waitUntilRemaining(recipe == .both ? 6 : 3)
            await holder.release()
            let lease = try await waiter.value(after: next.turn(after: holder))
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: RequestMoment.allCases, [ZooKeeperOperation.create2, .getChildren, .delete])
    func `A session that another client ends, while a request is under way`(
        _ moment: RequestMoment,
        _ operation: ZooKeeperOperation
    ) async throws {
        try await ZooKeeperScene.with { scene in
            let rule = scene.proxy.when(operation, moment.hold())
            let task = Task {
                let lease = try await scene.lock.acquire()
                return (lease, await lease.release())
            }
            try await rule.happened()
            try await scene.endSession()
            rule.letGo()
            let result = await task.result
            // It may have got it, and lost it.
            if case .success(let (lease, _)) = result {
                try await scene.expectHealthy(after: lease.fencingToken)
            } else {
                #expect(throws: LockError.self) { try result.get() }
                try await scene.expectHealthy()
            }
        }
    }
}
