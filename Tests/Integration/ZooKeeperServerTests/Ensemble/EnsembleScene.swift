import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// Three servers, a lock, and what has happened to it.
struct EnsembleScene: Sendable {
    /// The lock of all tests.
    static let name = "x"

    let ensemble: TestEnsemble
    /// The node that the lock is below.
    let folder = SharedZooKeeper.freshPath()
    /// The recipe of the clients.
    let recipe: ZooKeeperRecipe
    let log: ContestLog

    /// How the clients and proxies of the scene are ended, in the order in which they were made.
    private let cleanups = Shared<[@Sendable () async -> Void]>([])

    init(_ ensemble: TestEnsemble, recipe: ZooKeeperRecipe = .curator) throws {
        self.ensemble = ensemble
        self.recipe = recipe
        log = try ContestLog()
    }

    /// Runs an ensemble of its own.
    ///
    /// - Parameters:
    ///   - options: How to start the servers.
    ///   - isPartitionable: Whether they can be cut off from each other.
    ///   - body: Gets the scene.
    /// - Throws: What the body throws.
    static func with(
        _ options: TestZooKeeperServer.Options = .init(),
        isPartitionable: Bool = false,
        _ body: (EnsembleScene) async throws -> Void
    ) async throws {
        try await TestEnsemble.with(options, isPartitionable: isPartitionable) { ensemble in
            try await EnsembleScene(ensemble).run(body)
        }
    }

    /// Runs a body, and ends the clients and proxies that it has made.
    func run(_ body: (EnsembleScene) async throws -> Void) async throws {
        try await withCleanup({ for end in cleanups.withLock({ $0 }).reversed() { await end() } }) {
            try await body(self)
        }
    }

    /// The node that the claims are below.
    var path: String { LockNodes("\(folder)/\(Self.name)", recipe: recipe).queue }

    /// Connects clients of this library, each with a session of its own; to all servers if there are no addresses.
    func clients(_ count: Int, at addresses: String? = nil, session: Duration) async throws -> [LockService] {
        let addresses = addresses ?? ensemble.addresses
        let services = try await OwnClients.connect(
            count,
            at: addresses,
            path: folder,
            recipe: recipe,
            session: session
        )
        cleanups.withLock { $0.append { try? await closing(all: services) { _ in } } }
        return services
    }

    func client(at address: String, session: Duration) async throws -> LockService {
        try await clients(1, at: address, session: session)[0]
    }

    /// Starts a proxy before servers, and connects a client through it.
    func client(behindProxyTo servers: TestZooKeeperServer..., session: Duration) async throws -> (
        LockService, ZooKeeperProxy
    ) {
        let proxy = try ZooKeeperProxy(servers.map(\.port))
        cleanups.withLock { $0.append { proxy.end() } }
        return (try await client(at: proxy.address, session: session), proxy)
    }

    /// One client takes the lock, and another one waits behind it.
    func holdAndWait(_ holder: LockService, _ waiter: LockService) async throws -> (Stay, Task<Stay, any Error>) {
        let stay = try await Stay.begin(holder, self, as: "holder")
        let next = Task { try await Stay.begin(waiter, self, as: "next") }
        try await waitFor(claims: 2)
        return (stay, next)
    }

    /// Takes the lock once and gives it back, and does it again if that fails.
    ///
    /// - Returns: The token.
    @discardableResult
    func warmUp(_ service: LockService) async throws -> Int {
        Int(try await service.lock(Self.name).waitForTurn().rawValue)
    }

    // MARK: Looking

    /// The nodes of the lock, as a server knows them that knows everything.
    func nodes() async throws -> [ZooKeeperNode] {
        let inspector = try await ensemble.leader(among: ensemble.servers.filter { $0.pid != nil }).inspector()
        try await inspector.sync()
        return try await inspector.children(path)
    }

    /// Waits until so many claims hold the lock, or wait for it.
    func waitFor(claims: Int) async throws {
        var found: [Int64] = []
        try await waitUntil("\(claims) claims", details: { "\(found)" }) {
            found = try await nodes().map(\.czxid)
            return Set(found).count == claims
        }
    }

    /// What must hold after every fault: all clients get the lock without having been started anew, with tokens that
    /// grow, and no node remains.
    ///
    /// - Parameters:
    ///   - services: The clients.
    ///   - last: The largest token so far.
    ///   - sourceLocation: Where to report.
    /// - Throws: ``TimedOut``
    func expectHealthy(
        _ services: [LockService],
        after last: Int = 0,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        var tokens = [last]
        for service in services { tokens.append(try await warmUp(service)) }
        #expect(tokens == Set(tokens).sorted(), "tokens that grow", sourceLocation: sourceLocation)
        try await waitFor(claims: 0)
        #expect(log.overlaps == [], sourceLocation: sourceLocation)
        #expect(log.disorder == [], sourceLocation: sourceLocation)
    }
}
