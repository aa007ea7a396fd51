import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperServerSupport

/// Stores that are closed with locks held and awaited.
@Suite(.timeLimit(.minutes(3))) struct ClosingTests {
    /// What is closed.
    enum Layer: CaseIterable {
        case store
        case service

        func close(_ scene: FaultScene) async {
            switch self {
            case .store: await scene.store.close()
            case .service: await scene.service.close()
            }
        }
    }

    @Test(arguments: Layer.allCases, [ZooKeeperRecipe.curator, .both])
    func `Holders lose their locks, waits end, and the next one has the lock at once`(
        _ layer: Layer,
        _ recipe: ZooKeeperRecipe
    ) async throws {
        try await FaultScene.with(.init(session: .seconds(40), recipe: recipe)) { scene in
            let lease = try await scene.lock.acquire()
            let obstacle = try await scene.other.lock("b").acquire()
            let waiters = try await [scene.lock.queue(), scene.service.lock("b").queue()]
            let next = try await scene.otherLock.queue()
            await layer.close(scene)
            #expect(lease.loss == .closed)
            for waiter in waiters { #expect(await waiter.result.errorKind == "closed") }
            let following = try await next.value(after: lease)
            #expect(try await scene.remains().count == (recipe == .both ? 4 : 2), "of others")
            await expectError("closed") { try await scene.lock.acquire() }
            await expectError("closed") { try await scene.lock.tryAcquire() }
            await following.release()
            await obstacle.release()
            try await scene.waitUntilRemaining(0)
        }
    }

    @Test func `A forced release that waits for the holder to let go ends with the store`() async throws {
        try await FaultScene.with { scene in
            let inspector = try scene.server.inspector()
            let prefix = "\(scene.directory)/_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-lock-"
            let holder = try await inspector.create(prefix, .ephemeralSequential)
            let hasEnded = Latch<Void>()
            let cutOff = Task {
                _ = try? await scene.forceRelease(from: .any)
                hasEnded.open(())
            }
            try await waitUntil("the watch") { try await !scene.server.watchers(of: holder).isEmpty }
            // The one event that the watch has is used up.
            try await inspector.set(holder, data: "changed")
            await scene.store.close()
            try await waitUntil("the end of the forced release") { hasEnded.current != nil }
            await cutOff.value
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `The end of the session gets lost: it ends by itself`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(fault.options(session: .seconds(2))) { scene in
            let lease = try await scene.lock.acquire()
            let waiter = try await scene.lock.queue()
            let next = try await scene.otherLock.queue()
            try await fault.strike(in: scene, { $0.operation == .closeSession }) { await scene.store.close() }.get()
            #expect(lease.loss == .closed)
            #expect(await waiter.result.errorKind == "closed")
            try await next.turn(after: lease)
            try await scene.waitUntilRemaining(0)
        }
    }

    @Test(arguments: Layer.allCases, ExpiryTests.Silence.allCases)
    func `Closing ends in time although no server can be reached`(_ layer: Layer, _ silence: ExpiryTests.Silence)
        async throws
    {
        try await FaultScene.with(.init(session: .seconds(2))) { scene in
            let lease = try await scene.lock.acquire()
            let waiter = try await scene.lock.queue()
            let next = try await scene.otherLock.queue()
            silence.begin(scene)
            await layer.close(scene)
            #expect(lease.loss != nil)
            #expect(await waiter.result.errorKind == "closed")
            let following = try await next.value(after: lease)
            try silence.end(scene)
            #expect(following.state == .held)
            await following.release()
            try await scene.waitUntilRemaining(0)
        }
    }

    @Test(
        arguments: RequestMoment.allCases,
        [ZooKeeperOperation.create2, .getChildren, .createContainer, .getData, .delete]
    )
    func `A request is under way`(_ moment: RequestMoment, _ operation: ZooKeeperOperation) async throws {
        let options = SceneOptions(session: .seconds(4), hasDirectory: operation != .createContainer)
        try await FaultScene.with(options) { scene in
            let holder = operation == .getData ? try await scene.otherLock.acquire() : nil
            let rule = scene.proxy.when(operation, moment.hold())
            let task = Task {
                let lease = try await scene.lock.acquire()
                await lease.release()
                return lease
            }
            try await rule.happened()
            let closing = Task { await scene.store.close() }
            let result = await task.result
            rule.letGo()
            await closing.value
            if operation != .delete { #expect(result.errorKind == "closed") }
            await holder?.release()
            try await scene.waitUntilRemaining(0)
            let next = try await scene.otherLock.acquire(timeout: .seconds(20))
            await next.release()
        }
    }
}
