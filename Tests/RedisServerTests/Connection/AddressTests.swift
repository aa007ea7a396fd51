import DistributedLocks
import LinuxTestSupport
import NetworkSupport
import SystemCLibrary
import TestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport
@testable import RedisTestSupport

@Suite struct AddressTests {
    /// A store whose server is called `db`.
    private static func makeStore(
        _ resolver: FixedResolver,
        port: Int,
        _ change: (inout RedisConfiguration) -> Void = { _ in }
    ) throws -> RedisStore {
        var configuration = try RedisConfiguration(url: "redis://db:\(port)")
        change(&configuration)
        let eventLoop = EventLoops.next()
        let dialer = try ChannelDialer(configuration, eventLoop: eventLoop, resolver: resolver)
        return RedisStore(configuration, on: ClientPlatform(dialer, eventLoop: eventLoop))
    }

    /// Runs the body with a lock of the store, and closes that.
    private static func withLock(
        _ store: RedisStore,
        _ body: (DistributedLock) async throws -> Void
    ) async throws {
        let service = FaultScene.makeService(store)
        do {
            try await body(service.lock(FaultScene.name))
        } catch {
            await service.close()
            throw error
        }
        await service.close()
    }

    @Test(arguments: BadServer.allCases)
    func `A name whose first address is no good works by the second`(_ bad: BadServer) async throws {
        try await TestRedisServer.with { server in
            try await bad.serve(at: "127.0.0.2", server.port) {
                let resolver = try FixedResolver("db", ("127.0.0.2", server.port), ("127.0.0.1", server.port))
                try await Self.withLock(try Self.makeStore(resolver, port: server.port)) { lock in
                    let start = ContinuousClock.now
                    // A request that does not wait tries each address once.
                    let lease = try #require(try await lock.tryAcquire())
                    #expect(ContinuousClock.now - start < .seconds(4))
                    #expect(await lease.release() == .released)
                }
            }
        }
    }

    @Test(arguments: BadServer.allCases)
    func `A URL whose first host is no good works by the second`(_ bad: BadServer) async throws {
        try await TestRedisServer.with { server in
            try await bad.serve(at: "127.0.0.2", server.port) {
                let store = try RedisStore("redis://127.0.0.2:\(server.port),127.0.0.1:\(server.port)")
                try await Self.withLock(store) { lock in
                    let lease = try #require(try await lock.tryAcquire())
                    #expect(await lease.release() == .released)
                }
            }
        }
    }

    @Test(arguments: [BadServer.silent, .hangsUp, .nonsense])
    func `With TLS, too, a name works by its second address`(_ bad: BadServer) async throws {
        let certificates = try await TestCertificates.make()
        let options = TestRedisServer.Options(tls: .init(certificates: certificates, clients: .must))
        try await TestRedisServer.with(.system, options) { server in
            let port = try #require(server.tlsPort)
            try await bad.serve(at: "127.0.0.2", port) {
                let resolver = try FixedResolver("localhost", ("127.0.0.2", port), ("127.0.0.1", port))
                let store = try Self.makeStore(resolver, port: port) { configuration in
                    configuration.addresses = [.host("localhost", port: port)]
                    var tls = RedisTLS()
                    tls.trustRoots = certificates.authority.certificate
                    tls.certificateChain = certificates.client.certificate
                    tls.privateKey = certificates.client.key
                    configuration.tls = tls
                }
                try await Self.withLock(store) { lock in
                    let lease = try #require(try await lock.tryAcquire())
                    #expect(await lease.release() == .released)
                }
            }
        }
    }

    @Test func `A name is looked up anew when the connection has ended`() async throws {
        try await TestRedisServer.with { first in
            try await TestRedisServer.with { second in
                let resolver = try FixedResolver("db", ("127.0.0.1", first.port))
                try await Self.withLock(try Self.makeStore(resolver, port: 1)) { lock in
                    await (try await lock.acquire()).release()
                    try resolver.set("db", ("127.0.0.1", second.port))
                    try await first.stop()
                    let lease = try await lock.acquire(timeout: .seconds(20))
                    #expect(try await second.remainsOfLocks().isEmpty == false)
                    #expect(await lease.release() == .released)
                }
            }
        }
    }

    @Test func `A server that appears later is waited for, as long as the caller waits`() async throws {
        try await TestRedisServer.with { server in
            let resolver = try FixedResolver("db", ("127.0.0.2", server.port))
            try await Self.withLock(try Self.makeStore(resolver, port: 1)) { lock in
                async let late = lock.acquire(timeout: .seconds(20))
                try await Task.sleep(for: .seconds(1))
                try resolver.set("db", ("127.0.0.1", server.port))
                #expect(await (try await late).release() == .released)
            }
        }
    }

    @Test func `Without a server the error comes when the caller's time is up, with the address and the reason`()
        async throws
    {
        let port = try Descriptors.freePort()
        let resolver = try FixedResolver("db", ("127.0.0.2", port))
        try await Self.withLock(try Self.makeStore(resolver, port: port)) { lock in
            let start = ContinuousClock.now
            let error = await LockError.thrown { try await lock.acquire(timeout: .seconds(1)) }
            let time = ContinuousClock.now - start
            #expect("\(error as Any)".contains("db:\(port) (127.0.0.2): Connection refused"), "\(error as Any)")
            #expect(time >= .seconds(1) && time < .seconds(6))
            let again = ContinuousClock.now
            #expect(await LockError.thrown { try await lock.tryAcquire() }?.kind == "unreachable")
            #expect(ContinuousClock.now - again < .seconds(3))
        }
    }

    @Test func `A caller without a limit that has never been connected gets the reason after a while`() async throws {
        let port = try Descriptors.freePort()
        let resolver = try FixedResolver("db", ("127.0.0.2", port))
        let store = try Self.makeStore(resolver, port: port) { $0.connectWait = .seconds(1) }
        try await Self.withLock(store) { lock in
            let start = ContinuousClock.now
            let error = await LockError.thrown { try await lock.acquire() }
            #expect(error?.cause == .system(errno: ECONNREFUSED))
            #expect("\(error as Any)".contains("]; gave up after connect-wait=1s"), "\(error as Any)")
            #expect(ContinuousClock.now - start >= .seconds(1))
        }
    }

    @Test func `A server of another kind is an error at once`() async throws {
        let port = try Descriptors.freePort()
        try await BadServer.nonsense.serve(at: "127.0.0.2", port) {
            let resolver = try FixedResolver("db", ("127.0.0.2", port))
            try await Self.withLock(try Self.makeStore(resolver, port: port)) { lock in
                let start = ContinuousClock.now
                let error = await LockError.thrown { try await lock.acquire(timeout: .seconds(60)) }
                #expect("\(error as Any)".contains("not Redis protocol"), "\(error as Any)")
                #expect(ContinuousClock.now - start < .seconds(20))
            }
        }
    }
}
