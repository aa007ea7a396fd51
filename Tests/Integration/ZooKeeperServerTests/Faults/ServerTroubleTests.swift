import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// A ZooKeeper server that comes back without its data, or takes no more connections. A client must recover by itself
/// from both.
@Suite(.timeLimit(.minutes(10))) struct ServerTroubleTests {
    /// A server does not answer a client that has seen later transactions than its own, so the client has to start over
    /// with a new session. The 100 acquires put the client well ahead of the emptied server.
    @Test(arguments: [true, false])
    func `A client recovers when its server comes back without its data, and a held lease is lost`(_ isHeld: Bool)
        async throws
    {
        try await ZooKeeperScene.with(.init(session: .seconds(6), hasOwnServer: true)) { scene in
            for _ in 0..<100 { await (try await scene.lock.acquire()).release() }
            let lease = isHeld ? try await scene.lock.acquire() : nil
            try await scene.server.restart(keepingData: false)
            if let lease { try await waitUntil("the loss") { lease.loss != nil } }
            // Both clients of the scene must be able to lock again, so the root node has to be created anew. Tokens
            // start over, and are not compared with earlier ones.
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
            // The refused client connects by itself, and takes the lock.
            #expect(try await second.lock("a").waitForTurn() > lease.fencingToken)
            await second.close()
        }
    }
}
