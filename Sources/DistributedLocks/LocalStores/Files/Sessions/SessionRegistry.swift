import Synchronization

/// A claim that this process holds.
struct HeldClaim: Sendable {
    let claim: LockClaim
    var token: FencingToken
    let signals: HolderSignals
    /// The file with the claim.
    let file: FileIdentity

    var grant: Grant { signals.grant(claim, token, .unlimited) }
}

/// The claims and watches of one session, kept in step with the lock files: it is changed inside their critical
/// sections, or by the messages that follow these.
final class SessionRegistry: Sendable {
    /// Where the entry of a claim stands.
    struct Place {
        let file: FileIdentity
        var inQueue: QueuePlace
    }

    struct Wait {
        /// The slots in which its tasks wait.
        var slots: [WaitSlot<HeldClaim>]
        /// The last token of the name when the wait began: a grant with a lower one is meant for an earlier wait.
        let lastToken: FencingToken
        /// The sessions that are watched for this wait.
        var watching: [SessionID] = []
        /// Whether its task was cancelled, so that it must not be granted; a release removes its entry from the file.
        var isAbandoned = false

        func end(_ outcome: WaitOutcome<HeldClaim>) {
            for slot in slots { slot.open(outcome) }
        }
    }

    typealias Entry = ClaimTable<Place, Wait, HeldClaim>.Entry

    struct State {
        var claims = ClaimTable<Place, Wait, HeldClaim>()
        var uses = NameUses()
        /// For each watched session, the number of waits on each name.
        var watchers: [SessionID: [LockName: Int]] = [:]
        /// The sessions of the holders of each name whose next change a reader waits for.
        var observed: [LockName: [SessionID]] = [:]
        /// The sessions that the thread watches, including some that no waiter needs.
        var armed: Set<SessionID> = []
        /// Whether a session has lost its last waiter since unneeded watches were closed.
        var hasUnneededWatches = false
        /// Sessions that are watched for one more name than before, and that are not armed.
        var newlyWatched: Set<SessionID> = []
        /// Names whose files have to be read.
        var dirty: Set<LockName> = []
        /// Waiters with another predecessor than before.
        var moved: Set<OwnerID> = []
    }

    let state = Mutex(State())
    private let label: String

    init(label: String) {
        self.label = label
    }
}

// MARK: - Claims

extension SessionRegistry {
    /// The answer to a repeated request, whose task waits in `slot`; `nil` if the claim is new. An abandoned wait is
    /// resumed.
    func repeated(by owner: OwnerID, in slot: WaitSlot<HeldClaim>) -> RequestAnswer? {
        state.withLock { state in
            guard var wait = state.claims[owner]?.wait else { return state.claims[owner]?.hold.map { .granted($0) } }
            if wait.isAbandoned {
                (wait.isAbandoned, wait.slots) = (false, [])
                state.moved.insert(owner)
            }
            wait.slots.append(slot)
            state.claims[owner]?.wait = wait
            return .waiting(slot, nil)
        }
    }

    /// Enters a claim that the file grants at once.
    ///
    /// - Throws: `LockError.closed(store:)`.
    func hold(_ claim: LockClaim, token: FencingToken, at place: Place) throws(LockError) -> HeldClaim {
        guard let held = state.withLock({ $0.hold(claim, token, at: place) }) else { throw .closed(store: label) }
        return held
    }

    /// Sets the new token of a held claim.
    func setToken(_ token: FencingToken, of owner: OwnerID) {
        state.withLock { $0.claims[owner]?.hold?.token = token }
    }

    /// Enters a claim that is queued.
    ///
    /// - Throws: `LockError.closed(store:)`.
    func wait(for claim: LockClaim, _ wait: Wait, at place: Place) throws(LockError) {
        try state.withLock { state throws(LockError) in
            guard state.claims.enter(claim, at: place, .waiting(wait)) else { throw .closed(store: label) }
            state.uses.add(claim, isHeld: false)
        }
    }

    /// Whether `owner` may be granted.
    func isWaiting(_ owner: OwnerID) -> Bool { state.withLock { $0.claims[owner]?.wait?.isAbandoned == false } }

    /// Turns a wait into a held claim. Does nothing if `owner` does not wait, or the token is from an earlier wait.
    func grant(_ owner: OwnerID, _ token: FencingToken) {
        if let (wait, held) = state.withLock({ $0.grant(owner, token) }) { wait.end(.granted(held)) }
    }

    /// Ends a held claim, also one whose grant has not arrived yet.
    func lose(_ owner: OwnerID, _ token: FencingToken, _ reason: LossReason) {
        let (granted, lost) = state.withLock { state in
            let granted = state.grant(owner, token)
            return (granted, state.claims[owner]?.hold?.token == token ? state.remove(owner) : nil)
        }
        lost?.signals?.loss.raise(reason)
        if let (wait, held) = granted { wait.end(.granted(held)) }
    }

    /// Ends a wait whose entry is no longer in the file.
    func endWait(_ owner: OwnerID, _ outcome: WaitOutcome<HeldClaim>) {
        state.withLock { $0.claims[owner]?.wait == nil ? nil : $0.remove(owner) }?.wait?.end(outcome)
    }

