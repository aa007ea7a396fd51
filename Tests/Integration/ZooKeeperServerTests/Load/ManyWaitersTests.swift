import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperFake

extension ScaleTests {
    @Suite struct ManyWaitersTests {
        /// Lets many wait in five sessions behind a proxy, while another client holds the lock.
        private func scene(waiters: Int, _ body: (ZooKeeperScene, ServingLine, _ holder: Lease) async throws -> Void)
            async throws
        {
            let limit = Duration.seconds(30)
            try await ZooKeeperScene.with(.init(isConnected: false, hasDirectory: false)) { scene in
                let root = scene.root
                let near = try await OwnClients.connect(
                    5,
                    at: scene.proxy.address,
                    path: root,
                    session: limit,
                    requestTimeout: limit
                )
                let far = try await OwnClients.connect(1, at: scene.server.address, path: root, session: limit)
                try await closing(all: near + far) { _ in
                    let holder = try await far[0].lock(ZooKeeperScene.name).acquire()
                    let line = ServingLine(ZooKeeperScene.name, timeout: .seconds(300))
                    try await line.rush(near, each: waiters / near.count)
                    try await body(scene, line, holder)
                    #expect(try await scene.isClean())
                }
            }
        }

        @Test func `Five hundred wait: all have their turns in their order, and each release wakes one`() async throws {
            try await scene(waiters: 500) { scene, line, holder in
                let order = try await scene.contenders().map(\.czxid)
                #expect(order.count == 501 && order.first == Int64(holder.number))
                scene.proxy.forget()
                let start = ContinuousClock.now
                await holder.release()
                let turns = try await line.finish()
                let time = start.duration(to: .now)
                #expect(turns.map { Int64($0.token.rawValue) } == Array(order.dropFirst()))
                let (counts, events) = (scene.proxy.counts, scene.proxy.events)
                print("500 hand-overs in \(time): \(counts.filter { $0.key != .ping }), \(events.count) events")
                // A waiter looks once, before it is its turn; the first one knows that it is the next.
                #expect(counts[.getChildren] == 499)
                #expect(counts[.setWatches] == nil)
                #expect(counts[.delete] == 500)
                #expect(events.allSatisfy { $0.event == 2 })
                // Each node that goes is watched by its own claim and by the two after it.
                let perNode = events.reduce(into: [:]) { $0[$1.path, default: 0] += 1 }
                #expect(perNode.count == 501 && perNode.values.allSatisfy { $0 <= 3 })
            }
        }

        @Test func `A third of the waiters leave: the other waiters have their turns in their order`() async throws {
            try await scene(waiters: 300) { scene, line, holder in
                scene.proxy.forget()
                await line.cancel(100)
                try await waitUntil("their nodes to go") {
                    try await scene.contenders().count == 201
                }
                let order = try await scene.contenders().map(\.czxid)
                await holder.release()
                let turns = try await line.finish()
                #expect(turns.map { Int64($0.token.rawValue) } == Array(order.dropFirst()))
                // Each node that goes is watched by its own claim and by the two after it, and perhaps by claims that
                // have left.
                let deletions = scene.proxy.events.reduce(into: [:]) { $0[$1.path, default: 0] += 1 }
                #expect(deletions.values.reduce(0) { $0 + max(0, $1 - 3) } <= 100)
            }
        }
    }
}
