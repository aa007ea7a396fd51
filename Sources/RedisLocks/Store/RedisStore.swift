public import DistributedLocks
public import Logging
public import NIOCore
import NetworkSupport

/// Locks on Redis or Valkey: on one server, on the primary that sentinels name, or on a cluster (``RedisTopology``).
///
/// A lock is the plain key that clients of other languages use as well (`SET name owner NX PX ttl`): they and this
/// store exclude each other. Waiters form a queue in the server, first come first served; a release hands the lock to
/// the first of them in the same step and sends its client a message, so that no client polls. Every grant has a
/// fencing token that is larger than all before it.
///
/// A server that may have lost locks grants none for ``RedisConfiguration/restartGrace``.
///
/// All locks share one connection to each server. It is opened when it is first needed.
public final class RedisStore: LockStore {
    /// The address of the server, without user or password.
    public let label: String
    /// The clock of deadlines.
    public let clock: LeaseClock
    /// All modes, in order, with leases from 100 ms to 30 days.
    public let capabilities: StoreCapabilities

    /// The event loop of the connection. Tasks that run there (`withTaskExecutorPreference(store.executor) { … }`)
    /// reach the server without switching threads; they must not block.
    public var executor: (any TaskExecutor)? { loop }
    private let loop: EventLoopExecutor
    private let shutdown: StoreShutdown

    let configuration: RedisConfiguration
    private let routers: RouterFactory
    let calls: ScriptCalls
    let replication: Replication?
    let majority: MajorityWatch?
    let durability: WriteKeeper
    let queue: QueueClient
    let watch: HolderWatch
    let repeater: ReleaseRepeater?
    let observers: ChangeObservers<KeyBytes>
    let tasks: BackgroundTasks
    let timers: Timers
    let logger: Logger
    let texts: ClientTextWriter

    /// Makes a store; connects when it is first used.
    ///
    /// - Parameters:
    ///   - configuration: The address of the server, and how to talk to it.
    ///   - eventLoopGroup: The application's `MultiThreadedEventLoopGroup`, or one of its loops; SwiftNIO's shared
    ///     group by default. Close the store before the group shuts down.
    ///   - clock: The clock of deadlines. It must follow real time: the server expires leases by its own clock.
    ///   - random: The source of identifiers and jitter.
    ///   - logger: Gets warnings for operators, and details at the debug level.
    /// - Throws: `LockError.invalid` for a configuration or a group that cannot work.
    public convenience init(
        _ configuration: RedisConfiguration,
        eventLoopGroup: (any EventLoopGroup)? = nil,
        clock: LeaseClock = .continuous,
        random: RandomSource = .system,
        logger: Logger = .current
    ) throws(LockError) {
        let platform = try ClientPlatform(for: configuration, clock, random, logger, group: eventLoopGroup)
        self.init(configuration, on: platform, sentinelDialer: try configuration.sentinelDialer(on: platform))
    }

    /// Makes a store for the server at a URL, for example `redis://user:password@db1:6379/0`.
    ///
    /// - Parameter url: See ``RedisConfiguration/init(url:)``.
    /// - Throws: `LockError.invalid` for an invalid URL.
    public convenience init(_ url: String) throws(LockError) {
        try self.init(RedisConfiguration(url: url))
    }

    /// Makes a store for a URL, with the application's event loops and logger.
    ///
    /// - Parameters:
    ///   - url: See ``RedisConfiguration/init(url:)``.
    ///   - eventLoopGroup: SwiftNIO's shared group by default. Close the store before the group shuts down.
    ///   - logger: Gets warnings for operators, and details at the debug level.
    /// - Throws: `LockError.invalid` for a URL or a group that cannot work.
    public convenience init(_ url: String, eventLoopGroup: (any EventLoopGroup)? = nil, logger: Logger = .current)
        throws(LockError)
    {
        try self.init(RedisConfiguration(url: url), eventLoopGroup: eventLoopGroup, logger: logger)
    }

    /// Makes a store on a platform. Sentinels have a dialer of their own, for their TLS.
    init(
        _ configuration: RedisConfiguration,
        on platform: ClientPlatform,
        sentinelDialer: (any Dialer)? = nil
    ) {
        self.configuration = configuration
        label = configuration.label
        capabilities = configuration.capabilities
        clock = platform.clock
        logger = platform.logger
        (loop, shutdown) = (platform.executor, StoreShutdown(on: platform))
        texts = ClientTextWriter(client: OwnerID(from: platform.random), prefix: configuration.keyPrefix)
        tasks = platform.tasks
        timers = Timers(clock: clock, executor: platform.executor)
        let router = PushRouter()
        routers = RouterFactory(configuration, platform, sentinelDialer: sentinelDialer)
        calls = routers.calls(listeningTo: texts.channel, events: router.events)
        replication = Replication(configuration, routers, assisting: calls)
        majority = routers.majorityWatch(for: calls)
        queue = QueueClient(configuration, on: platform, timers: timers, capabilities: capabilities)
        durability = WriteKeeper(calls, queue, sentinels: routers.sentinels, tasks: tasks) { [routers, calls] in
            routers.calls(assisting: calls)
        }
        watch = HolderWatch(calls: calls, queue: queue, timers: timers, tasks: tasks)
        let mayFailOver = configuration.topology != .server || configuration.namesGroup
        repeater =
            mayFailOver ? ReleaseRepeater(on: platform, send: calls.repeatRelease) : nil
        observers = router.observers
        router.watch = watch
        router.repeater = repeater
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
        let extended = await awaitFailover { routers.sentinelConnections }
        await repeater?.finish(until: extended ?? deadline)
    }

    private func disconnect() {
        timers.close()
        calls.router.close()
        replication?.calls.router.close()
        durability.close()
        routers.close()
        observers.raiseAll()
    }
}

extension RedisStore {
    package func server(of name: LockName) -> String? {
        calls.router.target(for: slot(of: name))?.node?.description
    }
}

extension RedisStore {
    func keys(of name: LockName) throws(LockError) -> LockKeys { try calls.keys(of: name) }

    func slot(of name: LockName) -> Int { calls.slot(of: name) }

    /// Whether there is a connection to the server of a slot at this moment.
    func isConnected(to slot: Int) -> Bool { calls.router.target(for: slot)?.client.isConnected == true }

    /// Sends a request that changes a claim. Where replicas have to know of the change, it goes out on the connection
    /// that can wait for them, and `isChange` says whether an answer stands for a change.
    func confirmed<Answer: Sendable>(
        _ isChange: (Answer) -> Bool,
        _ request: (ScriptCalls) async throws -> ScriptCalls.Reply<Answer>
    ) async throws -> ScriptCalls.Reply<Answer> {
        guard let replication else { return try await request(calls) }
        let reply = try await request(replication.calls)
        if isChange(reply.value) { try await replication.confirm(on: reply.connection) }
        return reply
    }
}
