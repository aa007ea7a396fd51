/// The options of one lock.
public struct LockOptions: Hashable, Sendable {
    /// The time to live of the lease; ``LockConfiguration/ttl`` by default.
    public var ttl: Duration?

    /// The minimum time for which the name stays locked, even if the work is done sooner; zero by default.
    ///
    /// For jobs that are scheduled on several machines: a machine whose clock is late still finds the job taken.
    ///
    /// If the store supports deferred release (``StoreCapabilities/releasesLater``), the process may end as soon as
    /// ``Lease/release()`` has returned ``Lease/ReleaseResult/deferred``, or ``LockService/close()`` has returned. With
    /// any other store, such as ZooKeeper, this process keeps the name, and must run until ``LockService/drain()`` has
    /// returned. `close()` and the end of the process free the name early there.
    /// A ``MemoryStore`` keeps the name until the time has passed or the store is closed.
    ///
    /// It does not apply to a lost lease, nor to an acquire that failed or was cancelled.
    public var holdAtLeast: Duration?

    /// The maximum time for which the name is held; no limit by default. After it the lease is lost
    /// (``LossReason/heldTooLong``), the body is cancelled, and the lock goes to the next waiter.
    public var holdAtMost: Duration?

    /// Whether `withLock` and the other scoped forms may be nested for the same name in one task; off by default. The
    /// inner call then runs under the lease of the outer one, if that has the same mode or is exclusive. Without this
    /// option a nested acquire waits for itself until its timeout. Without a timeout it throws
    /// ``LockError/invalid(_:)``, but a task that the body has started waits until the body returns.
    ///
    /// A read lock does not cover a write lock; see ``Lease/tryUpgrade()``.
    /// ``DistributedLock/acquire(timeout:onQueued:)`` always acquires a new lease.
    ///
    /// Tasks that the body starts run under its lease too, and re-entrancy does not exclude them from each other: two
    /// child tasks that both nest the lock *overlap*. Protect the state that they share with a `Mutex` or an actor. The
    /// lock is released when the last body under it has returned, which may be that of a task that outlives the outer
    /// call. While a nested body runs, the lease cannot be released, downgraded or detached.
    public var reentrant: Bool

    /// The label that others see beside the host name and process id, up to ``StoreCapabilities/maximumLabelLength``
    /// bytes; the label of ``LockConfiguration/holder`` by default.
    public var label: String?

    /// Whether graceful shutdown ends a wait for the lock; off by default. The call then throws `CancellationError`,
    /// and so do later ones. A body that has started is not cancelled.
    ///
    /// Set it for the jobs of a `Service`. Without it a waiting call delays the shutdown and still runs its body, as a
    /// request in progress should.
    ///
    /// Catch that error in the service's `run()`. Set the option only on a job's outermost lock: once the shutdown has
    /// begun, a call throws even if its lock is free. On an inner lock, that would end a job halfway.
    public var cancelsWaitOnShutdown: Bool

    /// Whether the request waits ahead of all ordinary waiters; off by default. Several such requests are served in
    /// order. It never interrupts a holder. A steady stream of them starves the other waiters.
    ///
    /// In a pool it works on every store, for a list of exactly one resource. Other locks need memory, Redis,
    /// PostgreSQL or Kubernetes; elsewhere they throw ``LockError/unsupported(store:feature:)``.
    ///
    /// In a pool it waits for a drain, an exclusive lock on the pool's name, and is the first after it. Outside a pool,
    /// a request that does not wait passes no waiter, since it does not queue.
    public var goesNext: Bool

    /// Describes how to hold a lock.
    public init(
        ttl: Duration? = nil,
        holdAtLeast: Duration? = nil,
        holdAtMost: Duration? = nil,
        reentrant: Bool = false,
        label: String? = nil,
        cancelsWaitOnShutdown: Bool = false,
        goesNext: Bool = false
    ) {
        self.ttl = ttl
        self.holdAtLeast = holdAtLeast
        self.holdAtMost = holdAtMost
        self.reentrant = reentrant
        self.label = label
        self.cancelsWaitOnShutdown = cancelsWaitOnShutdown
        self.goesNext = goesNext
    }
}