    /// Ends a wait whose entry may still be in the file, until a release removes it.
    func fail(_ owner: OwnerID, _ error: LockError) {
        let wait = state.withLock { state in
            state.claims[owner]?.wait?.isAbandoned = true
            return state.claims[owner]?.wait
        }
        wait?.end(.failed(error))
    }

    /// Removes a claim whose entry has been removed from the file.
    func forget(_ owner: OwnerID) {
        state.withLock { $0.remove(owner) }?.wait?.end(.withdrawn)
    }

    /// Keeps a wait from being granted after its task was cancelled, unless other tasks wait for the same claim.
    func abandon(_ owner: OwnerID) {
        state.withLock { state in
            guard state.claims[owner]?.wait?.slots.allSatisfy(\.isDeserted) == true else { return }
            state.claims[owner]?.wait?.isAbandoned = true
        }
    }

    /// Whether a waiter of `name` has its entry in another file than `file`.
    func isWaiting(for name: LockName, outside file: FileIdentity?) -> Bool {
        entries(on: name).contains { $0.wait != nil && $0.place.file != file }
    }

    /// The held claims and the waiters of `name`.
    func claims(on name: LockName) -> (held: [HeldClaim], waiting: [OwnerID]) {
        let entries = entries(on: name)
        return (entries.compactMap { $0.hold }, entries.filter { $0.wait != nil }.map { $0.claim.owner })
    }

    private func entries(on name: LockName) -> [Entry] {
        state.withLock { state in state.uses.owners(of: name).compactMap { state.claims[$0] } }
    }

    /// The place of `owner` in its queue.
    func place(of owner: OwnerID) -> QueuePlace? { state.withLock { $0.claims[owner]?.place.inQueue } }

    /// Records the place of `owner`, if it has a claim of this session.
    func move(_ owner: OwnerID, to place: QueuePlace) { state.withLock { $0.claims[owner]?.place.inQueue = place } }

    /// The name that `owner` waits for, or holds.
    func name(of owner: OwnerID) -> LockName? { state.withLock { $0.claims[owner]?.claim.name } }

    /// Whether the claim of `owner` is held.
    func isHeld(_ owner: OwnerID) -> Bool { state.withLock { $0.claims[owner]?.hold != nil } }

    /// Whether this session holds `name` or waits for it.
    func uses(_ name: LockName) -> Bool { state.withLock { $0.uses.contains(name) } }

    /// Whether the session takes no more claims.
    var isClosed: Bool { state.withLock { $0.claims.isClosed } }

    /// All names that are held or waited for.
    var names: [LockName] { state.withLock { $0.uses.all } }

    /// The names that this session holds, or waits for without a living session before it.
    var keptNames: [LockName] {
        state.withLock { state in
            let awaited = Set(state.watchers.values.flatMap(\.keys))
            let held = Set(state.claims.all.compactMap { $0.hold?.claim.name })
            return state.uses.all.filter { held.contains($0) || !awaited.contains($0) }
        }
    }

    /// Finds the files to watch; see ``NameUses/age()``.
    func ageNames() -> (started: Set<LockName>, ended: Set<LockName>) { state.withLock { $0.uses.age() } }

    /// Whether ``ageNames()`` returns nothing until another claim arrives.
    var namesAreSettled: Bool { state.withLock { $0.uses.isSettled } }

    /// Whether the session has no claims.
    var isEmpty: Bool { state.withLock { $0.claims.all.isEmpty } }

    /// Refuses further claims, and ends the present ones, waiting ones first.
    ///
    /// - Returns: The names of the ended claims.
    func end(waits outcome: WaitOutcome<HeldClaim>, holds reason: LossReason) -> [LockName] {
        let (claims, names) = state.withLock { state in
            defer { (state.uses, state.watchers) = (NameUses(), [:]) }
            return (state.claims.close(), state.uses.all)
        }
        claims.announce(reason) { $0.end(outcome) }
        return names
    }
}

extension SessionRegistry.State {
    /// - Returns: `nil` if the session takes no more claims.
    fileprivate mutating func hold(
        _ claim: LockClaim,
        _ token: FencingToken,
        at place: SessionRegistry.Place
    ) -> HeldClaim? {
        let held = HeldClaim(
            claim: claim,
            token: token,
            signals: HolderSignals(noticingWaiters: false),
            file: place.file
        )
        guard claims.enter(claim, at: place, .held(held, held.signals)) else { return nil }
        uses.add(claim, isHeld: true)
        return held
    }

    fileprivate mutating func grant(_ owner: OwnerID, _ token: FencingToken) -> (SessionRegistry.Wait, HeldClaim)? {
        guard let wait = claims[owner]?.wait, !wait.isAbandoned, token > wait.lastToken, let entry = remove(owner)
        else { return nil }
        return hold(entry.claim, token, at: entry.place).map { (wait, $0) }
    }

    /// Removes a claim and its watches.
    fileprivate mutating func remove(_ owner: OwnerID) -> SessionRegistry.Entry? {
        guard let entry = claims.remove(owner) else { return nil }
        uses.remove(entry.claim, isHeld: entry.hold != nil)
        guard let wait = entry.wait else { return entry }
        moved.remove(owner)
        for session in wait.watching { unwatch(session, for: entry.claim.name) }
        return entry
    }
}
