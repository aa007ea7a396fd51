import DistributedLocks

/// One version of a lock's Lease as this client has received it, with the expiry of each entry on this client's
/// monotonic clock.
///
/// The API server expires nothing, so clients remove each other's entries. Exclusion requires that no holder expires
/// here before its own deadline. So a holder expires only when this client has seen it unchanged for its whole
/// lifetime, or when the server's clock is past its end by a safety margin.
struct LeaseView: Sendable {
    /// When one entry was written and when it expires, on this client's clock.
    private struct Life {
        let stamp: RecordEntry.Stamp
        /// Roughly when the entry's write was sent. Exclusion does not depend on this estimate.
        let start: LeaseClock.Instant
        var end: LeaseClock.Instant
    }

    /// How long the acceptance of an offer waits in a long queue, so that a new waiter can get its write through.
    private static let arrivalGap = Duration.milliseconds(30)
    /// The age from which an unaccepted offer suggests that its waiter is dead.
    private static let slowAnswer = Duration.milliseconds(500)

    let name: LockName
    /// `nil` if there is no Lease.
    let object: LeaseObject?
    let server: ServerClock
    let received: LeaseClock.Instant
    private var lives: [OwnerID: Life] = [:]

    /// Computes the expiries. An entry that is unchanged since `last` keeps its expiry, and any other gets its lifetime
    /// from `now`, less its age by the server's clock.
    ///
    /// For a holder that age is reduced by `margin`. It is ignored if `margin` is `nil`, or if `last` is no older than
    /// the margin.
    init(
        _ name: LockName,
        _ object: LeaseObject?,
        after last: LeaseView?,
        server: ServerClock,
        margin: Duration?,
        at now: LeaseClock.Instant
    ) {
        self.name = name
        self.object = object
        self.server = server
        received = now
        let margin = margin.flatMap { margin in
            last.map { $0.received.duration(to: now) <= margin } == true ? nil : margin
        }
        let time = server.earliest(at: now)
        for entry in annotation.record.entries {
            if let known = last?.lives[entry.owner], known.stamp == entry.stamp {
                lives[entry.owner] = known
                continue
            }
            var rest = entry.lifetime
            if let start = entry.stamp.time, let margin = entry.isWorking ? margin : .zero {
                rest -= min(rest, max(.zero, time - start - margin))
            }
            var age = max(.zero, time - (entry.stamp.time ?? time))
            // Whatever the clocks of the servers say, the write was stored after the last view.
            if let last { age = min(age, last.received.duration(to: now) + .seconds(1)) }
            let start = now.advanced(by: .zero - age)
            lives[entry.owner] = Life(stamp: entry.stamp, start: start, end: now.advanced(by: rest))
        }
    }

    var annotation: Annotation {
        var annotation = object?.annotation ?? Annotation(name: name)
        // A Lease without the annotation has only its Kubernetes name, which may be a hash of the lock's name.
        annotation.name = name
        return annotation
    }

    func expiry(of entry: RecordEntry) -> LeaseClock.Instant { lives[entry.owner]?.end ?? received }

    /// The time since an entry was written; up to two seconds too short.
    func age(of entry: RecordEntry, at now: LeaseClock.Instant) -> Duration {
        (lives[entry.owner]?.start ?? received).duration(to: now)
    }

    /// Whether the lock is offered to a waiter of `client`, which has to accept it with a write.
    func hasOffer(for client: UInt64) -> Bool {
        annotation.record.holders.contains { $0.state == .offered && $0.client == client }
    }

    /// Whether an offer or a roll call awaits an answer of this client.
    func awaitsAnswer(of client: UInt64) -> Bool {
        hasOffer(for: client) || annotation.record.waiters.contains { $0.isCalled && $0.client == client }
    }

