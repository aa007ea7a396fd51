import DistributedLocks
import LinuxTestSupport
import Logging
import NetworkSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks
@testable import ZooKeeperTestSupport

/// Keeps the first warning.
private struct FirstWarning: LogHandler {
    let text: Latch<String>
    var logLevel = Logger.Level.warning
    var metadata = Logger.Metadata()

    init(_ text: Latch<String>) { self.text = text }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { text.open("\(event.message)") }
}

@Suite struct AddressTests {
    /// A store whose server is called `zk`.
    private static func makeStore(
        _ resolver: FixedResolver,
        logger: Logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
        _ change: (inout ZooKeeperConfiguration) -> Void = { _ in }
    ) throws -> ZooKeeperStore {
        var configuration = ZooKeeperConfiguration(addresses: [ZooKeeperAddress(host: "zk", port: 1)])
        change(&configuration)
        let eventLoop = EventLoops.next()
        let dialer = try ChannelDialer(configuration, eventLoop: eventLoop, resolver: resolver)
        let executor = EventLoopExecutor(eventLoop)
        let platform = ClientPlatform(
            clock: .continuous,
            random: .system,
            logger: logger,
            executor: executor,
            dialer: dialer
        )
        return ZooKeeperStore(configuration, on: platform)
    }

    /// Runs the body with a lock of the store, and closes that.
    private static func withLock(
        _ store: ZooKeeperStore,
        _ body: (DistributedLock) async throws -> Void
    ) async throws {
        let service = LockService(store)
        do {
            try await body(service.lock("job"))
        } catch {
            await service.close()
            throw error
        }
        await service.close()
    }

    private static func error(_ work: () async throws -> Void) async -> String {
        do {
            try await work()
            return "no error"
        } catch {
            return "\(error)"
        }
    }

    @Test(arguments: BadServer.allCases)
    func `A name whose first address is no good works by the second`(_ bad: BadServer) async throws {
        try await FakeZooKeeperServer.with { server in
            try await bad.serve(at: "127.0.0.2", server.ports[0]) {
                let resolver = try FixedResolver("zk", ("127.0.0.2", server.ports[0]), ("127.0.0.1", server.ports[0]))
                try await Self.withLock(try Self.makeStore(resolver)) { lock in
                    // A request that does not wait tries each address once.
                    let lease = try #require(try await lock.tryAcquire())
                    #expect(await lease.release() == .released)
                }
            }
        }
    }

    @Test(arguments: BadServer.allCases)
    func `A URL whose first host is no good works by the second`(_ bad: BadServer) async throws {
        try await FakeZooKeeperServer.with { server in
            let port = server.ports[0]
            try await bad.serve(at: "127.0.0.2", port) {
                let store = try ZooKeeperStore("zookeeper://127.0.0.2:\(port),127.0.0.1:\(port)")
                try await Self.withLock(store) { lock in
                    let lease = try #require(try await lock.tryAcquire())
                    #expect(await lease.release() == .released)
                }
            }
        }
    }

    @Test func `A server that is silent in the handshake does not hold up the next one for long`() async throws {
        try await FakeZooKeeperServer.with { server in
            try await BadServer.silent.serve(at: "127.0.0.2", server.ports[0]) {
                let resolver = try FixedResolver("zk", ("127.0.0.2", server.ports[0]), ("127.0.0.1", server.ports[0]))
                // One attempt may take half a minute.
                let store = try Self.makeStore(resolver) { configuration in
                    configuration.sessionTimeout = .seconds(600)
                    configuration.requestTimeout = .seconds(60)
                }
                try await Self.withLock(store) { lock in
                    let start = ContinuousClock.now
                    let lease = try #require(try await lock.tryAcquire())
                    #expect(ContinuousClock.now - start < .seconds(15))
                    #expect(await lease.release() == .released)
                }
            }
        }
    }

    @Test func `A name that leads to another address at the next connection is followed, and the lock remains held`()
        async throws
    {
        try await FakeZooKeeperServer.with { server in
            let old = try StreamProxy(to: server.ports[0])
            let new = try StreamProxy(to: server.ports[0])
            let resolver = try FixedResolver("zk", ("127.0.0.1", old.port))
            try await Self.withLock(try Self.makeStore(resolver)) { lock in
                let lease = try await lock.acquire(timeout: .seconds(20))
                try resolver.set("zk", ("127.0.0.1", new.port))
                old.end()
                // The release needs the new address.
                #expect(await lease.release() == .released)
                let again = try await lock.acquire(timeout: .seconds(20))
                #expect(again.state == .held)
                #expect(await again.release() == .released)
            }
            new.end()
        }
    }

    @Test func `A server that appears later is waited for, as long as the caller waits`() async throws {
        try await FakeZooKeeperServer.with { server in
            let resolver = try FixedResolver("zk", ("127.0.0.2", server.ports[0]))
            try await Self.withLock(try Self.makeStore(resolver)) { lock in
                async let late = lock.acquire(timeout: .seconds(20))
                try await Task.sleep(for: .seconds(1))
                try resolver.set("zk", ("127.0.0.1", server.ports[0]))
                #expect(await (try await late).release() == .released)
            }
        }
    }

