import DistributedLocks
import LockStores
import PostgresLocks
import RedisLocks
import Synchronization
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct PasswordClosureTests {
    private struct TokenError: Error, CustomStringConvertible {
        var description: String { "S3cr3t" }
    }

    /// A user of a real server, whose password is `first`.
    private struct Account {
        let open: (ServerCredentials) throws -> any LockStore
        let user: String
        /// Without the user.
        let url: String
        /// Changes the password to `second`, and ends the user's connections.
        let rotate: () async throws -> Void
        /// Returns when the server has seen so many logins with `second`, unless it would have refused others anyway.
        var confirm: (Int) async throws -> Void = { _ in }

        func store(timeout: Duration = waitTimeout, _ password: @escaping @Sendable () async throws -> String) throws
            -> any LockStore
        {
            try open(ServerCredentials(user: user, timeout: timeout, password: password))
        }
    }

    private static let stores: [TestedStore] = [.redis, .postgres, .zookeeper]

    private func withAccount(on store: TestedStore, _ body: (Account) async throws -> Void) async throws {
        switch store {
        case .redis: try await withRedisAccount(body)
        case .postgres: try await withPostgresAccount(body)
        case .zookeeper: try await withZooKeeperAccount(body)
        case .folder, .kubernetes: Issue.record("\(store) has no passwords")
        }
    }

    private func withRedisAccount(_ body: (Account) async throws -> Void) async throws {
        let rules = ["user default off", "user admin on >admin ~* &* +@all", "user alice on >first ~* &* +@all"]
        try await TestRedisServer.with(.system, .init(password: "admin", user: "admin", accessRules: rules)) { server in
            func open(_ credentials: ServerCredentials) throws -> any LockStore {
                // The second host makes the client survey its group, with further logins.
                var configuration = try RedisConfiguration(url: "redis://\(server.address),localhost:\(server.port)")
                configuration.credentials = credentials
                configuration.requestTimeout = .seconds(20)
                return try RedisStore(configuration)
            }
            let account = Account(open: open, user: "alice", url: "redis://\(server.address)?timeout=20s") {
                try await server.command(["ACL", "SETUSER", "alice", "resetpass", ">second"])
                try await server.command(["CLIENT", "KILL", "USER", "alice"])
            }
            try await body(account)
        }
    }

    private func withPostgresAccount(_ body: (Account) async throws -> Void) async throws {
        let schema = try await TestSchema.new()
        let role = schema.name
        try await schema.sql("CREATE USER \(role) PASSWORD 'first' IN ROLE app")
        let url = "postgres://\(schema.server.address)/shop?lock-schema=\(role)&timeout=20s&connect_timeout=30"
        func open(_ credentials: ServerCredentials) throws -> any LockStore {
            var configuration = try PostgresConfiguration(url: url)
            configuration.credentials = credentials
            return try PostgresStore(configuration)
        }
        let account = Account(open: open, user: role, url: url) {
            try await schema.sql("ALTER USER \(role) PASSWORD 'second'")
            try await schema.sql(
                "SELECT pg_terminate_backend(pid, 20000) FROM pg_stat_activity WHERE usename = '\(role)'"
            )
        }
        try await body(account)
    }

    private func withZooKeeperAccount(_ body: (Account) async throws -> Void) async throws {
        try await ZooKeeperProxy.with(SharedZooKeeper.server()) { proxy in
            let url =
                "zookeeper://127.0.0.1:\(proxy.port)\(SharedZooKeeper.freshPath())?session-timeout=20s&timeout=20s"
            func open(_ credentials: ServerCredentials) throws -> any LockStore {
                var configuration = try ZooKeeperConfiguration(url: url)
                configuration.credentials = credentials
                return try ZooKeeperStore(configuration)
            }
            var account = Account(open: open, user: "alice", url: url) { proxy.cut() }
            account.confirm = { count in
                try await waitUntil("the new password") {
                    proxy.requests.count { $0.operation == .auth && $0.contains("alice:second") } >= count
                }
            }
            try await body(account)
        }
    }

    @Test(arguments: stores)
    func `A holder and a waiter go on when their token has expired`(_ store: TestedStore) async throws {
        let (token, renewed) = (Shared("first"), Shared(0))
        let password: @Sendable () async throws -> String = {
            // Longer than a silent server may delay the next one.
            try await Task.sleep(for: .milliseconds(300))
            let token = token.withLock { $0 }
            if token == "second" { renewed.withLock { $0 += 1 } }
            return token + "\n"
        }
        try await withAccount(on: store) { account in
            try await expectHandOver(of: { try account.store(password) }) {
                token.withLock { $0 = "second" }
                try await account.rotate()
                try await waitUntil("both logins") { renewed.withLock { $0 >= 2 } }
                try await account.confirm(2)
            }
        }
    }

    @Test(arguments: stores)
    func `A service from a URL logs in with its closure`(_ store: TestedStore) async throws {
        let calls = Shared(0)
        try await withAccount(on: store) { account in
            let url = account.url.replacing("://", with: "://\(account.user)@")
            let locks = try LockService(url: url, passwordTimeout: waitTimeout) {
                calls.withLock { $0 += 1 }
                return "first"
            }
            try await closing(locks) { locks in _ = try await locks.lock("job").acquire(timeout: waitTimeout).release()
            }
        }
        #expect(calls.withLock { $0 } > 0)
    }

    @Test(arguments: stores)
    func `A closure that fails is retried, and its error is not shown`(_ store: TestedStore) async throws {
        let isDown = Shared(true)
        try await withAccount(on: store) { account in
            let store = try account.store { if isDown.withLock({ $0 }) { throw TokenError() } else { "first" } }
            try await closing(LockService(store)) { locks in
                let text = await expectError("unreachable", saying: "the password closure has thrown TokenError") {
                    try await locks.lock("a").tryAcquire()
                }
                #expect(!text.contains("S3cr3t"))
                isDown.withLock { $0 = false }
                try await locks.withLock("a", timeout: waitTimeout) {}
            }
        }
    }

    @Test(arguments: stores)
    func `A closure that ignores its timeout holds up neither the next login nor closing`(_ store: TestedStore)
        async throws
    {
        let (isStuck, end) = (Shared(true), Latch<Void>())
        defer { end.open(()) }
        try await withAccount(on: store) { account in
            let store = try account.store(timeout: .milliseconds(300)) {
                if isStuck.withLock({ $0 }) { _ = await end.value(for: end.enter()) }
                return "first"
            }
            try await closing(LockService(store)) { locks in
                await expectError("unreachable", saying: "the password closure has not returned") {
                    try await locks.lock("a").acquire(timeout: .seconds(3))
                }
                isStuck.withLock { $0 = false }
                try await locks.withLock("a", timeout: waitTimeout) {}
            }
        }
    }

    @Test(arguments: stores)
    func `Closing cancels a closure that still runs`(_ store: TestedStore) async throws {
        let running = Shared(0)
        try await withAccount(on: store) { account in
            let store = try account.store(timeout: .seconds(3_600)) {
                running.withLock { $0 += 1 }
                defer { running.withLock { $0 -= 1 } }
                try await Task.sleep(for: .seconds(3_600))
                return "first"
            }
            let locks = LockService(store)
            let waiter = Task { try await locks.lock("a").acquire() }
            try await waitUntil("the call") { running.withLock { $0 > 0 } }
            await expectError("unreachable", saying: "the password closure has not returned in time") {
                try await locks.lock("b").acquire(timeout: .milliseconds(100))
            }
            await locks.close()
            await #expect(throws: LockError.closed(store: store.label)) { try await waiter.value }
            try await waitUntil("its cancellation") { running.withLock { $0 == 0 } }
        }
    }

    /// ZooKeeper accepts every password.
    @Test(arguments: [TestedStore.redis, .postgres], [1, 2])
    func `A waiter outlasts a closure that still returns its old token`(_ store: TestedStore, times: Int) async throws {
        try await withAccount(on: store) { account in
            let isRotated = Shared(false)
            func cachingStore() throws -> any LockStore {
                let lateCalls = Shared(0)
                return try account.store {
                    guard isRotated.withLock({ $0 }) else { return "first" }
                    return lateCalls.withLock { count in
                        count += 1
                        return count <= times ? "first" : "second"
                    }
                }
            }
            try await expectHandOver(of: cachingStore) {
                isRotated.withLock { $0 = true }
                try await account.rotate()
            }
        }
    }

    @Test(arguments: [TestedStore.redis, .postgres])
    func `A wait ends when the quick retries are rejected too`(_ store: TestedStore) async throws {
        try await withAccount(on: store) { account in
            try await closing(LockService(account.store { "first" })) { locks in
                let lease = try await locks.lock("a", options: LockOptions(ttl: .seconds(600))).acquire()
                let waiter = Task { try await locks.lock("a").acquire(timeout: waitTimeout) }
                try await waitUntil("the waiter") { try await locks.status(of: "a").waiters.count == 1 }
                try await account.rotate()
                await expectError("denied") { try await waiter.value }
                withExtendedLifetime(lease) {}
            }
        }
    }

    @Test func `A stale token at the first login to a node of a cluster is retried`() async throws {
        try await TestRedisCluster.withPrimaries(1) { cluster in
            try await cluster.servers[0].command(["ACL", "SETUSER", "alice", "on", ">valid", "~*", "&*", "+@all"])
            let calls = Shared(0)
            var configuration = try RedisConfiguration(url: cluster.url)
            configuration.credentials = ServerCredentials(user: "alice", timeout: waitTimeout) {
                calls.withLock { count in
                    count += 1
                    // The first login only reads the slots.
                    return count == 2 ? "stale" : "valid"
                }
            }
            try await closing(LockService(RedisStore(configuration))) { locks in
                try await locks.withLock("a", timeout: waitTimeout) {}
            }
        }
    }

    @Test func `Rejected tokens get the backoff of logins, although each one differs`() async throws {
        let calls = Shared(0)
        try await withPostgresAccount { account in
            let store = try account.store {
                calls.withLock { count in
                    count += 1
                    return "token-\(count)"
                }
            }
            try await closing(LockService(store)) { locks in
                for _ in 0..<12 { await expectError("denied") { try await locks.list() } }
                #expect(calls.withLock { $0 } <= 9)
            }
        }
    }

    @Test func `An empty token and a timeout of zero are refused`() async throws {
        try await withRedisAccount { account in
            #expect(throws: LockError.self) { try account.store(timeout: .zero) { "first" } }
            _ = try await closing(LockService(account.store { "\n" })) { locks in
                await expectError("unreachable", saying: "must return 1 to") { try await locks.lock("a").acquire() }
            }
        }
    }
}
