import DistributedLocks
import LockStores
import Logging
import NIOCore
import NIOEmbedded
import NIOPosix
import TestSupport
import Testing

@testable import RedisServerSupport

@Suite(.timeLimit(.minutes(3))) struct EventLoopGroupTests {
    /// Uses a store on a group, closes it with a holder and a waiter, and shuts the group down.
    private static func useAndShutDown(_ url: String) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let store = try StoreRegistry(eventLoopGroup: group).store(at: url).open(Logger(label: "test"))
        let (locks, loop) = (LockService(store), group.next())
        #expect(await Task(executorPreference: store.executor) { loop.inEventLoop }.value)
        let lease = try await locks.lock("a").acquire()
        let waiter = Task { try await locks.lock("a").acquire() }
        try await waitUntil("a waiter") { try await locks.status(of: "a").waiters.count == 1 }
        await locks.close()
        _ = await waiter.result
        try await group.shutdownGracefully()

        #expect(await lease.release() == .alreadyLost(.closed))
        await #expect(throws: LockError.closed(store: store.label)) { try await locks.status(of: "a") }
        await locks.close()
        #expect(await Task(executorPreference: store.executor) { true }.value)
    }

    /// SwiftNIO only prints a message about work for a loop that has shut down, so this needs a process of its own.
    private func expectCleanShutdown(_ url: String) async {
        let result = await #expect(processExitsWith: .success, observing: [\.standardErrorContent]) {
            [url = url as String] in
            try await EventLoopGroupTests.useAndShutDown(url)
            // Time for late work to show.
            try await Task.sleep(for: .milliseconds(200))
        }
        let errors = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
        #expect(!errors.contains("EventLoop"), "\(errors.prefix(2_000))")
    }

    @Test(arguments: [RealStore.redis, .zookeeper, .postgres])
    func `A store runs on the application's group, which can shut down after it`(_ kind: RealStore) async throws {
        try await kind.with { await expectCleanShutdown($0) }
    }

    @Test(arguments: TopologyKind.allCases)
    func `The same holds with sentinels and a cluster`(_ kind: TopologyKind) async throws {
        try await kind.with { await expectCleanShutdown($0.url) }
    }

    @Test(arguments: ["redis://127.0.0.1:1", "zookeeper://127.0.0.1:1", "postgres://app@127.0.0.1:1/shop"])
    func `A group without sockets is refused`(_ url: String) {
        let registry = StoreRegistry(eventLoopGroup: NIOAsyncTestingEventLoop())
        let error = #expect(throws: LockError.self) { try LockService(url: url, registry: registry) }
        #expect(error?.description.contains("pass a MultiThreadedEventLoopGroup") == true)
    }
}