    @Test(arguments: [BadServer.refuses, .hangsUp, .silent])
    func `Without a server the error comes when the caller's time is up, with the address`(_ bad: BadServer)
        async throws
    {
        let port = try Descriptors.freePort()
        try await bad.serve(at: "127.0.0.2", port) {
            let resolver = try FixedResolver("zk", ("127.0.0.2", port))
            try await Self.withLock(try Self.makeStore(resolver)) { lock in
                let start = ContinuousClock.now
                let text = await Self.error { _ = try await lock.acquire(timeout: .seconds(3)) }
                let time = ContinuousClock.now - start
                #expect(text.contains("zk:1 (127.0.0.2): "), "\(text)")
                #expect(time >= .seconds(3) && time < .seconds(9))
            }
        }
    }

    @Test func `An impatient request fails at once, and a patient one waits for a first connection`() async throws {
        let port = try Descriptors.freePort()
        let resolver = try FixedResolver("zk", ("127.0.0.2", port))
        try await Self.withLock(try Self.makeStore(resolver) { $0.connectWait = .seconds(1) }) { lock in
            let start = ContinuousClock.now
            let text = await Self.error { _ = try await lock.tryAcquire() }
            #expect(text.contains("Connection refused"), "\(text)")
            #expect(ContinuousClock.now - start < .seconds(3))
            let again = ContinuousClock.now
            _ = await Self.error { _ = try await lock.acquire() }
            #expect(ContinuousClock.now - again >= .seconds(1))
        }
    }

    @Test func `A server of another kind is an error at once`() async throws {
        let port = try Descriptors.freePort()
        try await BadServer.nonsense.serve(at: "127.0.0.2", port) {
            let resolver = try FixedResolver("zk", ("127.0.0.2", port))
            try await Self.withLock(try Self.makeStore(resolver)) { lock in
                let start = ContinuousClock.now
                let text = await Self.error { _ = try await lock.acquire(timeout: .seconds(60)) }
                #expect(text.contains("not the protocol of ZooKeeper"), "\(text)")
                #expect(ContinuousClock.now - start < .seconds(20))
            }
        }
    }

    @Test func `A name that does not exist yet is waited for, and a line says so at once`() async throws {
        try await FakeZooKeeperServer.with { server in
            let resolver = try FixedResolver("other", ("127.0.0.1", server.ports[0]))
            let said = Latch<String>()
            let logger = Logger(label: "test") { _ in FirstWarning(said) }
            try await Self.withLock(try Self.makeStore(resolver, logger: logger)) { lock in
                let text = await Self.error { _ = try await lock.tryAcquire() }
                #expect(text.contains("zk:1: unknown host"), "\(text)")
                async let late = lock.acquire()
                try await waitUntil("a line") { said.current != nil }
                let warning = try #require(said.current)
                #expect(warning.contains("waiting for the store") && warning.contains("unknown host"), "\(warning)")
                try resolver.set("zk", ("127.0.0.1", server.ports[0]))
                #expect(await (try await late).release() == .released)
            }
        }
    }

    @Test func `A release that waits for a server says so`() async throws {
        try await FakeZooKeeperServer.with { server in
            let proxy = try StreamProxy(to: server.ports[0])
            let resolver = try FixedResolver("zk", ("127.0.0.1", proxy.port))
            let said = Latch<String>()
            let logger = Logger(label: "test") { _ in FirstWarning(said) }
            try await Self.withLock(try Self.makeStore(resolver, logger: logger)) { lock in
                let lease = try await lock.acquire()
                proxy.end()
                async let release = lease.release()
                try await waitUntil("a line") { said.current != nil }
                #expect(try #require(said.current).contains("waiting for the store"))
                try resolver.set("zk", ("127.0.0.1", server.ports[0]))
                // If the connection comes late, the release goes on in the background.
                #expect([.released, .pending].contains(await release))
                #expect(await (try await lock.acquire()).release() == .released)
            }
        }
    }

    @Test func `A waiter whose servers are unreachable can be cancelled within seconds`() async throws {
        try await FakeZooKeeperServer.with { server in
            let proxy = try StreamProxy(to: server.ports[0])
            let resolver = try FixedResolver("zk", ("127.0.0.1", proxy.port))
            let service = LockService(try Self.makeStore(resolver))
            let obstacle = LockService(try ZooKeeperStore("zookeeper://\(server.addresses)"))
            let held = try await obstacle.lock("job").acquire()
            let waiter = Task { try await service.lock("job").acquire() }
            try await waitUntil("a waiter") { try await obstacle.status(of: "job").waiters.count == 1 }
            proxy.end()
            try await Task.sleep(for: .milliseconds(300))
            let start = ContinuousClock.now
            waiter.cancel()
            await #expect(throws: CancellationError.self) { try await waiter.value }
            await service.close()
            #expect(ContinuousClock.now - start < .seconds(4))
            #expect(held.state == .held)
            await obstacle.close()
        }
    }
}
