import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport

extension EnsembleTests {
    /// A connection is cut in the middle of something, and the client goes on with another server.
    @Suite struct AnotherServerTests {
        /// What gets lost.
        enum Cut: CaseIterable {
            /// The request: no server hears of it.
            case request
            /// The reply: the servers do what was asked for.
            case reply

            var action: ZooKeeperProxyRule.Action { self == .request ? .swallow : .cutBeforeReply }
        }

        /// Runs a body with a client whose next connection goes to another server.
        private func scene(
            _ recipe: ZooKeeperRecipe,
            _ body: (EnsembleScene, ZooKeeperProxy, _ own: LockService, _ other: LockService) async throws -> Void
        ) async throws {
            try await EnsembleScene(SharedZooKeeper.ensemble(), recipe: recipe).run { scene in
                let servers = scene.ensemble.servers.shuffled()
                let (own, proxy) = try await scene.client(behindProxyTo: servers[0], session: .seconds(10))
                let other = try await scene.client(at: servers[2].address, session: .seconds(10))
                try await scene.warmUp(own)
                proxy.redirect(to: servers[1])
                proxy.forget()
                try await body(scene, proxy, own, other)
                try await scene.expectHealthy([own, other])
            }
        }

        /// What makes the nodes of a claim.
        private static func creates(_ request: ProxiedRequest) -> Bool {
            [.create, .create2, .multi].contains(request.operation) && request.contains("lock")
        }

        @Test(arguments: ZooKeeperRecipe.allCases, Cut.allCases)
        func `A claim has one node in the end, even if the reply to its creation is lost`(
            _ recipe: ZooKeeperRecipe,
            _ cut: Cut
        ) async throws {
            try await scene(recipe) { scene, proxy, own, other in
                let rule = proxy.when(nil, cut.action, where: Self.creates)
                let stay = try await Stay.begin(own, scene, as: "own")
                try await rule.happened()
                #expect(proxy.counts[.handshake] != nil)
                let nodes = try await scene.nodes()
                #expect(Set(nodes.map(\.czxid)) == [Int64(stay.token)])
                #expect(nodes.count == (recipe == .both ? 2 : 1))
                #expect(try await other.lock(EnsembleScene.name).tryAcquire() == nil)
                #expect(try await stay.end() == .released)
            }
        }

        @Test(arguments: ZooKeeperRecipe.allCases, Cut.allCases)
        func `A claim that is taken back is gone, even if the reply is lost, and the next claim has its turn`(
            _ recipe: ZooKeeperRecipe,
            _ cut: Cut
        ) async throws {
            try await scene(recipe) { scene, proxy, own, other in
                let (stay, next) = try await scene.holdAndWait(own, other)
                let rule = proxy.when(nil, cut.action) {
                    $0.operation == .delete || $0.operation == .multi && stay.lease.state != .held
                }
                #expect(try await stay.end() == .released)
                try await rule.happened()
                #expect(proxy.counts[.handshake] != nil)
                let second = try await next.value(after: stay)
                #expect(Set(try await scene.nodes().map(\.czxid)) == [Int64(second.token)])
                try await second.end()
            }
        }

        @Test(arguments: [ZooKeeperOperation.getData, .getChildren], Cut.allCases)
        func `A client that looks around, or whose reply is lost, keeps its place, and is woken`(
            _ operation: ZooKeeperOperation,
            _ cut: Cut
        ) async throws {
            try await scene(.curator) { scene, proxy, own, other in
                let first = try await Stay.begin(other, scene, as: "first")
                let rule = proxy.when(operation, cut.action)
                let queued = Shared<Contention?>(nil)
                let next = Task {
                    try await Stay.begin(own, scene, as: "own") { contention in queued.withLock { $0 = contention } }
                }
                try await rule.happened()
                try await waitUntil("its place") { queued.withLock { $0 != nil } }
                let nodes = try await scene.nodes()
                #expect(nodes.count == 2)
                // The waiter can have its place before its client has connected to the other server.
                try await waitUntil("another connection") { proxy.counts[.handshake] != nil }
                try await first.end()
                let second = try await next.value
                #expect(nodes.map(\.czxid).max() == Int64(second.token))
                try await second.end()
            }
        }

        @Test func `A watch is set again on another server, where its node may already be gone`() async throws {
            try await scene(.curator) { scene, proxy, own, other in
                let (first, next) = try await scene.holdAndWait(other, own)
                let nodes = try await scene.nodes()
                proxy.refuse()
                proxy.cut()
                try await first.end()
                try await scene.waitFor(claims: 1)
                try proxy.accept()
                let second = try await next.value
                #expect(nodes.map(\.czxid).max() == Int64(second.token))
                try await second.end()
            }
        }
    }
}
