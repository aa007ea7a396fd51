import Synchronization

/// A store within one process: for tests, previews, and programs that run once at a time.
///
/// First come, first served, in every mode. Claims last until they are released. With
/// ``StoreCapabilities/Lifetime/expiring(_:)`` they expire like those of a server, so that tests under a manual clock
/// need no server.
public final class MemoryStore: LockStore, StoreFacets {
    struct Tag: Hashable, Sendable {
        let ttl: Duration
        /// When the request arrived, by the store's clock, and, if known, by the wall clock of the requesting process.
        let arrival: LeaseClock.Instant
        let waitingSince: UnixTime?
        /// When a holder's claim ends by itself; `nil` for waiters, and for claims that do not expire.
        var expiry: LeaseClock.Instant?

        /// A copy with another end.
        func expiring(_ expiry: LeaseClock.Instant?) -> Tag {
            var tag = self
            tag.expiry = expiry
            return tag
        }

        /// The wall-clock time at an instant, by the clock of the requesting process.
        func wallTime(at now: LeaseClock.Instant) -> UnixTime? {
            waitingSince.map { UnixTime(microseconds: $0.microseconds &+ arrival.duration(to: now).wholeMicroseconds) }
        }
    }

    /// The first answer to a request.
    enum Answer: Sendable {
        case granted(Grant)
        case waiting(WaitSlot<Grant>, Contention)
        case refused(Contention)
    }

    enum Timer: Sendable {
        case deadline(LockClaim)
        case expiry(LockName)
    }

    typealias Queue = MemoryQueue<Tag>

    /// The queue of a name, and the timer for its first expiry.
    struct QueueRecord {
        var queue = Queue()
        /// No holder expires before this.
        var nextExpiry: LeaseClock.Instant?
        var watch: (ticket: TimerQueue<Timer>.Ticket, due: LeaseClock.Instant)?
    }

    struct State {
        var records: [LockName: QueueRecord] = [:]
        /// The names in use that have no queue.
        var soleHolders: [LockName: SoleHolder] = [:]
        var claims = ClaimTable<QueuePlace, WaitSlot<Grant>, FencingToken>()
        /// The highest token of names that are idle now, so that their tokens keep growing.
        var lastToken = FencingToken(rawValue: 0)
        var notes: [LockName: [UInt8]] = [:]
    }

    /// Always `memory:`.
    public let label = "memory:"
    /// The clock of deadlines and expiries.
    public let clock: LeaseClock
    /// Every feature, in order of arrival. Leases expire if `lifetime` says so.
    public let capabilities: StoreCapabilities

    let wallClock: WallClock
    let state = Mutex(State())
    let observers = ChangeObservers<LockName>()
    let timers: TimerQueue<Timer>

    /// Makes an empty store.
    ///
    /// - Parameters:
    ///   - clock: The clock of deadlines.
    ///   - lifetime: Whether claims expire unless they are renewed.
    ///   - wallClock: The clock of ``LockNote/storeTime``, which decides the periods of `once`. By default it is the
    ///     system's, or that of a `ManualClock` in `clock`.
    public init(
        clock: LeaseClock = .continuous,
        lifetime: StoreCapabilities.Lifetime = .process,
        wallClock: WallClock? = nil
    ) {
        self.clock = clock
        self.wallClock = wallClock ?? clock.wallClock
        capabilities = StoreCapabilities(
            modes: Set(LockMode.Kind.allCases),
            ordering: .fifo,
            lifetime: lifetime,
            listsNames: true,
            forcesRelease: true,
            signalsLoss: true,
            releasesLater: true,
            signalsContention: true,
            detachesLeases: lifetime.expires,
            keepsNotes: true,
            changesModes: true,
            signalsChanges: true,
            maximumLabelLength: Holder.maximumLabelLength
        ).supportingNext()
        timers = TimerQueue(clock: clock)
        timers.deliver(to: { [weak self] due in self?.reached(due) })
    }

