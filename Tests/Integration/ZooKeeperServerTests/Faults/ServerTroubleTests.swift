import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// A server that comes back without its data, or takes no more connections.
@Suite(.timeLimit(.minutes(10))) struct ServerTroubleTests {
    /// Its transactions are behind those that its clients have seen, so that it does not even answer them.
    @Test(arguments: [true, false])
    func `A client recovers when its server comes back without its data, and a held lease is lost`(_ isHeld: Bool)
        async throws
    {
        try await ZooKeeperScene.with(.init(session: .seconds(6), hasOwnServer: true)) { scene in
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

    @Test func `A server at its connection limit is unreachable, and is used when a connection is free`() async throws {
        try await TestZooKeeperServer.with(.init(maxConnections: 2)) { server in
            let root = SharedZooKeeper.freshPath()
            try await server.inspector().create(root)
            let first = LockService(try ZooKeeperScene.makeStore(port: server.port, root))
            let second = LockService(try ZooKeeperScene.makeStore(port: server.port, root))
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
