import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// Servers that restrict rights: a claim without them is denied at once, and blocks no other claim.
@Suite(.timeLimit(.minutes(10))) struct DeniedTests {
    private static let user = ZooKeeperCredentials(user: "ops", password: "s3cret")

    private func expectDenied(_ location: SourceLocation = #_sourceLocation, _ body: () async throws -> Void) async {
        let text = await expectError("denied", sourceLocation: location, from: body)
        #expect(!text.contains("s3cret"), sourceLocation: location)
    }

    /// A service whose nodes are open to its user only; without a user, to all.
    private func makeService(_ scene: ZooKeeperScene, _ root: String, as user: ZooKeeperCredentials?) throws
        -> LockService
    {
        var configuration = try ZooKeeperConfiguration(url: "zookeeper://\(scene.server.address)\(root)")
        (configuration.credentials, configuration.access) = (user, user == nil ? .open : .creator)
        return LockService(try ZooKeeperStore(configuration))
    }

    @Test(arguments: [nil, ZooKeeperCredentials(user: "ops", password: "wrong")], [ZooKeeperRecipe.curator, .both])
    func `A lock whose node belongs to another identity is denied`(
        _ credentials: ZooKeeperCredentials?,
        _ recipe: ZooKeeperRecipe
    ) async throws {
        try await ZooKeeperScene.with(.init(recipe: recipe, credentials: credentials)) { scene in
            try await scene.server.inspector().protect(scene.directory, user: "ops", password: "s3cret")
            await expectDenied { _ = try await scene.lock.acquire() }
            await expectDenied { _ = try await scene.lock.tryAcquire() }
            await expectDenied { _ = try await scene.lock.acquire(timeout: waitTimeout) }
            await expectDenied { _ = try await scene.service.status(of: ZooKeeperScene.name) }
            await expectDenied { _ = try await scene.service.forceRelease(ZooKeeperScene.name) }
            // Nothing was made, and nothing is looked for.
            #expect(scene.store.claimCount == 0)
            #expect(scene.proxy.requests.count { [.create2, .multi].contains($0.operation) } == 3)
            // Other locks work, and this one for who may.
            try await scene.service.lock("b").expectFree()
            let options = SceneOptions(recipe: recipe, credentials: Self.user)
            let service = LockService(try ZooKeeperScene.makeStore(port: scene.server.port, scene.root, options))
            for _ in 0..<2 {
                try await service.lock(ZooKeeperScene.name).expectFree()
            }
            await service.close()
            #expect(!scene.store.claims.hasHolders)
        }
    }

    @Test func `Nodes that are made for their creator only`() async throws {
        try await ZooKeeperScene.with(.init(hasDirectory: false)) { scene in
            let services = try (0..<2).map { _ in try makeService(scene, scene.root, as: Self.user) }
            let lease = try await services[0].lock(ZooKeeperScene.name).acquire()
            await expectDenied { _ = try await scene.lock.acquire() }
            let waiter = try await services[1].lock(ZooKeeperScene.name).queue()
            #expect(lease.state == .held)
            #expect(await lease.release() == .released)
            try await waiter.turn(after: lease)
            for service in services { await service.close() }
        }
    }

    @Test func `Locks that must not be read are left out of the list, and holders that must not be read are shown`()
        async throws
    {
        try await ZooKeeperScene.with(.init(hasDirectory: false)) { scene in
            let open = try await scene.service.lock("open").acquire()
            let half = try await scene.service.lock("half").acquire()
            let closed = try await scene.service.lock("closed").acquire()
            let inspector = try scene.server.inspector()
            let node = try #require(try await inspector.children("\(scene.root)/half").first)
            for path in ["\(scene.root)/closed", node.path] {
                try await inspector.protect(path, user: "ops", password: "s3cret")
            }
            let list = try await scene.other.list()
            #expect(list.map(\.name.description) == ["half", "open"])
            #expect(list.first?.holders.first?.holder.label?.contains("no permission to read") == true)
            #expect(list.first?.holders.first?.token == half.fencingToken)
            let error = await #expect(throws: LockError.self) { _ = try await scene.other.status(of: "closed") }
            #expect(error?.description.contains("\(scene.root)/closed") == true)
            for lease in [open, half] { #expect(await lease.release() == .released) }
            // Its node goes with the session.
            _ = closed
        }
    }

    /// The path of a URL has three nodes, of which the first exists and lets nothing be made below it.
    @Test func `Missing nodes below one without the right to make any are denied, and shared nodes stay open`()
        async throws
    {
        try await ZooKeeperScene.with(.init(hasDirectory: false)) { scene in
            let owner = try makeService(scene, "\(scene.root)-shared/app/locks", as: Self.user)
            let lease = try await owner.lock("a").acquire()
            // The nodes above those of the locks belong to all.
            let other = try makeService(scene, "\(scene.root)-shared/other/locks", as: nil)
            let second = try await other.lock("a").acquire()
            // What is closed has two missing nodes below it.
            let stranger = try makeService(scene, "\(scene.root)-shared/app/locks/x/y", as: nil)
            await expectDenied { _ = try await stranger.lock("a").acquire() }
            for lease in [lease, second] { #expect(await lease.release() == .released) }
            for service in [owner, other, stranger] { await service.close() }
        }
    }

    @Test func `A holder without the right to delete gives up its lock with the session`() async throws {
        try await ZooKeeperScene.with(.init(session: .seconds(6))) { scene in
            let options = SceneOptions(credentials: Self.user)
            let next = LockService(try ZooKeeperScene.makeStore(port: scene.server.port, scene.root, options))
            var configuration = LockConfiguration()
            configuration.releaseTimeout = .milliseconds(300)
            let service = LockService(scene.store, configuration: configuration)
            let lease = try await service.lock(ZooKeeperScene.name).acquire()
            let waiter = try await next.lock(ZooKeeperScene.name).queue()
            try await scene.server.inspector().protect(scene.directory, user: "ops", password: "s3cret")
            #expect(await lease.release() == .pending)
            await service.close()
            try await waiter.turn(after: lease)
            // There is nothing else; it cannot be looked at.
            try await next.lock(ZooKeeperScene.name).expectFree()
            await next.close()
        }
    }

    /// Without the scheme, a server turns down credentials; or it wants some.
    @Test(arguments: [true, false])
    func `A server that does not take the credentials, or the lack of them`(_ hasCredentials: Bool) async throws {
        var options = TestZooKeeperServer.Options()
        if hasCredentials {
            options.properties["zookeeper.DigestAuthenticationProvider.enabled"] = "false"
        } else {
            options.properties["zookeeper.enforce.auth.enabled"] = "true"
            options.properties["zookeeper.enforce.auth.schemes"] = "digest"
        }
        try await TestZooKeeperServer.with(options) { server in
            let options = SceneOptions(credentials: hasCredentials ? Self.user : nil)
            let service = LockService(try ZooKeeperScene.makeStore(port: server.port, "/locks", options))
            await expectDenied { _ = try await service.lock("a").acquire() }
            await expectDenied { _ = try await service.lock("a").tryAcquire() }
            await expectDenied { _ = try await service.lock("a").acquire(timeout: waitTimeout) }
            await expectDenied { _ = try await service.status(of: "a") }
            await service.close()
        }
    }
}