    /// Acquires the claim, or waits for it; see ``LockStore/acquire(_:)``.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        try Task.checkCancellation()
        if let grant = holdAlone(request) { return .granted(grant) }
        switch try enqueue(request) {
        case .granted(let grant):
            return .granted(grant)
        case .refused(let contention):
            return .unavailable(contention)
        case .waiting(let slot, let contention):
            request.onQueued?(contention)
            return try await wait(in: slot, request)
        }
    }

    /// Extends claims that expire; see ``LockStore/renew(_:)``.
    public func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        requests.map { request in
            let renewal = try? change(request.claim.name) { record, step -> Renewal in
                guard step.state.claims[request.claim.owner]?.hold != nil else { return .refused(.removed) }
                let expiry = self.expiry(ttl: request.ttl, now: step.now)
                let isHeld = try record.queue.retag(
                    request.claim.owner,
                    step.place(of: request.claim),
                    step.context,
                    &step.news
                ) { tag in tag.expiring(expiry) }
                return isHeld ? .confirmed(self.validity(ttl: request.ttl, now: step.now)) : .refused(.removed)
            }
            return renewal ?? .refused(.removed)
        }
    }

    /// Attaches a detached claim; see ``LockStore/attach(_:token:)``.
    public func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        guard case .confirmed(let validity) = await renew([request]).first,
            case .held(let token, let signals) = state.withLock({ $0.claims[request.claim.owner]?.state })
        else { return nil }
        return signals.grant(request.claim, token, validity)
    }

    /// Releases a claim, or withdraws it, which ends its wait with `CancellationError`; see ``LockStore/release(_:)``.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        try remove(claim)
    }

    package func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void) {
        report((try? remove(claim)).map { .answered($0) } ?? .declined)
    }

    private func remove(_ claim: LockClaim) throws -> ClaimRemoval {
        if removeSoleHolder(claim) { return .removed }
        let (removal, slot) = try change(claim.name) { record, step in
            let former = step.state.claims.remove(claim.owner)
            return (try record.queue.remove(claim.owner, former?.place, step.context, &step.news), former?.wait)
        }
        slot?.open(.withdrawn)
        return removal == .absent ? .notFound : .removed
    }

    /// A deferred release: releases a held claim after `delay`; see ``LockStore/release(_:after:)``. A kept claim ends
    /// with the store object.
    public func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        defer { observers.raise(claim.name) }
        return try change(claim.name) { record, step -> ClaimRemoval in
            let expiry = step.now.advanced(by: delay)
            let isHeld = try record.queue.retag(claim.owner, step.place(of: claim), step.context, &step.news) { tag in
                tag.expiring(expiry)
            }
            guard isHeld else { return .notFound }
            step.state.claims[claim.owner] = nil
            record.nextExpiry = min(record.nextExpiry ?? expiry, expiry)
            return .removed
        }
    }

    /// Changes the mode of a held claim; see ``LockStore/changeMode(of:to:)``.
    public func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        try change(claim.name) { record, step -> ModeChange in
            guard step.state.claims[claim.owner]?.hold != nil else { return .notHeld }
            let place = step.place(of: claim)
            let answer = try record.queue.setMode(mode, of: claim.owner, place, step.context, &step.news)
            if case .changed(let token) = answer { step.state.claims[claim.owner]?.hold = token }
            return answer
        }
    }

    /// Forces the release of the name; see ``LockStore/forceRelease(_:from:)``.
    public func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        let (holders, signals) = try change(name) { record, step -> ([Holder], [LossSignal]) in
            let entries = try record.queue.removeHolders(meantBy: condition, of: name, step.context, &step.news)
            let signals = entries.compactMap { step.state.claims.remove($0.owner)?.signals?.loss }
            return (entries.map(\.holder), signals)
        }
        for signal in signals { signal.raise(.revoked) }
        return holders
    }

    /// The holders and waiters of `name`; see ``LockStore/status(of:)``.
    public func status(of name: LockName) async throws -> LockStatus {
        try change(name) { record, step in
            try record.queue.status(of: name) { [now = step.now] tag in tag.expiry.map { now.duration(to: $0) } }
        }
    }

    /// The same status, and a signal for the next change; see ``LockStore/status(of:raising:)``.
    public func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        observers.add(signal, for: name)
        return try await status(of: name)
    }

    /// All names in use; see ``LockStore/list()``.
    public func list() async throws -> [LockStatus] {
        var all: [LockStatus] = []
        let names = state.withLock { Array($0.records.keys) + $0.soleHolders.keys }
        for name in names.sorted() { all.append(try await status(of: name)) }
        return all.filter { !$0.isIdle }
    }

    /// Ends all waits and releases all claims; see ``LockStore/close()``.
    public func close() async {
        let claims = state.withLock { state in
            for name in state.soleHolders.keys.sorted() { _ = try? makeQueue(of: name, &state) }
            (state.records, state.notes) = ([:], [:])
            return state.claims.close()
        }
        timers.close()
        observers.raiseAll()
        claims.announce(.closed) { $0.open(.closed(label)) }
    }
}

extension MemoryStore {
    package var isInterruptible: Bool { true }
    package var releasesPromptly: Bool { true }
}
