public import DistributedLocks
public import Logging
public import NIOCore
import NetworkSupport
import Synchronization

/// Locks in a PostgreSQL database.
///
/// Waiters form a queue in a table, and a release hands the lock to the first of them. `dlock.guard` checks a lease
/// inside your own transaction; see ``PostgresGuard``.
///
/// All locks share one connection, which is opened on first use. A lease outlives that connection, so a reconnect
/// within its time to live, and within the restart grace, loses no lock.
///
/// The first acquire installs a missing schema.
public final class PostgresStore: LockStore {
    /// The servers and the database, without user or password.
    public let label: String
    /// The clock of deadlines.
    public let clock: LeaseClock
    /// All modes, in order, with leases from 100 ms to 30 days.
    public let capabilities: StoreCapabilities
    /// The event loop of the connection. Tasks that run there must not block.
    public var executor: (any TaskExecutor)? { loop }
    private let loop: EventLoopExecutor
    private let shutdown: StoreShutdown

    /// Owns the connection, and sends the requests.
    let client: PostgresClient
    /// Tracks this store's holders and waiters, and sends the heartbeats of the waiters.
    let queue: QueueClient
    /// Renews leases, and confirms their losses.
    let checks: LossChecks
    /// Repeats recent releases after a reconnect.
    let repeater: ReleaseRepeater
    /// Fetches messages behind a pooler, where notifications do not arrive.
    let poller: MailPoller
    /// Closes the connection of a store that only waits, while the server is short of connections.
    private let parking: Parking
    /// The readers that wait for a change of a lock.
    let observers = ChangeObservers<LockName>()

    /// Makes a store; connects when it is first used.
    ///
    /// - Parameters:
    ///   - configuration: The servers, and how to talk to them.
    ///   - eventLoopGroup: The application's `MultiThreadedEventLoopGroup`, or one of its loops; SwiftNIO's shared
    ///     group by default. Close the store before the group shuts down.
    ///   - clock: The clock of deadlines. It must follow real time: the server expires leases by its own clock.
    ///   - random: The source of identifiers, nonces and jitter.
    ///   - logger: Gets warnings for operators, and details at the debug level.
    /// - Throws: `LockError.invalid` for a configuration or a group that cannot work.
    public convenience init(
        _ configuration: PostgresConfiguration,
        eventLoopGroup: (any EventLoopGroup)? = nil,
        clock: LeaseClock = .continuous,
        random: RandomSource = .system,
        logger: Logger = .current
    ) throws(LockError) {
        let platform = try ClientPlatform(for: configuration, clock, random, logger, group: eventLoopGroup)
        try self.init(configuration, on: platform)
    }

    init(_ configuration: PostgresConfiguration, on platform: ClientPlatform) throws(LockError) {
        let (tasks, receiver) = (platform.tasks, Receiver())
        let client = try PostgresClient(configuration, on: platform) {
            receiver.reference.withLock { $0.store }?.queue.hasHolders == true
        } onEvent: { event in
            receiver.reference.withLock { $0.store }?.handle(event)
        }
        label = configuration.label
        clock = platform.clock
        self.client = client
        (loop, shutdown) = (platform.executor, StoreShutdown(on: platform))
        capabilities = configuration.capabilities
        queue = QueueClient(configuration, on: platform, timers: client.timers, capabilities: capabilities)
        checks = LossChecks(client, queue: queue, on: platform)
        poller = MailPoller(client, queue: queue, tasks: tasks)
        parking = Parking(client, queue: queue, on: platform)
        repeater = ReleaseRepeater(on: platform, send: client.repeatRelease)
        receiver.reference.withLock { $0.store = self }
    }

    /// Makes a store for the database at a URL, for example `postgres://app@db1:5432/shop`.
    ///
    /// - Parameter url: See ``PostgresConfiguration/init(url:)``.
    /// - Throws: `LockError.invalid` for a malformed URL.
    public convenience init(_ url: String) throws(LockError) {
        try self.init(PostgresConfiguration(url: url))
    }

    /// Makes a store for a URL, with the application's event loops and logger.
    ///
    /// - Parameters:
    ///   - url: See ``PostgresConfiguration/init(url:)``.
    ///   - eventLoopGroup: SwiftNIO's shared group by default. Close the store before the group shuts down.
    ///   - logger: Gets warnings for operators, and details at the debug level.
    /// - Throws: `LockError.invalid` for a URL or a group that cannot work.
    public convenience init(_ url: String, eventLoopGroup: (any EventLoopGroup)? = nil, logger: Logger = .current)
        throws(LockError)
    {
        try self.init(PostgresConfiguration(url: url), eventLoopGroup: eventLoopGroup, logger: logger)
    }

    deinit {
        disconnect()
    }

    /// Ends all waits, releases all claims, and closes the connection; see `LockStore.close`.
    public func close() async {
        await shutdown.run(release: releaseAll, disconnect: disconnect)
    }

    private func releaseAll() async {
        let deadline = await queue.close(on: self)
        if client.session != nil { await repeater.finish(until: deadline) }
    }

    private func disconnect() {
        client.session?.close()
        client.connector.close()
        client.timers.close()
        observers.raiseAll()
    }

    /// Called when the server has queued or confirmed a waiter, which may then have to poll, or may park.
    func waits(at position: QueuePosition) {
        poller.schedule(for: position)
        parking.consider()
    }

    private func handle(_ event: PostgresClient.Event) {
        switch event {
        case .message(.granted(let owner, let token, let nonce)):
            // Any role can send a notification. Without the nonce of its last confirmed request, the waiter asks the
            // server.
            queue.granted(owner, token) { $0.claimant.nonce(sent: $0.confirmed) == nonce ? .believed : .doubted }
        case .message(.first(let owner)): queue.becameFirst(owner)
        case .message(.revoked(let owner)): checks.wasRevoked(owner)
        case .message(.ended(let owner)): checks.hasEnded(owner)
        case .message(.changed(let name)): observers.raise(name)
        case .denied(let error): queue.failWaiters(error) { _ in true }
        case .confirmed(let position):
            if let pause = client.restarts.pause { client.restarts.announce(pause) }
            waits(at: position)
        case .reconnected:
            client.restarts.reconnected()
            // Messages may have been lost, so every waiter, holder and reader checks again.
            queue.confirmWaiters { _ in true }
            checks.checkAll()
            // Most releases do not wait for the disk, so a crash can undo them.
            repeater.serverChanged { _ in true }
            observers.raiseAll()
            poller.schedule()
        }
    }
}

/// A weak reference by which the client, which is made first, reaches its store.
private final class Receiver: Sendable {
    struct Reference {
        weak var store: PostgresStore?
    }

    let reference = Mutex(Reference())
}

extension PostgresStore {
    package var connectWait: Duration { client.configuration.connectWait }
    package var requestTimeout: Duration { client.configuration.requestTimeout }

    package func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws {
        let effort = AcquireEffort(waitLimit, now: clock.now, requestTimeout: client.configuration.requestTimeout)
        do {
            _ = try await client.connector.connection(effort.connectionWait(at: clock.now))
        } catch {
            throw client.translate(error)
        }
    }

    package func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? {
        queue.lookups.limit(ofRequestAt: start)
    }

    /// A standby may catch up. The other errors of a failover are all `unreachable` already.
    package func isPartOfFailover(_ failure: LockError) -> Bool { failure.cause == .unconfirmed }
}
