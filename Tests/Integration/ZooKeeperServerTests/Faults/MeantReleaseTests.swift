import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// Forced releases that are about a certain holder.
@Suite(.timeLimit(.minutes(10))) struct MeantReleaseTests {
    /// Makes sure that a forced release leaves the holder alone.
    private static func expectBusy(
        _ scene: ZooKeeperScene,
        _ condition: HolderCondition,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let before = try await scene.contenders().map(\.mzxid)
        do {
            let holders = try await scene.forceRelease(from: condition)
            Issue.record("\(holders) were cut off", sourceLocation: sourceLocation)
        } catch LockError.busy(let name, let contention) {
            #expect(name.text == ZooKeeperScene.name && contention.holders.count == 1, sourceLocation: sourceLocation)
        }
        #expect(try await scene.contenders().map(\.mzxid) == before, sourceLocation: sourceLocation)
    }

    @Test(arguments: [ZooKeeperRecipe.curator, .kazoo, .both])
    func `Only the holder that is meant is cut off`(_ recipe: ZooKeeperRecipe) async throws {
        try await ZooKeeperScene.with(.init(recipe: recipe)) { scene in
            let first = try await scene.otherLock.acquire()
            let owner = try await scene.holdingOwner()
            let waiter = try await scene.otherLock.queue()
            let waiting = try #require(try await scene.service.status(of: ZooKeeperScene.name).waiters.first?.owner)
            for condition in [
                .owner(waiting), .owner(OwnerID(high: 1, low: 2)), .token(FencingToken(rawValue: 1)),
                .token(FencingToken(rawValue: first.fencingToken.rawValue + 1)),
            ] as [HolderCondition] { try await Self.expectBusy(scene, condition) }
            #expect(first.loss == nil)

            #expect(try await scene.forceRelease(from: .token(first.fencingToken)).count == 1)
            let second = try await waiter.value
            #expect(first.loss == .revoked || first.loss == .removed)
            try await Self.expectBusy(scene, .owner(owner))
            try await Self.expectBusy(scene, .token(first.fencingToken))
            #expect(second.loss == nil)

            #expect(try await scene.forceRelease(from: .owner(waiting)).count == 1)
            #expect(try await scene.forceRelease(from: .owner(waiting)).isEmpty)
            try await waitUntil("the loss") { second.loss != nil }
            try await scene.expectHealthy(after: second.fencingToken)
        }
    }

    @Test func `A node of which only the name tells whose it is`() async throws {
        try await ZooKeeperScene.with { scene in
            let lease = try await scene.otherLock.acquire()
            let owner = try await scene.holdingOwner()
            let node = try #require(try await scene.contenders().first)
            try await scene.server.inspector().set(node.path, data: "overwritten")
            #expect(try await scene.forceRelease(from: .owner(owner)).count == 1)
            try await waitUntil("the loss") { lease.loss != nil }
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test func `If the holder goes by itself meanwhile, its successor keeps the lock`() async throws {
        try await ZooKeeperScene.with { scene in
            let lease = try await scene.otherLock.acquire()
            let owner = try await scene.holdingOwner()
            let rule = scene.proxy.when(.setData, .holdRequest)
            let cutOff = Task { try await scene.forceRelease(from: .owner(owner)) }
            try await rule.happened()
            await lease.release()
            let next = try await scene.otherLock.acquire()
            rule.letGo()
            await #expect(throws: LockError.self) { try await cutOff.value }
            #expect(next.state == .held)
            try await scene.finish(next)
        }
    }

    @Test(arguments: NetworkFault.allCases, [ZooKeeperOperation.getChildren, .getData, .setData, .delete])
    func `Asked again after a lost reply, it never hits the next one`(
        _ fault: NetworkFault,
        _ operation: ZooKeeperOperation
    ) async throws {
        try await ZooKeeperScene.with(fault.options()) { scene in
            let lease = try await scene.otherLock.acquire()
            let owner = try await scene.holdingOwner()
            let waiter = try await scene.otherLock.queue()
            let outcome = try await fault.strike(in: scene, operation.requests) {
                try await scene.forceRelease(from: .owner(owner))
            }
            #expect(outcome.value?.count == 1 || outcome.isUnreachable, "\(outcome)")
            try await scene.repeatForcedRelease(from: owner)
            let next = try await waiter.value
            try await waitUntil("the loss") { lease.loss != nil }
            #expect(next.loss == nil)
            try await scene.finish(next)
        }
    }
}
