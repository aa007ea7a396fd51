import DistributedLocks
import KubernetesLocks
import LockStores
import Logging
import NIOCore
import NIOEmbedded
import NIOPosix
import PostgresLocks
import RedisLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport

/// Checks stores that run on the application's SwiftNIO event loop group. Once a store is closed, the application may
/// shut the group down, so the store must schedule no more work on it, even if it was closed during its handshake.
@Suite(.timeLimit(.minutes(10))) struct EventLoopGroupTests {
    /// Uses a store on a group, closes it with a holder and a waiter, and shuts the group down.
    private static func useAndShutDown(_ url: String) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let store = try StoreRegistry(eventLoopGroup: group).store(at: url).open(Logger(label: "test"))
        let (locks, loop) = (LockService(store), group.next())
        #expect(await Task(executorPreference: store.executor) { loop.inEventLoop }.value)
        var configuration = LockConfiguration()
        configuration.allowsBodiesOnEventLoop = true
        let fast = LockService(store, configuration: configuration)
        // A body that blocks the loop would stop all renewals. It therefore runs there only if the configuration allows
        // that, and its task prefers the store's executor.
        for (executor, isOnLoop) in [(store.executor, true), (nil, false), (globalConcurrentExecutor, false)] {
            let usual = Task(executorPreference: executor) { try await locks.withLock("a") { loop.inEventLoop } }
            #expect(try await !usual.value)
            let allowed = Task(executorPreference: executor) { try await fast.withLock("a") { loop.inEventLoop } }
            #expect(try await allowed.value == isOnLoop)
        }
        let lease = try await locks.lock("a").acquire()
        let waiter = Task { try await locks.lock("a").acquire() }
        try await waitUntil("a waiter") { try await locks.status(of: "a").waiters.count == 1 }
        await locks.close()
        _ = await waiter.result
        try await group.shutdownGracefully()

        // Calls after the shutdown must still return, without the loop.
        #expect(await lease.release() == .alreadyLost(.closed))
        await #expect(throws: LockError.closed(store: store.label)) { try await locks.status(of: "a") }
        await locks.close()
        #expect(await Task(executorPreference: store.executor) { true }.value)
    }

    /// Closes a store twice at once, at several points of its handshake.
    private static func closeEarly(_ url: String) async throws {
        for delay in [0, 1, 2, 4, 8, 100] {
            let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
            let store: any LockStore =
                switch url.prefix(5) {
                case "redis": try RedisStore(url, eventLoopGroup: group)
                case "postg": try PostgresStore(url, eventLoopGroup: group)
                case "kuber": try KubernetesStore(url, eventLoopGroup: group)
                default: try ZooKeeperStore(url, eventLoopGroup: group)
                }
            #expect(await Task(executorPreference: store.executor) { group.next().inEventLoop }.value)
            let work = Task { try await LockService(store).withLock("early-\(delay)") {} }
            try await Task.sleep(for: .milliseconds(delay))
            async let first: Void = store.close()
            await store.close()
            _ = await work.result
            try await group.shutdownGracefully()
            await first
        }
    }

    /// Runs both sequences above in a child process, and reads its standard error: SwiftNIO only prints a message about
    /// work for a loop that has shut down. A silent server grants no lock, so it gets only `closeEarly`.
    private func expectCleanShutdown(_ url: String, isSilent: Bool = false) async {
        let result = await #expect(processExitsWith: .success, observing: [\.standardErrorContent]) {
            [url = url as String, isSilent = isSilent as Bool] in
            if !isSilent { try await EventLoopGroupTests.useAndShutDown(url) }
            try await EventLoopGroupTests.closeEarly(url)
            // Time for late work to show.
            try await Task.sleep(for: .milliseconds(200))
        }
        let errors = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
        #expect(!errors.contains("EventLoop"), "\(errors.prefix(2_000))")
    }

    @Test(arguments: TestedStore.servers)
    func `A store runs on the application's group, which can shut down after it`(_ kind: TestedStore) async throws {
        try await kind.withURL { await expectCleanShutdown($0) }
    }

    @Test(arguments: TopologyKind.allCases)
    func `With sentinels or a cluster, the application's event loop group can shut down after the store`(
        _ kind: TopologyKind
    ) async throws {
        try await kind.with { await expectCleanShutdown($0.url) }
    }

    @Test(arguments: ["redis://127.0.0.1:1", "zookeeper://127.0.0.1:1", "postgres://app@127.0.0.1:1/shop"])
    func `A group without sockets is refused`(_ url: String) {
        let registry = StoreRegistry(eventLoopGroup: NIOAsyncTestingEventLoop())
        let error = #expect(throws: LockError.self) { try LockService(url: url, registry: registry) }
        #expect(error?.description.contains("pass a MultiThreadedEventLoopGroup") == true)
    }

    @Test(arguments: ["redis://", "zookeeper://", "postgres://app@"])
    func `A store closes while a silent server holds up its handshake`(_ scheme: String) async throws {
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton).bind(
            host: "127.0.0.1",
            port: 0
        ).get()
        await expectCleanShutdown("\(scheme)127.0.0.1:\(try #require(server.localAddress?.port))", isSilent: true)
        try await server.close()
    }
}
