import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// Servers that are not ZooKeeper have been seen to give a client that comes back another session, without a word about
/// the old one.
@Suite(.timeLimit(.minutes(10))) struct ForeignSessionTests {
    private static let strange: Int64 = 0x4711

    @Test(arguments: [ZooKeeperRecipe.curator, .both])
    func `A holder learns that its session has expired`(_ recipe: ZooKeeperRecipe) async throws {
        try await ZooKeeperScene.with(.init(session: .seconds(6), recipe: recipe)) { scene in
            let lease = try await scene.lock.acquire()
            let next = try await scene.otherLock.queue()
            let rule = scene.proxy.when(.handshake, .answerSession(Self.strange)) { $0.connection > 1 }
            scene.proxy.cut()
            try await rule.happened()
            try await waitUntil("the loss") { lease.loss == .sessionEnded }
            // A bound on real time. A longer session would delay the next holder below.
            #expect(try #require(lease.validUntil) > LeaseClock.continuous.now, "long before its time")
            // The server knows of no such session, and ends the true one when it is silent for long enough.
            scene.proxy.cut()
            let following = try await next.value(after: lease)
            #expect(await lease.release() == .alreadyLost(.sessionEnded))
            #expect(following.state == .held)
            try await scene.finish(following)
        }
    }

    @Test func `A waiter queues anew`() async throws {
        try await ZooKeeperScene.with(.init(session: .seconds(6))) { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            let old = try #require(try await scene.contenders().last)
            let next = try await scene.otherLock.queue()
            let rule = scene.proxy.when(.handshake, .answerSession(Self.strange)) { $0.connection > 1 }
            scene.proxy.cut()
            try await rule.happened()
            scene.proxy.cut()
            try await waitUntil("the end of the old node") {
                try await !scene.contenders().contains { $0.name == old.name }
            }
            try await scene.waitUntilRemaining(3)
            await holder.release()
            let lease = try await waiter.value(after: next.turn(after: holder))
            #expect(lease.fencingToken > FencingToken(rawValue: UInt64(old.czxid)))
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }
}
