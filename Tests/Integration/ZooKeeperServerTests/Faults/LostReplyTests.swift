import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// A connection that ends, or stands still, around each request that there is.
@Suite(.timeLimit(.minutes(10))) struct LostReplyTests {
    /// What a client does, by which recipe, and which of its requests the fault strikes. The shared scenario has the
    /// first request of each step, with the default recipe.
    private static let steps: [(LostReply, ZooKeeperRecipe, ZooKeeperOperation)] = [
        (.acquire, .curator, .getChildren), (.acquire, .kazoo, .create2),
        (.acquire, .both, .multi), (.acquire, .both, .exists),
        (.release, .both, .delete), (.handOver, .both, .delete),
        (.status, .curator, .getData),
    ]

    @Test(arguments: NetworkFault.allCases, steps)
    func `A request survives the loss`(
        _ fault: NetworkFault,
        _ request: (LostReply, ZooKeeperRecipe, ZooKeeperOperation)
    ) async throws {
        let (step, recipe, operation) = request
        try await ZooKeeperScene.with(fault.options(recipe)) { scene in
            try await scene.survive(fault, in: step, operation.requests)
        }
    }

    @Test(arguments: NetworkFault.allCases, [ZooKeeperOperation.createContainer, .create2])
    func `Acquiring a lock whose node has to be made`(
        _ fault: NetworkFault,
        _ operation: ZooKeeperOperation
    ) async throws {
        var options = fault.options()
        options.hasDirectory = false
        try await ZooKeeperScene.with(options) { scene in
            let outcome = try await fault.strike(in: scene, operation.requests) {
                try await scene.lock.acquire(timeout: waitTimeout)
            }
            let lease = try outcome.get()
            #expect(try await scene.contenders().map(\.czxid) == [Int64(lease.fencingToken.rawValue)])
            try await scene.finish(lease)
        }
    }

    @Test(arguments: NetworkFault.allCases, [ZooKeeperOperation.create2, .getChildren, .getData])
    func `Queueing`(_ fault: NetworkFault, _ operation: ZooKeeperOperation) async throws {
        try await ZooKeeperScene.with(fault.options()) { scene in
            let obstacle = try await scene.otherLock.acquire()
            let release = Task {
                let node = try #require(try await scene.contenders().first)
                // The holder watches it as well.
                try await waitUntil("the waiter's watch") {
                    try await !scene.server.watchers(of: node.path).isDisjoint(with: scene.sessions)
                }
                await obstacle.release()
            }
            defer { release.cancel() }
            let outcome = try await fault.strike(in: scene, operation.requests) {
                try await scene.lock.acquire(timeout: waitTimeout)
            }
            let lease = try outcome.get()
            try await release.value
            #expect(lease.fencingToken > obstacle.fencingToken && obstacle.state == .released)
            try await scene.finish(lease)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `A holder is watched even if a reply is lost`(_ fault: NetworkFault) async throws {
        try await ZooKeeperScene.with(fault.options()) { scene in
            let lease = try await fault.strike(in: scene, { $0.operation == .getData }) {
                let lease = try await scene.lock.acquire()
                try await waitUntil("the request") { !scene.proxy.requests.filter { $0.operation == .getData }.isEmpty }
                return lease
            }.get()
            let node = try #require(try await scene.contenders().first)
            try await scene.waitUntilWatched(node)
            try await lease.waitUntilConfirmed()
            try await scene.server.inspector().delete(node.path)
            try await waitUntil("the loss") { lease.loss == .removed }
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    /// Attempts to connect come with a timeout of their own.
    @Test(arguments: NetworkFault.allCases, [0, 1])
    func `Connecting for the first time`(_ fault: NetworkFault, _ number: Int) async throws {
        let isStruck: ZooKeeperScene.Match = { $0.operation == .handshake && $0.connection > number }
        try await ZooKeeperScene.with(.init(requestTimeout: .seconds(3), isConnected: false)) { scene in
            let outcome = try await fault.strike(in: scene, lateBy: .seconds(2), isStruck) {
                if number == 1 {
                    _ = try await scene.lock.tryAcquire()
                    scene.proxy.cut()
                }
                return try await scene.lock.acquire(timeout: waitTimeout)
            }
            #expect(await (try outcome.get()).release() == .released)
            try await scene.expectHealthy()
        }
    }

    @Test(arguments: NetworkFault.allCases, [ZooKeeperOperation.handshake, .setWatches])
    func `Coming back while a lock is held and another one awaited`(
        _ fault: NetworkFault,
        _ operation: ZooKeeperOperation
    ) async throws {
        try await ZooKeeperScene.with(.init(requestTimeout: .seconds(3))) { scene in
            let lease = try await scene.lock.acquire()
            let obstacle = try await scene.other.lock("b").acquire()
            let waiter = try await scene.service.lock("b").queue()
            try await fault.strike(in: scene, lateBy: .seconds(2), { $0.operation == operation && $0.connection > 1 }) {
                scene.proxy.cut()
            }
            await obstacle.release()
            let second = try await waiter.value(after: obstacle)
            #expect(lease.loss == nil)
            #expect(scene.sessions.count == 1, "a session survives all that")
            #expect(await second.release() == .released)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: second.fencingToken)
        }
    }

    /// What is asked in turn when a holder is cut off; one look sets a watch.
    private static let cut: [(ZooKeeperOperation, setsWatch: Bool)] = [
        (.getChildren, false), (.getData, false), (.setData, false), (.getData, true), (.delete, false),
    ]

    @Test(arguments: NetworkFault.allCases, cut)
    func `Cutting a holder off`(
        _ fault: NetworkFault,
        _ request: (operation: ZooKeeperOperation, setsWatch: Bool)
    ) async throws {
        try await ZooKeeperScene.with(fault.options()) { scene in
            let lease = try await scene.otherLock.acquire()
            let next = try await scene.otherLock.queue()
            // A holder lets go by itself when it reads that it has to.
            let node = try #require(try await scene.contenders().first)
            try await scene.waitUntilWatched(node)
            let isStruck: ZooKeeperScene.Match = {
                $0.operation == request.operation && $0.setsWatch == request.setsWatch
            }
            let outcome = try await fault.strike(in: scene, isStruck) {
                try await scene.service.forceRelease(ZooKeeperScene.name)
            }
            #expect(outcome.value != nil || outcome.isUnreachable, "\(outcome)")
            // A holder that may know nothing yet is not cut off.
            #expect(request.operation != .setData || outcome.isUnreachable)
            // The outcome is unknown then; another attempt may cut the next holder off.
            let isToBeRepeated = outcome.isUnreachable && lease.loss == nil
            if isToBeRepeated {
                try await waitForSuccess(of: "a connection") {
                    try await scene.service.forceRelease(ZooKeeperScene.name)
                }
            }
            try await waitUntil("the loss") { lease.loss == .revoked || lease.loss == .removed }
            let following = try await next.value(after: lease)
            #expect(isToBeRepeated || following.state == .held)
            await following.release()
            try await scene.expectHealthy(after: following.fencingToken)
        }
    }
}
