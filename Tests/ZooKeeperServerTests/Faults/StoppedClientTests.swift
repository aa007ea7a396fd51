import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperServerSupport

/// Processes with locks that are stopped for a while, or killed.
@Suite(.timeLimit(.minutes(3))) struct StoppedClientTests {
    /// Runs a scene with another process that has a store on the same server.
    private func scene(
        session: String = "2s",
        recipe: ZooKeeperRecipe = .curator,
        _ body: (FaultScene, ProbeProcess) async throws -> Void
    ) async throws {
        try await FaultScene.with(.init(recipe: recipe)) { scene in
            let query = "session-timeout=\(session)&recipe=\(recipe.rawValue)"
            let probe = try await ProbeProcess("zookeeper://\(scene.server.address)\(scene.root)?\(query)")
            try await body(scene, probe)
            try await scene.expectHealthy()
        }
    }

    @Test(arguments: [ZooKeeperRecipe.curator, .both])
    func `A holder that is stopped for longer than its session does nothing after that`(
        _ recipe: ZooKeeperRecipe
    ) async throws {
        try await scene(recipe: recipe) { scene, probe in
            let token = try await probe.work("a", under: FaultScene.name)
            try await probe.pause()
            let next = try await scene.lock.acquire(timeout: .seconds(20))
            let start = PeerProcess.now
            #expect(next.fencingToken > token)
            #expect(try #require(probe.lastWork("a")) < start)
            probe.resume()
            try await probe.expect("lost a ")
            // Whatever it does now: not with the lock.
            #expect(try #require(probe.lastWork("a")) < start)
            #expect(try await probe.release("a").hasPrefix("alreadyLost"))
            try await probe.queue("b", for: FaultScene.name)
            #expect(next.state == .held)
            #expect(await next.release() == .released)
            #expect(try await probe.granted("b") > next.fencingToken)
            #expect(try await probe.release("b") == "released")
        }
    }

    @Test func `A holder that is stopped for less than its session works on`() async throws {
        try await scene(session: "10s") { scene, probe in
            let token = try await probe.work("a", under: FaultScene.name)
            let next = try await scene.lock.queue()
            try await probe.pause()
            let before = try #require(probe.lastWork("a"))
            try await Task.sleep(for: .seconds(4))
            probe.resume()
            try await waitUntil("more work") {
                probe.lines("worked a ").count { ($0.first.flatMap { Int($0) } ?? 0) > before } > 10
            }
            #expect(probe.lines("lost a ").isEmpty)
            #expect(try await probe.release("a") == "released")
            let lease = try await next.value
            #expect(lease.fencingToken > token)
            #expect(await lease.release() == .released)
        }
    }

    @Test func `A waiter that is stopped beyond its wait limit has timed out, and does not blame the server`()
        async throws
    {
        try await scene(session: "20s") { scene, probe in
            let holder = try await scene.lock.acquire()
            try await probe.queue("a", for: "\(FaultScene.name) 20000 3000")
            try await probe.pause()
            try await Task.sleep(for: .seconds(4))
            probe.resume()
            let error = try await probe.expect("failed a ").joined(separator: " ")
            #expect(error.hasPrefix("timed out"), "\(error)")
            #expect(await holder.release() == .released)
        }
    }

    @Test func `A waiter that is stopped for longer than its session holds up no other waiter after that`() async throws
    {
        try await scene { scene, probe in
            let holder = try await scene.lock.acquire()
            try await probe.queue("a", for: FaultScene.name)
            let next = try await scene.otherLock.queue()
            try await probe.pause()
            #expect(await holder.release() == .released)
            let following = try await next.value(after: holder)
            probe.resume()
            try await scene.waitUntilRemaining(2)
            #expect(probe.lines("granted a ").isEmpty)
            #expect(following.state == .held)
            #expect(await following.release() == .released)
            #expect(try await probe.granted("a") > following.fencingToken)
            #expect(try await probe.release("a") == "released")
        }
    }

    @Test(arguments: [ZooKeeperRecipe.curator, .both])
    func `A holder that is killed keeps its lock until its session ends`(_ recipe: ZooKeeperRecipe) async throws {
        try await scene(recipe: recipe) { scene, probe in
            let token = try await probe.work("a", under: FaultScene.name)
            try await probe.queue("b", for: FaultScene.name)
            try await probe.kill()
            let next = try await scene.lock.acquire(timeout: .seconds(20))
            #expect(next.fencingToken > token)
            #expect(try #require(probe.lastWork("a")) < PeerProcess.now)
            #expect(await next.release() == .released)
        }
    }
}
