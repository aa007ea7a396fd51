import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct ForeignClientTests {
    /// Runs a body with a client of this library behind a proxy, and another one that reaches the server directly.
    /// No node may remain.
    private func scene(_ recipe: ZooKeeperRecipe, _ body: (ZooKeeperScene) async throws -> Void) async throws {
        try await ZooKeeperScene.with(.init(recipe: recipe, hasDirectory: false)) { scene in
            try await scene.other.waitForConnection()
            try await body(scene)
            #expect(try await scene.isClean())
        }
    }

    @Test(arguments: Pairing.pairs)
    func
        `A holder of another program is shown, and its release wakes the first waiter, which has not polled meanwhile`(
            _ pairing: Pairing
        ) async throws
    {
        try await scene(pairing.recipe) { scene in
            let holder = try await PeerProcess.hold(pairing.clients[0], scene.server.address, path: scene.directory)
            let token = try await holder.time("held")
            let status = try await scene.other.status(of: ZooKeeperScene.name)
            #expect(status.holders.map(\.token?.rawValue) == [UInt64(token)])
            #expect(status.holders.first?.holder.label?.hasPrefix("another program's lock") == true)
            #expect(status.holders.first?.owner == nil && status.waiters.isEmpty)
            #expect(try await scene.otherLock.tryAcquire() == nil)

            let isQueued = Shared(false)
            scene.proxy.forget()
            async let first = scene.turn(of: scene.service, isQueued)
            try await waitUntil("our waiter") { isQueued.withLock { $0 } }
            async let second = scene.turn(of: scene.other)
            try await scene.waitUntilQueued(2)
            // It reads the holder's node to name it, once more to see whether it still may, and asks nothing more.
            try await waitUntil("both looks") { scene.questions.count { $0 == .getData } == 2 }
            scene.proxy.forget()
            try await Task.sleep(for: .seconds(1))
            #expect(scene.questions.isEmpty, "while it waits")
            #expect(scene.proxy.events.isEmpty)
            let asked = PeerProcess.now
            holder.send()
            let (one, two) = (try await first, try await second)
            #expect(asked < one.time && one.time < two.time)
            #expect(token < one.token && one.token < two.token)
            // It was the next, and has not looked whether it is its turn. With two nodes it has looked once. It gets
            // the events that the holder's node is gone, and later that its own ones are.
            let wasNext = pairing.recipe != .both
            #expect(scene.proxy.events.count == (wasNext ? 2 : 3))
            let looks = scene.questions.filter { $0 == .getChildren || $0 == .getChildren2 }
            #expect(looks.count == (wasNext ? 0 : 1))
            try await holder.finished()
        }
    }

    @Test(arguments: Pairing.pairs)
    func `A waiter of another program is shown, is woken by the release, and has its turn before later waiters`(
        _ pairing: Pairing
    ) async throws {
        try await scene(pairing.recipe) { scene in
            let lease = try await scene.otherLock.acquire()
            try await ZooKeeperProxy.with(scene.server) { between in
                let waiter = try await PeerProcess.wait(pairing.clients[0], between.address, path: scene.directory)
                try await scene.waitUntilQueued(1)
                async let last = scene.turn(of: scene.service)
                try await scene.waitUntilQueued(2)
                let status = try await scene.service.status(of: ZooKeeperScene.name)
                #expect(status.holders.map(\.token) == [lease.fencingToken])
                #expect(status.waiters.first?.holder.label?.hasPrefix("another program's lock") == true)
                #expect(status.waiters.first?.owner == nil && status.waiters.last?.owner != nil)
                #expect(waiter.output == "")

                // It sets its watch after it has made its node.
                try await waitUntil("its watch") {
                    try await !scene.watchers(of: lease).isDisjoint(with: between.sessions.map(\.number))
                }
                between.forget()
                try await Task.sleep(for: .seconds(1))
                #expect(between.requests.allSatisfy { $0.operation == .ping }, "while it waits")
                let released = PeerProcess.now
                await lease.release()
                let acquired = try await waiter.time("acquired")
                let own = try await last
                #expect(released < acquired && acquired < own.time)
                #expect(lease.number < own.token)
                #expect(between.events.count == 1)
                try await waiter.finished()
            }
        }
    }

    @Test(arguments: Pairing.pairs)
    func `A client that is killed while it holds the lock is passed over when its session has expired`(
        _ pairing: Pairing
    ) async throws {
        try await scene(pairing.recipe) { scene in
            let client = pairing.clients[0]
            let holder = try await PeerProcess.hold(client, scene.server.address, path: scene.directory, session: 6)
            let token = try await holder.time("held")
            let session = try #require(try await scene.contenders().first?.ephemeralOwner)
            async let turn = scene.turn(of: scene.service)
            try await scene.waitUntilQueued(1)
            try await holder.kill()
            #expect(try await scene.server.sessions().contains(session), "a session that outlives its client")
            #expect(token < (try await turn).token)
            #expect(try await !scene.server.sessions().contains(session))
        }
    }

    @Test(arguments: Pairing.pairs)
    func `A client that is killed while it waits does not hold up those behind it for longer than its session`(
        _ pairing: Pairing
    ) async throws {
        try await scene(pairing.recipe) { scene in
            let lease = try await scene.otherLock.acquire()
            let client = pairing.clients[0]
            let waiter = try await PeerProcess.hold(client, scene.server.address, path: scene.directory, session: 6)
            try await scene.waitUntilQueued(1)
            async let turn = scene.turn(of: scene.service)
            try await scene.waitUntilQueued(2)
            try await waiter.kill()
            await lease.release()
            #expect(lease.number < (try await turn).token)
        }
    }
}
