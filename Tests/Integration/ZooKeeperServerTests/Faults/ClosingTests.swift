import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// Stores that are closed with locks held and awaited.
@Suite(.timeLimit(.minutes(10))) struct ClosingTests {
    @Test(arguments: ClosedLayer.allCases)
    func `Holders with two nodes lose their locks, and the next one has the lock at once`(_ layer: ClosedLayer)
        async throws
    {
        try await ZooKeeperScene.with(.init(session: longLease, recipe: .both)) {
            try await $0.expectCleanClose(of: layer)
        }
    }

    @Test func `A forced release that waits for the holder to let go ends with the store`() async throws {
        try await ZooKeeperScene.with { scene in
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
        try await ZooKeeperScene.with(fault.options(session: .seconds(6))) { scene in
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

    @Test(arguments: ClosedLayer.allCases, ExpiryTests.Silence.allCases)
    func `Closing ends in time although no server can be reached`(_ layer: ClosedLayer, _ silence: ExpiryTests.Silence)
        async throws
    {
        try await ZooKeeperScene.with(.init(session: .seconds(6))) { scene in
            let lease = try await scene.lock.acquire()
            let waiter = try await scene.lock.queue()
            let next = try await scene.otherLock.queue()
            silence.begin(scene)
            await scene.close(layer)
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
        try await ZooKeeperScene.with(options) { scene in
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
            let next = try await scene.otherLock.acquire(timeout: waitTimeout)
            await next.release()
        }
    }
}
