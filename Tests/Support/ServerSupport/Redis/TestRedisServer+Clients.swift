import DistributedLocks
import Logging
import TestSupport
import Testing

@testable import RedisLocks

extension TestRedisServer {
    /// A store with long timeouts. On a stopped clock it sends no periodic heartbeat, which would hide a missing
    /// wake-up. The server drops such a waiter after 15 s.
    func makeStore(clock: LeaseClock) throws -> RedisStore {
        try RedisStore(RedisConfiguration(url: url + Self.longTimeouts), clock: clock, logger: .quiet)
    }

    /// Runs a server and clients. Afterwards these locks have to be free, and every key has to expire.
    @discardableResult
    static func withClients<Value>(
        _ count: Int,
        _ options: Options = Options(),
        requestTimeout: Duration = .seconds(5),
        freeing names: [String] = ["job"],
        _ body: (TestRedisServer, [LockService]) async throws -> Value
    ) async throws -> Value {
        try await with(.system, options) { server in
            let clients = try makeClients(count, at: server.port, requestTimeout: requestTimeout)
            let value = try await closing(all: clients) { try await body(server, $0) }
            try await server.expectClean(names)
            return value
        }
    }
}

/// Makes clients of the servers at some ports, each with a store of its own, as other processes would have them.
func makeClients(_ count: Int, at ports: Int..., requestTimeout: Duration = .seconds(5)) throws -> [LockService] {
    let quiet = Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() }
    var store = RedisConfiguration(addresses: ports.map { .host("127.0.0.1", port: $0) })
    (store.requestTimeout, store.connectTimeout) = (requestTimeout, requestTimeout)
    store.restartGrace = nil
    var service = LockConfiguration()
    service.logger = quiet
    return try (0..<count).map { _ in
        LockService(try RedisStore(store, random: RandomSource(SoonGenerator()), logger: quiet), configuration: service)
    }
}

extension LockService {
    /// Takes a lock; fails if that takes very long.
    func acquire(_ name: String, ttl: Duration, timeout: Duration = waitTimeout) async throws -> Lease {
        try await lock(name, options: LockOptions(ttl: ttl)).acquire(timeout: timeout)
    }

    /// Uses a lock until that works: then there is a connection, and the server knows the scripts.
    func warmUp() async throws {
        try await lock("warm", options: LockOptions(ttl: .seconds(5))).waitForTurn()
    }
}
