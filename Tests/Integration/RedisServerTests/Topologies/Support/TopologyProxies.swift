import DistributedLocks
import DistributedLocksTesting
import NIOCore
import NetworkSupport
import TestSupport

@testable import RedisLocks
@testable import ServerSupport

/// A proxy before each server of a topology, for one client. The servers announce their own ports, so the client's
/// dialer takes the detours.
struct TopologyProxies: FixtureNetwork {
    private struct Detours: Dialer {
        let dialer: any Dialer
        let ports: [Int: Int]

        func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> { dialer.resolve(name) }

        func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
            var address = endpoint.address
            address?.port = endpoint.address?.port.flatMap { ports[$0] }
            return dialer.open(Endpoint(name: endpoint.name, address: address), receiver)
        }
    }

    private let proxies: [Int: RedisProxy]

    /// Runs the proxies as long as the body runs.
    static func with(_ topology: any TestTopology, _ body: (TopologyProxies) async throws -> Void) async throws {
        let ports = (topology.servers + topology.sentinels).map(\.port)
        let proxies = try ports.map { try RedisProxy([$0]) }
        defer { for proxy in proxies { proxy.end() } }
        try await body(TopologyProxies(proxies: Dictionary(uniqueKeysWithValues: zip(ports, proxies))))
    }

    /// The proxy before a server.
    func before(_ server: TestRedisServer) throws -> RedisProxy {
        guard let proxy = proxies[server.port] else { throw TestFailure("no proxy before \(server.address)") }
        return proxy
    }

    /// A store whose connections pass the proxies.
    func store(_ url: String) throws -> RedisStore {
        let configuration = try RedisConfiguration(url: url)
        let platform = try ClientPlatform(for: configuration, .continuous, .system, .quiet)
        let dialer = Detours(dialer: platform.dialer, ports: proxies.mapValues(\.port))
        return RedisStore(configuration, on: platform.dialing(by: dialer))
    }

    func holdRequests() { for proxy in proxies.values { proxy.stall(.requests) } }

    func holdReplies() { for proxy in proxies.values { proxy.stall(.replies) } }

    func cut() { for proxy in proxies.values { proxy.abandon() } }

    func deliver() async throws {
        for proxy in proxies.values { proxy.flow() }
        try await waitUntil("the end of the connections that were cut") {
            proxies.values.allSatisfy { $0.abandonedCount == 0 }
        }
    }
}