    /// Whether this view is probably still the latest version, so that a write without a read is worth trying. A wrong
    /// guess costs only a conflict.
    func isProbablyLatest(for client: UInt64, at now: LeaseClock.Instant) -> Bool {
        guard let object, server.sent.duration(to: now) < .seconds(60) else { return false }
        // After a slow reply a read costs little, and bounds the server's clock more closely.
        guard server.roundTrip < .seconds(1) else { return false }
        // A waiter may have expired because of an outage. Only a read can reveal the outage, and so save the waiter.
        if object.annotation.record.entries.contains(where: { $0.isQueued && expiry(of: $0) <= now }) { return false }
        // Without the wake label no event updates the view, so it is trusted only briefly. Right after a release, a new
        // request is as likely to come first as the next holder's acceptance.
        let limit = object.annotation.record.entries.isEmpty ? Duration.seconds(1) : .milliseconds(50)
        return object.wakes(client) || received.duration(to: now) < limit
    }

    /// Postpones the expiry of waiters and offers to at least `end`, since their clients could not write in an outage.
    mutating func spareWaiters(until end: LeaseClock.Instant) {
        for entry in annotation.record.entries where entry.isQueued && expiry(of: entry) < end {
            lives[entry.owner]?.end = end
        }
    }

    /// The annotation without the entries and observers that have expired.
    func live(at now: LeaseClock.Instant) -> Annotation {
        var annotation = annotation
        annotation.record.entries.removeAll { expiry(of: $0) <= now }
        annotation.observers = annotation.observers.filter { server.earliest(at: now) < $0.value }
        return annotation
    }

    func status(at now: LeaseClock.Instant) -> LockStatus {
        let record = live(at: now).record
        let holders = record.holders.map { entry in
            // The remaining time is shown without the margin, since a client that has watched the holder does not wait
            // for that.
            let byServer = entry.stamp.time.map { $0 - server.earliest(at: now) + entry.lifetime } ?? entry.lifetime
            return LockStatus.Participant(
                holder: entry.holder,
                mode: entry.mode,
                owner: entry.state == .foreign ? nil : entry.owner,
                token: entry.state == .foreign ? nil : entry.token,
                remaining: min(now.duration(to: expiry(of: entry)), max(byServer, .seconds(1)))
            )
        }
        let waiters = record.waiters.map { LockStatus.Participant(holder: $0.holder, mode: $0.mode, owner: $0.owner) }
        return LockStatus(name: name, holders: holders, waiters: waiters)
    }

    /// When a client with the waiters `waiting` has to act, apart from its regular heartbeats.
    ///
    /// - Returns: `now` if it has to write, a later time at which to call this again, or `nil` if it can wait for an
    ///   event.
    func nextCheck(for waiting: Set<OwnerID>, at now: LeaseClock.Instant) -> LeaseClock.Instant? {
        guard !waiting.isEmpty else { return nil }
        let record = live(at: now).record
        // Back-to-back hand-overs would starve new waiters. So in a long queue an acceptance waits for a moment, or
        // until another write has followed the offer.
        let gapEnd = received.advanced(by: Self.arrivalGap)
        if now < gapEnd, record.waiters.count >= 4, let offer = record.holders.last, offer.state == .offered,
            offer.stamp == annotation.lastWrite, waiting.contains(offer.owner), !record.canPromote
        {
            return gapEnd
        }
        // A write is due if the lock can be handed over, or if one of the waiters has an offer or has expired.
        let settled = record.entries.filter { $0.state == .waiting || $0.state == .held }.map(\.owner)
        if record.canPromote || !waiting.isSubset(of: settled) { return now }
        if record.waiters.contains(where: { waiting.contains($0.owner) && $0.isCalled }) { return now }
        // The first waiter is the one that removes an expired holder or offer.
        if let first = record.waiters.first(where: { !$0.isCalled }), waiting.contains(first.owner) {
            return record.holders.map(expiry).min()
        }
        // The first waiter may be dead if a later one had to make an offer, or has found an old one. That later waiter
        // then checks when the offer expires.
        let own = Set(record.waiters.filter { waiting.contains($0.owner) }.map(\.stamp))
        let doubtful = record.holders.filter { holder in
            holder.state == .offered && (own.contains(holder.stamp) || age(of: holder, at: received) > Self.slowAnswer)
        }
        return doubtful.map(expiry).min()
    }
}
