/// The features of a store. The core refuses a request that needs another one with
/// ``LockError/unsupported(store:feature:)``, before it is sent.
public struct StoreCapabilities: Hashable, Sendable {
    /// In which order waiters are served.
    public enum Ordering: Hashable, Sendable {
        /// First come, first served, exactly.
        case fifo
        /// No promise.
        case unordered
    }

    /// The event that ends a lease whose holder sends no renewal.
    public enum Lifetime: Hashable, Sendable {
        /// Nothing but the end of the holding process (or of the store object).
        case process
        /// A time to live within these bounds, renewed by the core.
        case expiring(ClosedRange<Duration>)
        /// The end of the store's session with its servers: the session expires when the servers have received no
        /// heartbeat for `timeout`. The store sends the heartbeats itself; a requested time to live has no effect. A
        /// grant is valid until a deadline that the store extends and ``LockStore/renew(_:)`` returns.
        case session(timeout: Duration)

        /// Whether leases have a time to live.
        package var expires: Bool { if case .expiring = self { true } else { false } }
    }

    /// The modes that the store can grant.
    public var modes: Set<LockMode.Kind>
    /// In which order waiters are served.
    public var ordering: Ordering
    /// The event that ends a lease whose holder sends no renewal.
    public var lifetime: Lifetime
    /// Whether ``LockStore/list()`` works.
    public var listsNames: Bool
    /// Whether ``LockStore/forceRelease(_:from:)`` works.
    public var forcesRelease: Bool
    /// Whether the store reports to a holder that another client has ended its claim.
    public var signalsLoss: Bool
    /// Whether the store supports deferred release, ``LockStore/release(_:after:)``.
    public var releasesLater: Bool
    /// Whether the store reports to a holder that another claim waits for the name: by the ``ContentionSignal`` of
    /// its grant, or, without one, by a ``ChangeSignal`` that a new waiter raises too.
    public var signalsContention: Bool
    /// Whether ``LockStore/detach(_:)`` works: a lease lasts for its time to live without a process, and any store
    /// object can renew and release it.
    public var detachesLeases: Bool
    /// Whether ``LockStore/note(of:)`` and ``LockStore/writeNote(_:under:keptFor:)`` work.
    public var keepsNotes: Bool
    /// Whether ``LockStore/changeMode(of:to:)`` works.
    public var changesModes: Bool
    /// Whether ``LockStore/status(of:raising:)`` raises its signal.
    public var signalsChanges: Bool
    /// The longest label of a holder, in bytes: at least 256, and at most ``Holder/maximumLabelLength``.
    public var maximumLabelLength: Int
    /// For how long a server that may have lost locks grants none; `nil` if it has no such pause.
    package var restartGrace: Duration?
    /// Whether its queue honours ``Requester/goesNext``.
    package var supportsNext = false
    /// Whether joining a queue can make a write of the holder fail, since both replace one record.
    package var writesCompete = false

    /// Describes a store.
    public init(
        modes: Set<LockMode.Kind>,
        ordering: Ordering,
        lifetime: Lifetime,
        listsNames: Bool,
        forcesRelease: Bool,
        signalsLoss: Bool,
        releasesLater: Bool = false,
        signalsContention: Bool = false,
        detachesLeases: Bool = false,
        keepsNotes: Bool = false,
        changesModes: Bool = false,
        signalsChanges: Bool = false,
        maximumLabelLength: Int = 256
    ) {
        self.modes = modes
        self.ordering = ordering
        self.lifetime = lifetime
        self.listsNames = listsNames
        self.forcesRelease = forcesRelease
        self.signalsLoss = signalsLoss
        self.releasesLater = releasesLater
        self.signalsContention = signalsContention
        self.detachesLeases = detachesLeases
        self.keepsNotes = keepsNotes
        self.changesModes = changesModes
        self.signalsChanges = signalsChanges
        self.maximumLabelLength = maximumLabelLength
    }
}

extension StoreCapabilities {
    /// For how long a holder relies on a lease without a renewal. The server may have lost a longer lease, and grants
    /// the lock again after the ``restartGrace``.
    package func reliance(on ttl: Duration) -> Duration { restartGrace.map { min($0, ttl) } ?? ttl }

    /// The same with ``supportsNext``.
    package func supportingNext() -> Self {
        var capabilities = self
        capabilities.supportsNext = true
        return capabilities
    }
}
