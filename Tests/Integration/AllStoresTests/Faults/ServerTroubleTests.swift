import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// A server that stands still, dies, and comes back with or without its data.
///
/// Some servers take seconds to start, so a test goes through several faults on one.
@Suite(.timeLimit(.minutes(10))) struct ServerTroubleTests {
    /// Runs a scene on a server that runs already.
    private func withScene<Target: ServerUnderTest>(
        on target: Target,
        _ client: ClientOptions,
        _ body: (any Scene) async throws -> Void
    ) async throws {
        try await ServerScene.run(on: target, client: client, isConnected: true) { try await body($0) }
    }

    /// Queues waiters of both clients in turn.
    private func queue(_ count: Int, in scene: any Scene, lease: Duration) async throws -> ServingLine {
        let line = ServingLine(scene.name, timeout: .seconds(300))
        for number in 0..<count { try await line.join([scene.other, scene.service][number % 2], number, ttl: lease) }
        return line
    }

    @Test(arguments: Scenario.pausedServer.stores)
    func `A pause that is shorter than a lease loses nothing`(_ store: TestedStore) async throws {
        let client = ClientOptions(lease: .seconds(12), requestTimeout: .seconds(2))
        try await store.withScene(.own, client: client) { scene in
            let lease = try await scene.lock.acquire()
            let obstacle = try await scene.other.lock("b").acquire()
            let waiter = try await scene.service.lock("b").queue()
            try await scene.target.pause()
            // Long enough for a renewal to be due.
            try await Task.sleep(for: .seconds(4))
            scene.target.resume()
            try await lease.waitForRenewal()
            #expect(await obstacle.release() == .released)
            let second = try await waiter.turn(after: obstacle)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy()
            #expect(second.loss == nil)
        }
    }

    @Test(arguments: Scenario.pausedServer.stores)
    func `A pause that is longer than a lease ends it on time, and all waiters are served`(_ store: TestedStore)
        async throws
    {
        try await store.withServer(.own) { target in
            // With the first, the client gives up its connection during the pause.
            for requestTimeout in [Duration.milliseconds(500), .seconds(5)] {
                try await withScene(on: target, ClientOptions(lease: .seconds(3), requestTimeout: requestTimeout)) {
                    scene in
                    let lease = try await scene.lock.acquire(timeout: waitTimeout)
                    let line = try await queue(4, in: scene, lease: .seconds(3))
                    try await target.pause()
                    let latestEnd = scene.service.clock.now.advanced(by: .seconds(3))
                    try await waitUntil("the loss") { lease.loss == .expired }
                    #expect(try #require(lease.validUntil) <= latestEnd)
                    try await Task.sleep(for: .milliseconds(1_500))
                    #expect(line.count == 0)
                    target.resume()
                    let turns = try await line.finish()
                    #expect(turns.count == 4 && turns.allSatisfy { $0.token > lease.fencingToken })
                    #expect(lease.state == .lost(.expired))
                    try await scene.expectHealthy(after: turns.last?.token)
                }
            }
        }
    }

    @Test(arguments: Scenario.pausedServer.stores)
    func `Requests that a paused server reads late leave nothing behind`(_ store: TestedStore) async throws {
        let client = ClientOptions(lease: longLease, requestTimeout: .milliseconds(500))
        try await store.withScene(.own, client: client) { scene in
            let held = try await scene.otherLock.acquire()
            try await scene.service.lock("free").waitForTurn()
            try await scene.target.pause()
            await withTaskGroup(of: Void.self) { group in
                for name in ["free", scene.name, "free", "other"] {
                    group.addTask {
                        await #expect(throws: LockError.self) {
                            try await scene.service.lock(name).acquire(timeout: .milliseconds(300))
                        }
                    }
                }
            }
            // Time enough for the client to give its connection up, and to try others.
            try await Task.sleep(for: .milliseconds(700))
            scene.target.resume()
            await scene.service.drain()
            try await scene.waitUntilRemaining(1)
            for name in ["free", "other"] { try await scene.other.lock(name).expectFree() }
            try await scene.finish(held)
        }
    }

    @Test(arguments: Scenario.restartedServer.stores)
    func `After a restart with data the lease goes on, and waiters keep their places`(_ store: TestedStore) async throws
    {
        // On a busy machine a server takes more than ten seconds to start.
        let client = ClientOptions(lease: longLease)
        try await store.withScene(.own, client: client) { scene in
            let lease = try await scene.lock.acquire()
            let line = try await queue(6, in: scene, lease: longLease)
            try await scene.target.restart(keepingData: true)
            // A waiter is passed over until its client is back, and has said so.
            for service in [scene.service, scene.other] {
                try await service.lock("b").waitForTurn()
            }
            try await scene.waitForWaiters(6)
            #expect(await lease.release() == .released)
            let turns = try await line.finish()
            #expect(turns.map(\.number) == Array(0..<6))
            #expect(turns.allSatisfy { $0.token > lease.fencingToken })
            try await scene.expectHealthy(after: turns.last?.token)
        }
    }

    @Test(arguments: Scenario.restartedServer.stores)
    func `Waiters keep their order if the lock is released during an outage`(_ store: TestedStore) async throws {
        try await store.withServer(ServerNeeds()) { try await expectOrderThroughOutage(on: $0) }
    }

    /// Each client reconnects after a backoff of its own.
    private func expectOrderThroughOutage<Target: ServerUnderTest>(on target: Target) async throws {
        try await ServerScene.run(on: target, client: .patient, isConnected: true) { scene in
            var options = ClientOptions.patient
            options.hosts = "127.0.0.1:\(scene.proxy.port)"
            let clients = try (0..<5).map { _ in
                LockService(try target.open(options), configuration: options.configuration)
            }
            try await closing(all: clients) { clients in
                let lease = try await scene.lock.acquire()
                let line = ServingLine(scene.name, timeout: waitTimeout)
                for (number, client) in clients.enumerated() { try await line.join(client, number, ttl: .seconds(40)) }
                scene.proxy.refuse()
                scene.proxy.cut()
                async let release = lease.release()
                try await Task.sleep(for: .seconds(1))
                try scene.proxy.accept()
                #expect(try await line.finish().map(\.number) == Array(0..<5))
                _ = await release
            }
        }
    }

    @Test(arguments: Scenario.restartedServer.stores, [true, false])
    func `An outage that is longer than a lease ends it on time, and the waiters go on`(
        _ store: TestedStore,
        keepingData: Bool
    ) async throws {
        try await store.withScene(.own, client: ClientOptions(lease: .seconds(3))) { scene in
            let lease = try await scene.lock.acquire()
            let line = ServingLine(scene.name, timeout: .seconds(300))
            for number in 0..<3 { try await line.join(scene.service, number, ttl: .seconds(90)) }
            try await scene.target.kill()
            let latestEnd = scene.service.clock.now.advanced(by: .seconds(3))
            try await waitUntil("the loss") { lease.loss == .expired }
            #expect(try #require(lease.validUntil) <= latestEnd)
            // A new request fails; the waiters wait on.
            await expectError("unreachable") { try await scene.service.lock("b").acquire(timeout: .milliseconds(200)) }
            try await scene.target.restart(keepingData: keepingData)
            let turns = try await line.finish()
            #expect(turns.count == 3 && lease.state == .lost(.expired))
            // The tokens of ZooKeeper are the numbers of its transactions, which begin anew.
            guard store != .zookeeper || keepingData else { return }
            #expect(turns.allSatisfy { $0.token > lease.fencingToken })
            // On ZooKeeper the waiters have lost their session, and with it their places.
            if store != .zookeeper { #expect(turns.map(\.number) == [0, 1, 2]) }
            try await scene.other.waitForConnection()
            try await scene.expectHealthy(after: turns.last?.token)
        }
    }
}
