/// The claims of one name as a value that clients replace by compare-and-swap. ``QueueStorage`` has the rules.
///
/// The caller removes expired entries, applies changes, and calls ``promote(_:)``. Each change is idempotent. No
/// change may follow one that has issued the token of the write.
package struct LockRecord: Hashable, Sendable {
    /// What all changes of one write have in common.
    package struct Write: Sendable {
        package let client: UInt64
        package let stamp: RecordEntry.Stamp
        /// The only token that it may issue, above the last one. So tokens never outrun the versions of the record.
        let token: FencingToken
        /// Only for a status.
        let wallTime: UnixTime
        /// How long the client's writes take. Offers and waiters last longer if they are slow.
        let latency: Duration

        package init(
            client: UInt64,
            stamp: RecordEntry.Stamp,
            token: FencingToken,
            wallTime: UnixTime,
            latency: Duration = .zero
        ) {
            self.client = client
            self.stamp = stamp
            self.token = token
            self.wallTime = wallTime
            self.latency = latency
        }
    }

    package enum Answer: Hashable, Sendable {
        case granted(FencingToken)
        case queued(place: Int64, ahead: Int)
    }

    private static let offerTimeout = Duration.seconds(3)

    /// Holders, with a foreign one last; then waiters.
    package var entries: [RecordEntry] = []
    package var lastToken = FencingToken(rawValue: 0)
    /// The latest holders that were removed by force, so that they learn the reason.
    package var revoked: [OwnerID] = []

    package init() {}

    package var holders: ArraySlice<RecordEntry> { entries.prefix { $0.state != .waiting } }
    package var waiters: ArraySlice<RecordEntry> { entries.drop { $0.state != .waiting } }
    package subscript(owner: OwnerID) -> RecordEntry? { entries.first { $0.owner == owner } }

    /// All waiters together write at most once a second, so that the holder's renewals get through.
    package var heartbeatInterval: Duration { .seconds(max(5, waitingClients)) }

    private var waitingClients: Int { Set(waiters.lazy.map(\.client)).count }

    /// A waiter writes three times in its lifetime. All waiters together take at most a quarter of the time.
    private func waiterLifetime(_ write: Write) -> Duration {
        max(heartbeatInterval, write.latency * 4 * waitingClients) * 3
    }

    /// Whether the first waiter could hold the name.
    package var canPromote: Bool {
        var control = QueueControl()
        for holder in holders { control.add(holder: holder.mode, holder.token) }
        return waiters.first.map { control.fits($0.mode) } ?? false
    }

    package func contention(of owner: OwnerID) -> Contention {
        Contention(holders: holders.map(\.holder), ahead: waiters.prefix { $0.owner != owner }.count)
    }

    /// Why a claim is not held; `nil` if it is.
    package func loss(of owner: OwnerID) -> LossReason? {
        self[owner]?.state == .held ? nil : revoked.contains(owner) ? .revoked : .removed
    }

    /// Arrival, heartbeat and acceptance. A waiter that was dropped returns to its `place`, unless that is 0.
    package mutating func ask(_ request: RecordEntry, ttl: Duration, _ write: Write) throws(LockError) -> Answer {
        if self[request.owner].map({ $0.state != .held && !$0.isQueued }) ?? true { try add(request, write) }
        try promote(write)
        let index = entries.prefix { $0.owner != request.owner }.count
        (entries[index].client, entries[index].stamp) = (write.client, write.stamp)
        guard entries[index].state != .waiting else {
            entries[index].lifetime = waiterLifetime(write)
            return .queued(place: entries[index].place, ahead: index - holders.count)
        }
        (entries[index].state, entries[index].lifetime) = (.held, ttl)
        return .granted(entries[index].token)
    }

    private mutating func add(_ request: RecordEntry, _ write: Write) throws(LockError) {
        remove(request.owner)
        if request.mode.kind == .permit {
            try step(write) { (queue, context, _) throws(LockError) in try queue.checkLimit(request.mode, context) }
        }
        var entry = request
        if entry.place == 0 { entry.place = newPlace(for: request, write) }
        // Only the mark in the label is stored.
        entry.holder.goesNext = false
        entries.insert(entry, at: waiters.firstIndex { $0.place > entry.place } ?? entries.count)
    }

    private func newPlace(for request: RecordEntry, _ write: Write) -> Int64 {
        let now = write.stamp.time ?? UnixTime(microseconds: 0)
        guard request.holder.goesNext else { return max(now.microseconds, (entries.last?.place ?? 0) + 1) }
        // The time is only known to a second.
        let earlier = waiters.prefix { $0.holder.decoded.goesNext }
        return max(NextPlace.at(now), (earlier.last?.place ?? 0) + 1)
    }

    /// Returns why the claim is lost; `nil` if it is renewed.
    package mutating func renew(_ owner: OwnerID, ttl: Duration, _ write: Write) -> LossReason? {
        if let index = entries.firstIndex(where: { $0.owner == owner && $0.state == .held }) {
            (entries[index].client, entries[index].stamp, entries[index].lifetime) = (write.client, write.stamp, ttl)
        }
        return loss(of: owner)
    }

    @discardableResult
    package mutating func remove(_ owner: OwnerID) -> ClaimRemoval {
        guard let index = entries.firstIndex(where: { $0.owner == owner }) else { return .notFound }
        return entries.remove(at: index).state == .ousted ? .notFound : .removed
    }

    /// A deferred release.
    package mutating func keep(_ owner: OwnerID, for time: Duration, _ write: Write) -> ClaimRemoval {
        guard let index = entries.firstIndex(where: { $0.owner == owner && [.held, .deferred].contains($0.state) })
        else {
            remove(owner)
            return .notFound
        }
        (entries[index].state, entries[index].stamp, entries[index].lifetime) = (.deferred, write.stamp, time)
        return .removed
    }

    package mutating func setMode(_ mode: LockMode, of owner: OwnerID, _ write: Write) throws(LockError) -> ModeChange {
        guard loss(of: owner) == nil else { return .notHeld }
        return try step(write) { (queue, context, news) throws(LockError) in
            try queue.setMode(mode, of: owner, nil, context, &news)
        }
    }

    /// A forced release. Returns the removed holders.
    package mutating func revoke(_ condition: HolderCondition, of name: LockName, _ write: Write) throws(LockError)
        -> [RecordEntry]
    {
        let before = entries
        let removed = try step(write) { (queue, context, news) throws(LockError) in
            try queue.removeHolders(meantBy: condition, of: name, context, &news).map { before[$0.tag] }
        }
        revoked = (revoked + removed.map(\.owner)).suffix(max(8, removed.count))
        return removed
    }

    /// Another library has changed the holder: to `foreigner`, or to none.
    package mutating func oust(by foreigner: RecordEntry?) {
        for index in entries.indices {
            if entries[index].state == .held { entries[index].state = .ousted }
            if entries[index].state == .offered {
                (entries[index].state, entries[index].holder.heldSince) = (.waiting, nil)
            }
        }
        entries =
            entries.filter { $0.state != .waiting } + (foreigner.map { [$0] } ?? [])
            + entries.filter { $0.state == .waiting }
    }

    /// Offers the name to the first waiter, if that can hold it. Its acceptance promotes the next one.
    package mutating func promote(_ write: Write) throws(LockError) {
        guard canPromote, lastToken < write.token else { return }
        try step(write) { (queue, context, news) throws(LockError) in try queue.promote(context, &news) }
    }

    /// Runs a step of the queue, whose tags are the indices of the entries.
    private mutating func step<Value>(
        _ write: Write,
        _ body: (inout MemoryQueue<Int>, QueueContext<Int>, inout QueueNews<Int>) throws(LockError) -> Value
    ) throws(LockError) -> Value {
        var (queue, news) = (MemoryQueue<Int>(), QueueNews<Int>())
        (queue.control.lastToken, queue.control.waiters) = (lastToken, UInt32(entries.count))
        for (index, entry) in entries.enumerated() {
            let token = entry.state == .waiting ? nil : entry.token
            _ = try queue.append(
                QueueEntry(owner: entry.owner, mode: entry.mode, holder: entry.holder, tag: index, token: token)
            )
        }
        try queue.settle()
        let value = try body(&queue, QueueContext(floor: write.token), &news)
        lastToken = min(queue.control.lastToken, write.token)
        entries = try queue.marks(in: queue.allPositions).map { _, mark in
            var entry = entries[mark.tag]
            guard let token = mark.token, token <= write.token else { return entry }
            (entry.mode, entry.token) = (mark.mode, token)
            guard entry.state == .waiting else { return entry }
            entry.state = .offered
            entry.stamp = write.stamp
            // For this write, an acceptance that gets a conflict, and its retry.
            entry.lifetime = max(Self.offerTimeout, write.latency * 3)
            entry.holder.heldSince = write.wallTime
            return entry
        }
        return value
    }
}
