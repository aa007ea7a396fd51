public import Logging
public import Metrics
public import Tracing

/// The settings of a ``LockService``.
public struct LockConfiguration: Sendable {
    /// The time to live (TTL): a lease that is not renewed expires after this time; 30 s by default. After a crash of
    /// the holder, others wait this long. A lease is renewed each time a third of it has passed. Stores whose leases do
    /// not expire ignore it.
    public var ttl: Duration = .seconds(30)

    /// The timeout of ``Lease/release()``; the release then continues in the background. 5 s by default.
    public var releaseTimeout: Duration = .seconds(5)

    /// The timeout for removing claims after a failed or cancelled acquire, and when the service closes. After a failed
    /// acquire the removal continues in the background. Closing also waits for running bodies within this time. 1 s by
    /// default.
    public var cleanupTimeout: Duration = .seconds(1)

    /// This process, as other clients see it in a status or while they wait. The host name and process id by default.
    public var holder: Holder = .currentProcess

    /// Where to log: warnings for leases that are lost, leaked or cannot be renewed, information when renewal works
    /// again, and details at debug level. The handler is called on a thread of the library, shortly after the event.
    public var logger: Logger = .current

    /// Where to record metrics.
    public var metricsFactory: any MetricsFactory = MetricsSystem.factory

    /// Where to record spans.
    public var tracer: any Tracer = InstrumentationSystem.tracer

    /// The source of owner ids and jitter. Services that share a store must not draw the same numbers: owner ids must
    /// be unique.
    public var random: RandomSource = .system

    /// The clock that "held since" is read from. By default it is the system's, or the date of the store's
    /// `ManualClock`.
    public var wallClock: WallClock {
        get { chosenWallClock ?? .system }
        set { chosenWallClock = newValue }
    }

    /// `nil` until ``wallClock`` is set.
    var chosenWallClock: WallClock?

    /// Added to each fencing token of the store; 0 by default. After a move from another store, set it to the highest
    /// token of that store, so that new tokens are higher. All programs that lock the same names need the same offset.
    public var tokenOffset: UInt64 = 0

    /// Whether a body runs on the store's event loop when its caller does; off by default. That saves thread switches
    /// under `withTaskExecutorPreference(store.executor)`.
    ///
    /// - Warning: A body that blocks there, or computes for long, stops all renewals of the store. Its leases then
    ///   expire, and their bodies are cancelled.
    public var allowsBodiesOnEventLoop = false

    /// The locks that are held around this process, the innermost last.
    package var outerHolds: [OuterHold] = []

    /// The locks of the enclosing `dlock` processes, in all stores. They only cause warnings.
    package var enclosingHolds = OuterHold.inherited

    package var givenWarnings = GivenWarnings.ofProcess
    /// Called with each warning that is logged, at once and on any thread.
    package var onWarning: (@Sendable (UsageWarning) -> Void)?

    /// Called with a message when renewals begin to fail: once for each cause in an outage, and on any thread.
    package var onFailingRenewal: (@Sendable (String) -> Void)?

    /// Called when a task waits for a lock whose holder waits for it.
    package var onDeadlock: (@Sendable (LockName, Contention.Deadlock) -> Void)?
    /// Runs the tasks of bodies and requests; the default executor if `nil`. A simulation decides here when they go on.
    package var taskExecutor: (any TaskExecutor)?

    /// The defaults.
    public init() {}
}
