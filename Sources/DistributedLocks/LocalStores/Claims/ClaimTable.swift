/// The claims of one store object, by their owners. A claim is pending, then it may wait, and then it is held.
///
/// A value without I/O, which the store keeps under a lock of its own. The payloads are the store's:
/// `Place` says where the store has a claim, in every state; `Wait` and `Hold` are what it knows of a waiter and of a
/// holder.
///
/// What each lock passes through is inlinable: generic code of another module would look up its types each time.
@usableFromInline package struct ClaimTable<Place: Sendable, Wait: Sendable, Hold: Sendable>: Sendable {
    /// How far a claim has got. Indirect, since copies of generic payloads are slow.
    @usableFromInline package indirect enum State: Sendable {
        /// Not known to wait or to be held.
        case pending
        case waiting(Wait)
        case held(Hold, HolderSignals)
    }

    /// One claim.
    @usableFromInline package struct Entry: Sendable {
        @usableFromInline package var claim: LockClaim
        @usableFromInline package var place: Place
        @usableFromInline package var state: State
        @usableFromInline let number: UInt64

        @inlinable init(claim: LockClaim, place: Place, state: State, number: UInt64) {
            (self.claim, self.place, self.state, self.number) = (claim, place, state, number)
        }

        /// The payload of a waiter. Setting it changes nothing in another state.
        @inlinable package var wait: Wait? {
            get { if case .waiting(let wait) = state { wait } else { nil } }
            set { if let newValue, case .waiting = state { state = .waiting(newValue) } }
        }

        /// The payload of a holder. Setting it changes nothing in another state.
        @inlinable package var hold: Hold? {
            get { if case .held(let hold, _) = state { hold } else { nil } }
            set { if let newValue, let signals { state = .held(newValue, signals) } }
        }

        /// The signals of a holder.
        @inlinable package var signals: HolderSignals? {
            if case .held(_, let signals) = state { signals } else { nil }
        }
    }

    @usableFromInline var entries: [OwnerID: Entry] = [:]
    @usableFromInline var lastNumber: UInt64 = 0
    /// Whether the table takes no more claims.
    @usableFromInline package private(set) var isClosed = false

    /// Makes a table without claims.
    package init() {}

    /// The claim of an owner; `nil` removes it.
    @inlinable package subscript(owner: OwnerID) -> Entry? {
        get { entries[owner] }
        set { entries[owner] = newValue }
    }

    /// Whether an owner has a claim.
    @inlinable package func contains(_ owner: OwnerID) -> Bool { entries.index(forKey: owner) != nil }

    /// All claims, in no order.
    package var all: some Collection<Entry> { entries.values }

    /// All claims, in the order in which they were entered last.
    package var inOrder: [Entry] { entries.values.sorted { $0.number < $1.number } }

    /// Enters a claim, in the place of an earlier entry of its owner.
    ///
    /// - Returns: `false` if the table is closed: no notice would ever reach the claim.
    @discardableResult
    @inlinable package mutating func enter(_ claim: LockClaim, at place: Place, _ state: State) -> Bool {
        guard !isClosed else { return false }
        lastNumber += 1
        entries[claim.owner] = Entry(claim: claim, place: place, state: state, number: lastNumber)
        return true
    }

    /// Takes a claim out.
    @inlinable package mutating func remove(_ owner: OwnerID) -> Entry? { entries.removeValue(forKey: owner) }

    /// Takes all claims out, and refuses later ones.
    package mutating func close() -> EndedClaims {
        defer { (entries, isClosed) = ([:], true) }
        return EndedClaims(entries: inOrder)
    }

    /// The claims of a table that has been closed, in their order.
    package struct EndedClaims: Sendable {
        package let entries: [Entry]

        /// Ends the waits, and then reports the loss to the holders. To be called outside the lock of the table.
        package func announce(_ reason: LossReason, endingWaits end: (Wait) -> Void) {
            for entry in entries { entry.wait.map(end) }
            for entry in entries { entry.signals?.loss.raise(reason) }
        }
    }
}
