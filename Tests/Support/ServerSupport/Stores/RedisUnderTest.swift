import DistributedLocks
import Logging
import NetworkSupport
import TestSupport

@testable import RedisLocks

/// A whole server: one starts within milliseconds.
struct RedisUnderTest: ServerUnderTest {
    typealias Wire = ProxiedRedis

    let server: TestRedisServer

    static func with(_ needs: ServerNeeds, _ body: (Self) async throws -> Void) async throws {
        var options = TestRedisServer.Options(persistence: needs.mayBeShared ? .none : .appendOnly, tls: needs.tls)
        if needs.hasLogin {
            options.accessRules = ["user default on nopass ~* &* +@all", "user alice on >first ~* &* +@all"]
        }
        try await TestRedisServer.with(.system, options) { try await body(Self(server: $0)) }
    }

    var port: Int { server.tlsPort ?? server.port }

    func url(for client: ClientOptions) -> String {
        let scheme = client.tls == nil ? "redis" : "rediss"
        let user = client.passwordFile == nil ? "" : "alice@"
        // A server of the test's own may restart, and `RestartGraceTests` has the pause after that. Elsewhere a long
        // grace leaves long leases as they are.
        let grace = server.options.persistence == .none ? "3600s" : "off"
        let own: KeyValuePairs = ["connect-timeout": client.requestTimeout?.writtenText, "restart-grace": grace]
        return "\(scheme)://\(user)\(hosts(for: client))"
            + ClientOptions.query(client.timeouts, client.credentials, own)
    }

    func open(_ url: String, resolver: any Resolver, random: RandomSource, logger: Logger) throws -> RedisStore {
        let configuration = try RedisConfiguration(url: url)
        let platform = try ClientPlatform(for: configuration, .continuous, random, logger, resolver: resolver)
        return RedisStore(configuration, on: platform)
    }

    func prepare(for name: String) async throws {
        for script in Script.all { try await server.command(["SCRIPT", "LOAD", script.source]) }
    }

    static func requests(_ kind: RequestKind) -> @Sendable (ProxiedCommand) -> Bool {
        switch kind {
        case .login: { $0.name == "HELLO" }
        case .acquire, .tryOfBusyLock: { $0.runs(.acquire) }
        case .release: { $0.runs(.free) }
        case .handOver, .withdrawal: { $0.runs(.release) }
        case .renewal: { $0.runs(.renew) }
        case .heartbeat: { $0.runs(.heartbeat) }
        case .status: { $0.runs(.status) }
        case .forcedRelease: { $0.runs(.force) }
        }
    }

    func restart(keepingData: Bool) async throws {
        try await server.kill()
        try await server.restart(keepingData: keepingData)
    }

    var password: String { "first" }

    func changePassword() async throws -> String {
        try await server.command(["ACL", "SETUSER", "alice", "resetpass", ">second"])
        return "second"
    }

    func delete(_ name: String) async throws {
        try await server.command(["DEL", name])
    }

    func remains() async throws -> [String] { try await server.remainsOfLocks() }

    /// What a store keeps in the end is checked by the simulations.
    static func isIdle(_ store: RedisStore) -> Bool { true }

    /// A waiter expires after three heartbeats, or 15 s, however long its lease is.
    static var cleanupLimit: Duration { .seconds(10) }
}
