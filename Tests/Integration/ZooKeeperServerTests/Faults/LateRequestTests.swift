import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// Requests that a server gets when their client has long left the connection.
@Suite(.timeLimit(.minutes(10))) struct LateRequestTests {
    /// The answer timeout of a connection is a third of this.
    private static let options = SceneOptions(session: .seconds(8))

    /// When what was held back is delivered.
    enum Moment: CaseIterable {
        /// Before the client is back.
        case away
        /// When it has come back over another connection.
        case back
    }

    /// Holds back a request until its client has left the connection, and then lets it go.
    private func delay(
        _ operation: ZooKeeperOperation,
        _ moment: Moment,
        in scene: ZooKeeperScene,
        _ start: () async throws -> Void
    ) async throws {
        let rule = scene.proxy.when(operation, .holdRequest)
        try await start()
        try await rule.happened()
        if moment == .away { scene.proxy.refuse() }
        let accepted = scene.proxy.acceptedCount
        switch moment {
        case .away:
            try await waitUntil("the client to leave") { !scene.store.client.view.isAttached }
            rule.letGo()
            try await waitUntil("the request") { scene.proxy.connectionCount == 0 }
            try scene.proxy.accept()
        case .back:
            try await waitUntil("the client to come back") {
                scene.proxy.acceptedCount > accepted && scene.store.client.view.isAttached
            }
            rule.letGo()
        }
    }

    @Test(arguments: Moment.allCases, [ZooKeeperRecipe.curator, .both])
    func `A node that is made late is found, and is the only one of its claim`(
        _ moment: Moment,
        _ recipe: ZooKeeperRecipe
    ) async throws {
        try await ZooKeeperScene.with(.init(session: Self.options.session, recipe: recipe)) { scene in
            var task: Task<Lease, any Error>?
            try await delay(recipe == .both ? .multi : .create2, moment, in: scene) {
                task = Task { try await scene.lock.acquire(timeout: waitTimeout) }
            }
            let lease = try #require(try await task?.value)
            #expect(lease.state == .held)
            let nodes = try await scene.contenders()
            #expect(nodes.count == (recipe == .both ? 2 : 1))
            #expect(nodes.first?.czxid == Int64(lease.fencingToken.rawValue))
            try await scene.finish(lease)
        }
    }

    @Test(arguments: Moment.allCases)
    func `A node that is made late is removed if its claim has ended`(_ moment: Moment) async throws {
        try await ZooKeeperScene.with(Self.options) { scene in
            try await delay(.create2, moment, in: scene) {
                let task = Task { try await scene.lock.acquire(timeout: waitTimeout) }
                try await waitUntil("the request") { scene.proxy.counts[.create2] == 1 }
                task.cancel()
                await task.result.expectCancelled()
            }
            await scene.service.drain()
            try await scene.expectHealthy()
        }
    }

    @Test(arguments: Moment.allCases)
    func `A release that comes late takes nothing from the next holder`(_ moment: Moment) async throws {
        try await ZooKeeperScene.with(Self.options) { scene in
            let lease = try await scene.lock.acquire()
            let next = try await scene.otherLock.queue()
            var release: Task<Lease.ReleaseResult, Never>?
            try await delay(.delete, moment, in: scene) { release = Task { await lease.release() } }
            #expect(await release?.value == .released)
            let following = try await next.value(after: lease)
            #expect(try await scene.lock.tryAcquire() == nil)
            #expect(following.state == .held)
            try await scene.finish(following)
        }
    }

    @Test func `A node that would be made after its session has ended is not made`() async throws {
        try await ZooKeeperScene.with(Self.options) { scene in
            let rule = scene.proxy.when(.create2, .holdRequest)
            let task = Task { try await scene.lock.acquire(timeout: waitTimeout) }
            try await rule.happened()
            scene.proxy.refuse()
            let session = try #require(scene.proxy.sessions.last?.number)
            try await waitUntil("the end of the session") { try await !scene.server.sessions().contains(session) }
            rule.letGo()
            try scene.proxy.accept()
            let result = await task.result
            if let lease = result.value {
                #expect(try await scene.contenders().map(\.czxid) == [Int64(lease.fencingToken.rawValue)])
                await lease.release()
            } else {
                #expect(result.isUnreachable)
            }
            try await scene.expectHealthy(after: result.value?.fencingToken)
            #expect(scene.sessions.count == 2)
        }
    }
}
