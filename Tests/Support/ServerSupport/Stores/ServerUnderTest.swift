import DistributedLocks
import Logging
import NetworkSupport
import TestSupport

/// A real server, with a place for the locks of one test. It is all that a shared scenario knows of a store.
protocol ServerUnderTest: Sendable {
    associatedtype Server: TestServer
    associatedtype Store: LockStore
    /// The protocol, for a ``FaultProxy``.
    associatedtype Wire: ProxiedProtocol

    /// Runs a server as long as the body runs. The place has no locks yet.
    static func with(_ needs: ServerNeeds, _ body: (Self) async throws -> Void) async throws

    var server: Server { get }

    // MARK: Clients

    /// The port for clients. It speaks TLS if ``ServerNeeds/tls`` says so.
    var port: Int { get }
    func url(for client: ClientOptions) throws -> String
    func open(_ url: String, resolver: any Resolver, random: RandomSource, logger: Logger) throws -> Store
    /// Does what the first client would do, so that a fault strikes the request that it is meant for.
    func prepare(for name: String) async throws
    /// Picks the requests of a kind, from now on.
    static func requests(_ kind: RequestKind) -> @Sendable (Wire.Request) -> Bool

    // MARK: Faults, for a server of the test's own

    func kill() async throws
    /// Freezes it: it keeps its connections, and takes new ones, but does nothing.
    func pause() async throws
    func resume()
    /// Kills it, if it runs, and starts it again on the same port. It reads its certificates again.
    func restart(keepingData: Bool) async throws

    // MARK: Logins, with ``ServerNeeds/hasLogin``

    /// The password that the server begins with.
    var password: String { get }
    /// Returns the new password, once the server refuses the former one for a new connection.
    func changePassword() async throws -> String

    // MARK: Other programs

    /// Deletes what the server has of a name, as an operator can.
    func delete(_ name: String) async throws

    // MARK: What is left

    /// What the server has of holders and waiters: one text for each key, field, node, row or entry.
    func remains() async throws -> [String]
    /// How many of these a holder has.
    var remainsPerHolder: Int { get }
    /// Whether a store has forgotten all its claims and watches.
    static func isIdle(_ store: Store) async throws -> Bool
    /// How long a client may take to remove its claims after a fault. No expiry may do that for it in this time.
    static var cleanupLimit: Duration { get }
}

extension ServerUnderTest {
    var remainsPerHolder: Int { 1 }

    static var cleanupLimit: Duration { waitTimeout }

    func kill() async throws { try await server.kill() }
    func pause() async throws { try await server.pause() }
    func resume() { server.resume() }

    /// The hosts in the URL of a client.
    func hosts(for client: ClientOptions) -> String { client.hosts ?? "127.0.0.1:\(port)" }

    func open(_ client: ClientOptions, resolver: any Resolver = SystemResolver(), logger: Logger = .quiet) throws
        -> Store
    {
        try open(url(for: client), resolver: resolver, random: client.random, logger: logger)
    }

    /// Runs the body with a new client, and closes that.
    func withService(
        _ client: ClientOptions = ClientOptions(),
        resolver: any Resolver = SystemResolver(),
        logger: Logger = .quiet,
        _ body: (LockService) async throws -> Void
    ) async throws {
        let store = try open(client, resolver: resolver, logger: logger)
        try await closing(LockService(store, configuration: client.configuration), body)
    }
}

/// What a test needs of its server.
struct ServerNeeds: Sendable {
    /// The test kills, pauses or restarts it. Other tests may share a server, which is quicker.
    var isOwn = false
    /// No proxy has to read the requests, so clients connect as in production.
    var isDirect = false
    /// Clients log in with a password file.
    var hasLogin = false
    /// Clients connect with TLS. Such a server is the test's own.
    var tls: TLSPort?

    static let own = ServerNeeds(isOwn: true)
    static let direct = ServerNeeds(isDirect: true)

    var mayBeShared: Bool { !isOwn && tls == nil }
}

/// What a request is for, in any protocol.
enum RequestKind: Sendable {
    /// The first request of a connection.
    case login
    case acquire
    /// A request for a busy lock that does not wait.
    case tryOfBusyLock
    /// Of a lock for which no claim waits.
    case release
    /// The release of a lock to a waiter.
    case handOver
    /// Of a waiter that has not queued yet.
    case withdrawal
    case renewal
    /// Of a waiter that has queued.
    case heartbeat
    case status
    case forcedRelease
}
