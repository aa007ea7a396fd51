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
/// All locks share one connection to each server. It is opened when it is first needed.
public final class RedisStore: LockStore {
    /// The address of the server, without user or password.
    public let label: String
    /// The clock of deadlines.
    public let clock: LeaseClock
    /// All modes, in order, with leases from 100 ms to 30 days.
    public let capabilities = StoreCapabilities.leasedQueue

    /// The event loop of the connection. Tasks that run there (`withTaskExecutorPreference(store.executor) { … }`)
    /// reach the server without switching threads; they must not block.
    public var executor: (any TaskExecutor)? { loop }
    private let loop: EventLoopExecutor

    let configuration: RedisConfiguration
    private let routers: RouterFactory
    let calls: ScriptCalls
    let replication: Replication?
    let waiters: QueueClient
    let claims: RedisClaims
    let repeater: ReleaseRepeater?
    let observers: ChangeObservers<KeyBytes>
    let tasks: BackgroundTasks
    let timers: Timers
    let logger: Logger
    let random: RandomSource
    let texts: ClientTextWriter
    let thoroughScan = ThoroughScan()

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

    /// Makes a store on a platform, which several stores can share. Sentinels have a dialer of their own, for their
    /// TLS.
    init(_ configuration: RedisConfiguration, on platform: ClientPlatform, sentinelDialer: (any Dialer)? = nil) {
        self.configuration = configuration
        label = configuration.label
        clock = platform.clock
        logger = platform.logger
        random = platform.random
        loop = platform.executor
        texts = ClientTextWriter(client: OwnerID(from: random), prefix: configuration.keyPrefix)
        tasks = BackgroundTasks(executor: platform.executor)
        timers = Timers(clock: clock, executor: platform.executor)
        let router = PushRouter()
        routers = RouterFactory(configuration, platform, sentinelDialer: sentinelDialer)
        calls = routers.calls(for: .scripts(channel: texts.channel), events: router.events)
        replication = Replication(configuration, routers)
        let heartbeats = RedisHeartbeats(calls: calls, texts: texts)
        waiters = QueueClient(configuration, server: heartbeats, on: platform, timers: timers, tasks: tasks)
        claims = RedisClaims(calls: calls, waiters: waiters, timers: timers, tasks: tasks)
        let mayFailOver = configuration.topology != .server || configuration.namesGroup
        repeater =
            mayFailOver ? ReleaseRepeater(on: platform, timers: timers, tasks: tasks, send: calls.repeatRelease) : nil
        observers = router.observers
        router.claims = claims
        router.repeater = repeater
    }

    deinit {
        disconnect()
    }

    /// Ends all waits, releases all claims, and closes the connection; see `LockStore.close`.
    public func close() async {
        guard let ended = claims.close() else { return }
        let deadline = clock.now.advanced(by: Self.closingTime)
        await withTaskGroup(of: Void.self) { group in
            for claim in ended {
                guard let keys = try? keys(of: claim.name), isConnected(for: keys) else { continue }
                group.addTask {
                    _ = try? await self.calls.run(ReleaseRequest(owner: claim.owner, keys: keys), until: deadline)
                    self.repeater?.released(claim)
                }
            }
        }
        let extended = await awaitFailover { routers.sentinelConnections }
        await repeater?.finish(until: extended ?? deadline)
        loop.storeClosed()
        disconnect()
    }

    private func disconnect() {
        timers.close()
        calls.router.close()
        replication?.calls.router.close()
        routers.close()
    }

    /// How long closing waits for the server at the most.
    private static let closingTime = Duration.seconds(1)
}

extension RedisStore: ServerNaming {
    package func server(of name: LockName) -> String? {
        calls.router.target(for: slot(of: name))?.node?.description
    }
}

extension RedisStore {
    func keys(of name: LockName) throws(LockError) -> LockKeys { try calls.keys(of: name) }

    func slot(of name: LockName) -> Int { calls.slot(of: name) }

    /// Whether there is a connection to the server of a lock at this moment.
    func isConnected(for keys: LockKeys) -> Bool { calls.router.target(for: keys.slot)?.client.isConnected == true }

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
