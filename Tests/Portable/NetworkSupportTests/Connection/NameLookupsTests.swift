import DistributedLocks
import DistributedLocksTesting
import NIOCore
import NIOPosix
import RedisLocks
import Synchronization
import Testing

@testable import NetworkSupport

@Suite struct NameLookupsTests {
    /// A resolver whose lookups end when the test says so.
    private final class HeldResolver: NetworkSupport.Resolver {
        let lookups = Mutex<[EventLoopPromise<[SocketAddress]>]>([])

        func resolve(_ host: HostAddress, on eventLoop: any EventLoop) -> EventLoopFuture<[SocketAddress]> {
            let promise = eventLoop.makePromise(of: [SocketAddress].self)
            lookups.withLock { $0.append(promise) }
            return promise.futureResult
        }

        func end(with result: Result<[SocketAddress], any Error>) {
            for promise in lookups.withLock({ exchange(&$0, with: []) }) { promise.completeWith(result) }
        }
    }

    private struct Scene {
        let time = ManualClock()
        let base = HeldResolver()
        let lookups: NameLookups
        let start: LeaseClock.Instant

        init(_ configuration: RedisConfiguration = RedisConfiguration()) {
            lookups = NameLookups(for: configuration, by: base, clock: time.leaseClock)
            start = time.leaseClock.now
        }

        /// How long a request of the scene's start may take.
        var timeout: Duration? { lookups.limit(ofRequestAt: start).map(start.duration(to:)) }

        func failure(of host: String) -> ConnectionFailure? {
            lookups.failure(of: [.host(HostAddress(host: host, port: 7))])
        }

        /// Looks a host up. If the system is asked, it answers `address` after `delay`, or fails without one.
        @discardableResult
        func resolve(_ host: String = "db", to address: String?, after delay: Duration = .zero) async throws -> String?
        {
            let future = begin(host)
            time.jump(by: delay)
            let found = try address.map { [try SocketAddress(ipAddress: $0, port: 7)] }
            base.end(with: found.map { .success($0) } ?? .failure(SystemResolver.unknownHost))
            return try? await future.get().first?.ipAddress
        }

        func begin(_ host: String = "db") -> EventLoopFuture<[SocketAddress]> {
            lookups.resolve(HostAddress(host: host, port: 7), on: MultiThreadedEventLoopGroup.singleton.any())
        }
    }

    @Test func `A slow answer serves all attempts of the next two seconds, and no later one`() async throws {
        let scene = Scene()
        #expect(try await scene.resolve(to: "10.0.0.1", after: .seconds(5)) == "10.0.0.1")
        #expect(try await scene.resolve(to: "10.0.0.2") == "10.0.0.1")
        #expect(try await scene.resolve("other", to: "10.0.0.3") == "10.0.0.3")
        scene.time.jump(by: .milliseconds(1_999))
        #expect(try await scene.resolve(to: "10.0.0.2") == "10.0.0.1")
        scene.time.jump(by: .milliseconds(1))
        #expect(try await scene.resolve(to: "10.0.0.2") == "10.0.0.2")
    }

    @Test func `A quick answer is not kept, and a slow failure is`() async throws {
        let scene = Scene()
        try await scene.resolve(to: "10.0.0.1", after: .milliseconds(999))
        #expect(scene.timeout == nil)
        #expect(try await scene.resolve(to: nil, after: .seconds(5)) == nil)
        #expect(try await scene.resolve(to: "10.0.0.2") == nil)
        scene.time.jump(by: .seconds(2))
        #expect(try await scene.resolve(to: "10.0.0.2") == "10.0.0.2")
    }

    @Test func `An answer that a short timeout can miss is kept`() async throws {
        let scene = Scene(try RedisConfiguration(url: "redis://db?connect-timeout=100ms"))
        try await scene.resolve(to: "10.0.0.1", after: .milliseconds(150))
        #expect(try await scene.resolve(to: "10.0.0.2") == "10.0.0.1")
    }

    @Test func `A lookup under way explains a failure once it is slow, and extends a request up to its limit`() {
        let scene = Scene()
        _ = scene.begin()
        defer { scene.base.end(with: .success([])) }
        #expect(scene.failure(of: "db") == nil)
        #expect(scene.timeout == nil)
        scene.time.jump(by: .seconds(4))
        // An attempt that joins the lookup does not make it younger.
        _ = scene.begin()
        #expect(
            scene.failure(of: "db") == ConnectionFailure(.passing, "the DNS lookup took longer than 4 s").at("db:7")
        )
        #expect(scene.timeout == .seconds(15))
        _ = scene.begin("other")
        #expect(scene.failure(of: "other")?.address == "db:7")
        scene.time.jump(by: .seconds(11))
        #expect(scene.failure(of: "other")?.address == "other:7")
        #expect(scene.timeout == nil)
    }

    @Test func `A slow lookup of the past extends no request`() async throws {
        let scene = Scene()
        try await scene.resolve(to: "10.0.0.1", after: .seconds(5))
        #expect(scene.timeout == .seconds(15))
        #expect(scene.failure(of: "db") == nil)
        scene.time.jump(by: .seconds(2))
        #expect(scene.lookups.limit(ofRequestAt: scene.time.leaseClock.now) == nil)
    }

    @Test(arguments: [
        ("timeout=3s", 3), ("timeout=5s", 5), ("timeout=1m", 60), ("connect-timeout=5s", 5),
        ("timeout=9s&connect-timeout=8s", 8), ("connect-wait=7s", 7), ("db=1", 15),
    ])
    func `A timeout in the URL holds, even if it equals the default`(_ query: String, _ seconds: Int) async throws {
        let scene = Scene(try RedisConfiguration(url: "redis://db?\(query)"))
        try await scene.resolve(to: "10.0.0.1", after: .seconds(2))
        #expect(scene.timeout == .seconds(seconds))
    }

    @Test func `A timeout in code holds, and so makes the configuration differ from the default one`() async throws {
        var configuration = RedisConfiguration()
        configuration.requestTimeout = .seconds(5)
        #expect(configuration != RedisConfiguration())
        let scene = Scene(configuration)
        try await scene.resolve(to: "10.0.0.1", after: .seconds(2))
        #expect(scene.timeout == .seconds(5))
    }
}
