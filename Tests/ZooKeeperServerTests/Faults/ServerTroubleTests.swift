import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperServerSupport

/// A server that stands still, dies, comes back with or without its data, or takes no more connections.
@Suite(.timeLimit(.minutes(3))) struct ServerTroubleTests {
    @Test func `A server that is stopped for less than a session loses nothing`() async throws {
        try await FaultScene.with(.init(hasOwnServer: true)) { scene in
            let lease = try await scene.lock.acquire()
            let obstacle = try await scene.other.lock("b").acquire()
            let waiter = try await scene.service.lock("b").queue()
            try await scene.server.pause()
            // Longer than a client is patient with one connection.
            try await Task.sleep(for: .seconds(4))
            #expect(lease.loss == nil)
            scene.server.resume()
            try await lease.waitForRenewal()
            #expect(obstacle.loss == nil)
            #expect(scene.sessions.count == 1)
            #expect(await obstacle.release() == .released)
            let second = try await waiter.turn(after: obstacle)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: second.fencingToken)
        }
    }

    @Test(arguments: [Duration.milliseconds(500), .seconds(5)])
    func `A server that is stopped for longer than a session`(_ requestTimeout: Duration) async throws {
        let options = SceneOptions(session: .seconds(2), requestTimeout: requestTimeout, hasOwnServer: true)
        try await FaultScene.with(options) { scene in
            let lease = try await scene.lock.acquire()
            let next = try await scene.otherLock.queue()
            try await scene.server.pause()
            try await waitUntil("the loss") { lease.loss == .expired }
            try await Task.sleep(for: .seconds(2))
            scene.server.resume()
            let following = try await next.value
            #expect(try #require(lease.validUntil) < LeaseClock.continuous.now)
            #expect(lease.loss == .expired)
            #expect(following.fencingToken > lease.fencingToken)
            #expect(following.loss == nil)
            try await scene.finish(following)
        }
    }

    @Test func `A server that is killed and started again at once loses nothing`() async throws {
        // On a busy machine a server takes more than ten seconds to start.
        try await FaultScene.with(.init(session: .seconds(90), hasOwnServer: true)) { scene in
            let lease = try await scene.lock.acquire()
            let first = try await scene.otherLock.queue()
            let second = try await scene.lock.queue()
            try await scene.server.restart()
            try await waitUntil("two watches") { try await scene.server.number("zk_watch_count") >= 2 }
            #expect(lease.loss == nil)
            #expect(scene.sessions.count == 1)
            #expect(await lease.release() == .released)
            try await scene.finish(second.value(after: first.turn(after: lease)))
        }
    }

    @Test func `A server that is down for longer than a session`() async throws {
        try await FaultScene.with(.init(session: .seconds(2), hasOwnServer: true)) { scene in
            let lease = try await scene.lock.acquire()
            let waiter = try await scene.lock.queue()
            try await scene.server.kill()
            try await waitUntil("the loss") { lease.loss == .expired }
            // A new claim fails; a waiter waits on.
            await #expect(throws: LockError.self) {
                try await scene.service.lock("b").acquire(timeout: .milliseconds(200))
            }
            try await Task.sleep(for: .seconds(2))
            try await scene.server.start()
            let next = try await waiter.value(after: lease)
            #expect(next.loss == nil)
            // On a busy machine a session of two seconds may expire once more on the way.
            #expect(scene.sessions.count >= 2)
            await next.release()
            try await scene.expectHealthy(after: next.fencingToken)
        }
    }

    /// Its transactions are behind those that its clients have seen, so that it does not even answer them.
    @Test(arguments: [true, false])
    func `A server that comes back without its data`(_ isHeld: Bool) async throws {
        try await FaultScene.with(.init(session: .seconds(2), hasOwnServer: true)) { scene in
            for _ in 0..<100 { await (try await scene.lock.acquire()).release() }
            let lease = isHeld ? try await scene.lock.acquire() : nil
            try await scene.server.restart(keepingData: false)
            if let lease { try await waitUntil("the loss") { lease.loss != nil } }
            // The node that all locks are below is made again as well. (Tokens begin anew, too.)
            try await scene.expectHealthy()
            await lease?.release()
            #expect(scene.sessions.count >= 2)
        }
    }

    @Test func `A server that takes no more connections`() async throws {
        try await TestZooKeeperServer.with(.init(maxConnections: 2)) { server in
            let root = SharedZooKeeper.freshPath()
            try await server.inspector().create(root)
            let first = LockService(try FaultScene.makeStore(port: server.port, root))
            let second = LockService(try FaultScene.makeStore(port: server.port, root))
            let lease = try await first.lock("a").acquire()
            await expectError("unreachable") { try await second.lock("a").acquire(timeout: .seconds(20)) }
            #expect(lease.state == .held)
            await first.close()
            // It comes back by itself.
            #expect(try await second.lock("a").waitForTurn() > lease.fencingToken)
            await second.close()
        }
    }
}
