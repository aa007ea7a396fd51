public import DistributedLocks
public import Logging
public import NIOCore
import NetworkSupport
import Synchronization

/// Locks in a ZooKeeper ensemble.
///
/// A lock is a node whose children are its contenders: ephemeral sequential nodes as Apache Curator (or kazoo) makes
/// them, so that clients of other languages and this store exclude each other. The contender with the smallest number
/// holds the lock; the others mostly watch the two nodes before their own, so that a release wakes two waiters: the
/// next holder, and the one behind it. The fencing token is the transaction that created the node (its czxid).
///
/// All locks share one session. It is opened when it is first needed, and its end is the end of all its locks: holders
/// learn it in time, before the ensemble can hand a lock to another client. ``ZooKeeperLimits/sessionBytes`` limits how
/// many locks it can hold and await.
public final class ZooKeeperStore: LockStore {
    /// Where the servers are, without user or password.
    public let label: String
    /// The clock of deadlines.
    public let clock: LeaseClock
    /// The event loop of the connection. Tasks that run there (`withTaskExecutorPreference(store.executor) { … }`)
    /// reach the server without switching threads; they must not block.
    public var executor: (any TaskExecutor)? { loop }
    private let loop: EventLoopExecutor
    private let shutdown: StoreShutdown

    let configuration: ZooKeeperConfiguration
    let client: ZooKeeperClient
    let paths: LockPaths
    let claims: ZooKeeperClaims
    let keeper: SessionKeeper
    let tasks: BackgroundTasks
    let timers: Timers
    let lookups: NameLookups
    let logger: Logger
    /// Whether the servers can only be asked about one node at a time, as those before 3.6.
    let asksSingly = Atomic<Bool>(false)
    let inheritedAccess = Mutex<SessionAccess?>(nil)

    /// Makes a store; connects when it is first used.
    ///
    /// - Parameters:
    ///   - configuration: Where the servers are, and how to talk to them.
    ///   - eventLoopGroup: The application's `MultiThreadedEventLoopGroup`, or one of its loops; SwiftNIO's shared
    ///     group by default. Close the store before the group shuts down.
    ///   - clock: The clock of deadlines. It must follow real time: the servers expire sessions by their own clocks.
    ///   - random: The source of jitter, and of the order of the servers.
    ///   - logger: Gets warnings for operators, and details at the debug level.
    /// - Throws: `LockError.invalid` for a configuration or a group that cannot work.
    public convenience init(
        _ configuration: ZooKeeperConfiguration,
        eventLoopGroup: (any EventLoopGroup)? = nil,
        clock: LeaseClock = .continuous,
        random: RandomSource = .system,
        logger: Logger = .current
    ) throws(LockError) {
        self.init(
            configuration,
            on: try ClientPlatform(for: configuration, clock, random, logger, group: eventLoopGroup)
        )
    }

    /// Makes a store on a platform.
    init(_ configuration: ZooKeeperConfiguration, on platform: ClientPlatform) {
        self.configuration = configuration
        (label, clock, logger, loop) = (configuration.label, platform.clock, platform.logger, platform.executor)
        paths = LockPaths(mapping: configuration.pathMapping, chroot: configuration.chroot)
        (tasks, shutdown) = (platform.tasks, StoreShutdown(on: platform))
        timers = Timers(clock: clock, executor: loop)
        lookups = platform.lookups
        claims = ZooKeeperClaims(label: label, limits: configuration.limits)
        let handlers = ZooKeeperClient.Handlers(onExpired: claims.sessionEnded, onDenied: claims.failWaiters)
        client = ZooKeeperClient(configuration, on: platform, handlers: handlers)
        keeper = SessionKeeper(client: client, claims: claims, timers: timers, tasks: tasks)
        // With another password or certificate a client may read other nodes.
        let isKnown = configuration.credentials != nil || configuration.tls?.certificateChain != nil
        client.whenAttached { [weak keeper, claims] in
            claims.countAttachment()
            claims.attached()
            keeper?.attached()
            if isKnown { claims.connected() }
        }
    }

    /// Makes a store for the ensemble at a URL, for example `zookeeper://zk1,zk2,zk3/app/locks`.
    ///
    /// - Parameter url: See ``ZooKeeperConfiguration/init(url:)``.
    /// - Throws: `LockError.invalid` for an invalid URL.
    public convenience init(_ url: String) throws(LockError) {
        try self.init(ZooKeeperConfiguration(url: url))
    }

    /// Makes a store for a URL, with the application's event loops and logger.
    ///
    /// - Parameters:
    ///   - url: See ``ZooKeeperConfiguration/init(url:)``.
    ///   - eventLoopGroup: SwiftNIO's shared group by default. Close the store before the group shuts down.
    ///   - logger: Gets warnings for operators, and details at the debug level.
    /// - Throws: `LockError.invalid` for a URL or a group that cannot work.
    public convenience init(_ url: String, eventLoopGroup: (any EventLoopGroup)? = nil, logger: Logger = .current)
        throws(LockError)
    {
        try self.init(ZooKeeperConfiguration(url: url), eventLoopGroup: eventLoopGroup, logger: logger)
    }

    /// Locks and permits, in order, for as long as the session lives. Not all recipes have all of them; see
    /// ``ZooKeeperRecipe``.
    public var capabilities: StoreCapabilities {
        StoreCapabilities(
            modes: configuration.recipe.modes,
            ordering: .fifo,
            lifetime: .session(timeout: client.view.times.timeout),
            listsNames: true,
            forcesRelease: true,
            signalsLoss: true,
            signalsContention: true,
            keepsNotes: true,
            changesModes: configuration.recipe.modes.isSuperset(of: [.exclusive, .shared]),
            signalsChanges: true,
            maximumLabelLength: Holder.maximumLabelLength
        )
    }

    /// Ends all waits, releases all claims, and ends the session, which deletes all its nodes; see `LockStore.close`.
    public func close() async {
        await shutdown.run { [self] in
            claims.close()
            await client.close()
        } disconnect: { [timers] in
            timers.close()
        }
    }

    deinit {
        timers.close()
    }
}
