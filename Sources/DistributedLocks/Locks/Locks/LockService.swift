import Synchronization

/// Makes the locks of one store, and keeps their leases alive.
///
/// Make one for each store and keep it for the life of the program; it needs no setup and no background task of yours.
///
/// ```swift
/// let locks = LockService(MemoryStore())
/// try await locks.lock("orders/42").withLock { lease in
///     print(lease.fencingToken)
/// }
/// ```
///
/// It is also a `Service` of swift-service-lifecycle: run it in a service group, and graceful shutdown closes it.
public final class LockService: Sendable {
    let store: any LockStore
    let configuration: LockConfiguration
    let keeper: LeaseKeeper
    let spans: LockSpans?
    let hasAllModes: Bool
    let isStoreInterruptible: Bool
    let turns = TaskTurns()
    let historyWrites = WriteBatcher<HistoryChange>()
    /// When a writer of this service has last made progress, or seen the queue for a note move.
    let lastNoteQueueMove = Mutex<LeaseClock.Instant?>(nil)
    let poolReads = PoolReads()

    /// Makes a service on `store`.
    public init(_ store: any LockStore, configuration: LockConfiguration = LockConfiguration()) {
        var configuration = configuration
        configuration.logger = configuration.logger.forLibrary(clock: store.clock)
        configuration.wallClock = configuration.chosenWallClock ?? store.clock.wallClock
        self.store = store
        self.configuration = configuration
        spans = LockSpans(store: store.label, tracer: configuration.tracer)
        hasAllModes = store.capabilities.modes.isSuperset(of: LockMode.Kind.allCases)
        keeper = LeaseKeeper(store: store, configuration: configuration)
        isStoreInterruptible = keeper.facets?.isInterruptible ?? false
    }

    /// How many releases are under way in the background.
    package var pendingReleases: Int { keeper.releases.count }

    package var capabilities: StoreCapabilities { store.capabilities }

    package var facets: (any StoreFacets)? { keeper.facets }

    /// Whether the store reports waiters to holders; see ``Lease/onContention(_:)``.
    public var signalsContention: Bool { store.capabilities.signalsContention }

    /// The clock of the store, on which leases are measured.
    public var clock: LeaseClock { keeper.clock }

    /// The exclusive lock of a name: one holder at a time.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for a bad name.
    public func lock(_ name: String, options: LockOptions = LockOptions()) throws(LockError) -> DistributedLock {
        lock(try LockName(name), options: options)
    }

    /// The exclusive lock of a name: one holder at a time.
    public func lock(_ name: LockName, options: LockOptions = LockOptions()) -> DistributedLock {
        DistributedLock(service: self, name: name, mode: .exclusive, options: options)
    }

    /// The read and write locks of a name: any number of readers, or one writer.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for a bad name.
    public func readWriteLock(
        _ name: String,
        options: LockOptions = LockOptions()
    ) throws(LockError) -> ReadWriteLock {
        readWriteLock(try LockName(name), options: options)
    }

    /// The read and write locks of a name: any number of readers, or one writer.
    public func readWriteLock(_ name: LockName, options: LockOptions = LockOptions()) -> ReadWriteLock {
        ReadWriteLock(
            read: DistributedLock(service: self, name: name, mode: .shared, options: options),
            write: DistributedLock(service: self, name: name, mode: .exclusive, options: options)
        )
    }

    /// A semaphore: at most `permits` holders at a time. All users of the name must agree on the number.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for a bad name, or fewer than one permit.
    public func semaphore(
        _ name: String,
        permits: Int,
        options: LockOptions = LockOptions()
    ) throws(LockError) -> DistributedSemaphore {
        try semaphore(LockName(name), permits: permits, options: options)
    }

    /// A semaphore: at most `permits` holders at a time. All users of the name must agree on the number.
    ///
    /// - Throws: ``LockError/invalid(_:)`` for fewer than one permit.
    public func semaphore(
        _ name: LockName,
        permits: Int,
        options: LockOptions = LockOptions()
    ) throws(LockError) -> DistributedSemaphore {
        guard permits >= 1 else { throw .invalid("a semaphore needs at least one permit; \(permits) were requested") }
        let permit = DistributedLock(
            service: self,
            name: name,
            mode: .permit(of: permits),
            options: options
        )
        return DistributedSemaphore(permit: permit, permits: permits)
    }

    /// Waits for all work in the background: releases that were not confirmed in time, and names that this process
    /// keeps for ``LockOptions/holdAtLeast`` because the store cannot. Returns at once when the task is cancelled.
    public func drain() async {
        await keeper.drain()
    }

    /// Ends the service. Held leases are lost (``LossReason/closed``), which cancels their bodies, except those in the
    /// caller's task. Waits and later requests for locks end with ``LockError/closed(store:)``. Waits for the bodies
    /// and the store, for up to ``LockConfiguration/cleanupTimeout`` and a second; for a DNS lookup under way, one more
    /// second. It takes longer in a Redis failover.
    ///
    /// The lock of a body is released only when that body has returned, and is renewed until then. If that takes longer
    /// than this call, or if the body is the caller, the store stays open; the call that ran the last body closes it.
    /// Leases from `acquire()` are released at once.
    ///
    /// Other services on the same store object close too. On the stores of this package their bodies keep their locks
    /// in the same way; on a wrapper or a store of your own they lose them.
    ///
    /// A healthy store keeps no other claim afterwards, even of a request in flight. Detached leases stay held.
    ///
    /// A name whose ``LockOptions/holdAtLeast`` has not passed stays locked for the rest of that time if the store can
    /// keep it (``StoreCapabilities/releasesLater``). Otherwise it is released now: call ``drain()`` first there.
    public func close() async {
        await keeper.usage.close(by: keeper, waitsForBodies: !HeldLeases.current.hasBody(in: keeper.usage))
    }
}
