import DistributedLocks
import NIOCore
import NetworkSupport
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// Which of the addresses that Redis sentinels and cluster nodes announce a client accepts. An unspecified address, or
/// a loopback address of another machine, would lead to an unrelated server on the client's machine. The URL option
/// `address-map` translates announced addresses into reachable ones.
@Suite struct AnnouncementTests {
    private static func rule(reachedAt ip: String, _ query: String = "") throws -> AnnouncementRule {
        let endpoint = try Endpoint(
            name: .host(HostAddress(host: "node", port: 1)),
            address: SocketAddress(ipAddress: ip, port: 1)
        )
        return try AnnouncementRule(at: endpoint, RedisConfiguration(url: "redis+cluster://node\(query)"))
    }

    @Test(arguments: [
        ("0.0.0.0", false, false), ("0", false, false), ("::", false, false), ("::ffff:0.0.0.0", false, false),
        ("127.0.0.1", true, false), ("127.8.0.1", true, false), ("127.1", true, false), ("::1", true, false),
        ("::ffff:127.0.0.1", true, false), ("LocalHost", true, false), ("a.localhost.", true, false),
        ("10.0.0.1", true, true), ("fe80::1%eth0", true, true), ("localhost.example.org", true, true),
        ("127.example.org", true, true), ("redis-0", true, true),
    ])
    func `An announced loopback address is accepted only over loopback, and an unspecified one never`(
        _ host: String,
        overLoopback: Bool,
        fromAfar: Bool
    ) throws {
        let address = HostAddress(host: host, port: 7_000)
        #expect(try Self.rule(reachedAt: "127.0.0.1").accepts(address) == overLoopback)
        let remote = try Self.rule(reachedAt: "10.0.0.9")
        #expect(remote.accepts(address) == fromAfar)
        let entry = RESPValue.array([.integer(0), .integer(9), .array([.text(host), .integer(7_000)])])
        let map = SlotMap(.array([entry]), from: "node", remote)
        #expect((map.primary(of: 0) != nil) == fromAfar && map.hasUnknownEndpoint != fromAfar)
        let redirection = Redirection(RESPError(text: "MOVED 0 \(host):7000"), from: "node", remote)
        #expect(redirection == (fromAfar ? .moved(to: address) : .down))
    }

    @Test func `An address in address-map is accepted, and the public URL keeps the map`() throws {
        let query = "?address-map=127.0.0.1:7000=db1:7000,[::1]:7001=db2:7001"
        #expect(try Self.rule(reachedAt: "10.0.0.9", query).accepts(HostAddress(host: "::1", port: 7_001)))
        let configuration = try RedisConfiguration(url: "redis+cluster://node\(query)")
        #expect(configuration.addressMap[.host("127.0.0.1", port: 7_000)] == .host("db1", port: 7_000))
        #expect(try RedisConfiguration(url: configuration.publicURL) == configuration)
    }

    @Test(arguments: ["a:1", "a=b", "a:1=b:0", "a:1=b:2,", "a:1=b:2,a:1=c:3", "a:1=b:2=c:3", "::1:1=b:2", "a/b:1=c:2"])
    func `A wrong address-map is refused`(_ value: String) {
        let error = #expect(throws: LockError.self) {
            try RedisConfiguration(url: "redis+cluster://n?address-map=\(value)")
        }
        #expect(error?.description.contains("HOST:PORT=HOST:PORT") == true)
        #expect(throws: LockError.self) { try RedisConfiguration(url: "redis://n?address-map=a:1=b:2") }
    }
}
