import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// Follows the Leases in which one store has holders, waiters or observers, and acts on each new version.
///
/// The monitor reports a lost lock to its holder, triggers a heartbeat when a waiter has to write, and signals
/// observers when the holders change. It learns of changes from the watch and from the store's own requests, and sets
/// timers for expiries, which cause no event. Events are only hints: a loss is reported only after a read or a write
/// confirms it.
final class ClaimMonitor: Sendable {
    /// What an observer compares of a holder. A renewal changes none of it.
    private struct Hold: Equatable {
        let owner: OwnerID
        let mode: LockMode
        let token: FencingToken

        init(_ entry: RecordEntry) { (owner, mode, token) = (entry.owner, entry.mode, entry.token) }
    }

    private struct Observer {
        weak var signal: ChangeSignal?
        let holders: [Hold]
        let end: LeaseClock.Instant
    }

    /// Who in this store depends on one Lease.
    private struct Interest {
        /// The holders, in the order of their grants.
        var held: [ClaimRecord] = []
        var waiting: Set<OwnerID> = []
        var observers: [Observer] = []
        var timer: Timers.Ticket?
        /// How many reads were requested since the current one began, including that one; 0 if none is in flight.
        var reads = 0
        /// Whether a new watch has yet to send its initial event for this Lease.
        var awaitsEvent = false

        var isEmpty: Bool { held.isEmpty && waiting.isEmpty && observers.isEmpty && reads == 0 }
    }

    private struct State {
        var interests: [LockName: Interest] = [:]
        var hasWarned = false
    }

    /// How long a hold lasts before it starts the watch, and how long a new watch may take for its initial events.
    private static let watchDelay = Duration.milliseconds(250)

    let watch: LeaseWatch
    let queue: QueueClient
    private let writer: LeaseWriter
    private let state = Mutex(State())

    private var cache: LeaseCache { writer.cache }
    private var api: APIClient { cache.api }

    init(_ writer: LeaseWriter, queue: QueueClient) {
        self.writer = writer
        self.queue = queue
        watch = LeaseWatch(writer.cache)
    }

    func beginHold(_ holder: ClaimRecord) {
        update(holder.name) { interest in
            interest.waiting.remove(holder.owner)
            if holder.isHeld { interest.held.append(holder) }
        }
        api.timers.schedule(at: api.clock.now.advanced(by: Self.watchDelay)) { [self, weak holder] in
            if let holder, holder.isHeld { watch.start(for: holder.name, self) }
        }
    }

    func endHold(_ holder: ClaimRecord) {
        update(holder.name) { interest in interest.held.removeAll { $0 === holder } }
    }

    /// Tells a holder that it has lost its lock.
    func lose(_ owner: OwnerID, _ reason: LossReason) {
        if let holder = queue.lose(owner, reason) { endHold(holder) }
    }

    func beginWait(_ claim: LockClaim) {
        update(claim.name) { interest in _ = interest.waiting.insert(claim.owner) }
        watch.start(for: claim.name, self)
        review(claim.name)
    }

    func endWait(_ claim: LockClaim) {
        update(claim.name) { interest in _ = interest.waiting.remove(claim.owner) }
    }

    /// Raises `signal` when the holders are no longer those of `view`, or at `end`.
    func observe(_ view: LeaseView, at now: LeaseClock.Instant, _ signal: ChangeSignal, until end: LeaseClock.Instant) {
        let holders = view.live(at: now).record.holders.map(Hold.init)
        update(view.name) { interest in
            interest.observers.append(Observer(signal: signal, holders: holders, end: end))
        }
        watch.start(for: view.name, self)
        review(view.name)
    }

    /// Forgets all names, and wakes their observers.
    func close() {
        let interests = state.withLock { exchange(&$0.interests, with: [:]) }
        for (_, interest) in interests.sorted(by: { $0.key < $1.key }) {
            for observer in interest.observers { observer.signal?.raise() }
        }
    }

    /// Acts on the cached view of a name: signals observers, tells holders that others wait, sets the timer, and starts
    /// a read or a heartbeat if one is needed.
    func review(_ name: LockName) {
        var changed: [Observer] = []
        var awaited: [ClaimRecord] = []
        let (mustWrite, mustRead) = update(name) { interest in
            guard !interest.isEmpty else { return (false, false) }
            let (view, now) = (cache[name], api.clock.now)
            guard let view else { return (false, interest.reads == 0) }
            let record = view.live(at: now).record
            let holders = record.holders.map(Hold.init)
            let start = interest.observers.partition {
                $0.signal == nil || $0.holders != holders || $0.end <= now || view.object == nil
            }
            changed = Array(interest.observers[start...])
            interest.observers.removeSubrange(start...)
            if !record.waiters.isEmpty { awaited = interest.held }
            let check = view.nextCheck(for: interest.waiting, at: now)
            let ends = interest.observers.isEmpty ? [] : interest.observers.map(\.end) + record.holders.map(view.expiry)
            api.timers.cancel(interest.timer)
            interest.timer = (ends + [check].compactMap(\.self)).filter { now < $0 }.min().map {
                api.timers.schedule(at: $0) { self.review(name) }
            }
            let stillHeld = Set(record.holders.filter { $0.state == .held }.map(\.owner))
            // A waiter has to write if its check is due. A read is needed if the view lacks one of our holders.
            return (check == now, interest.held.contains { !stillHeld.contains($0.owner) })
        }
        for observer in changed { observer.signal?.raise() }
        for holder in awaited { holder.reportWaiter() }
        if mustRead { reread(name) }
        guard mustWrite else { return }
        writer.skipPause(name)
        queue.confirmWaiters { $0 == name }
    }

    /// Reads the Lease, and reports the holders that it has lost. If the read fails, their next renewal finds the loss.
    /// Calls during a read are coalesced into one further read.
    private func reread(_ name: LockName) {
        let isFirst = update(name) { interest in
            if !interest.isEmpty { interest.reads += 1 }
            return interest.reads == 1
        }
        guard isFirst else { return }
        api.platform.tasks.start { [self] in
            // Only the holders from before the read are judged: a later grant may be missing from its reply.
            let held = update(name) { interest in interest.held.map(\.owner) }
            let record = try? await cache.read(name).live(at: api.clock.now).record
            for owner in held { if let reason = record?.loss(of: owner) { lose(owner, reason) } }
            if update(name, { interest in exchange(&interest.reads, with: 0) }) > 1 { reread(name) }
            if record != nil { review(name) }
        }
    }

    /// Changes the interest in a name under the mutex, and drops the interest once it is empty.
    private func update<Value: Sendable>(_ name: LockName, _ body: (inout Interest) -> Value) -> Value {
        state.withLock { state in
            var interest = state.interests.removeValue(forKey: name) ?? Interest()
            let value = body(&interest)
            if interest.isEmpty { api.timers.cancel(interest.timer) } else { state.interests[name] = interest }
            return value
        }
    }
}

extension ClaimMonitor: WatchReceiver {
    var names: [LockName] { state.withLock { $0.interests.keys.sorted() } }

    /// Reads each Lease whose initial event does not arrive. A Lease that has lost this client's label while no watch
    /// was running sends none.
    func watchBegan() {
        let expected = names.filter { cache[$0]?.object?.wakes(cache.client) == true }
        for name in expected { update(name) { interest in interest.awaitsEvent = true } }
        api.timers.schedule(at: api.clock.now.advanced(by: Self.watchDelay)) { [self] in
            for name in expected where update(name, { interest in exchange(&interest.awaitsEvent, with: false) }) {
                reread(name)
            }
        }
    }

    func received(_ event: WatchEvent) {
        switch event {
        case .changed(let object):
            let name = object.annotation.name
            update(name) { interest in interest.awaitsEvent = false }
            if cache.take(event: object) { review(name) } else { reread(name) }
            writer.leaseChanged(name)
        case .gone(let object):
            if cache[object.annotation.name]?.object?.version ?? 0 < object.version { reread(object.annotation.name) }
        case .failed, .other: break
        }
    }

    /// Ends all waits after a final failure, since waiters would miss their turns without events. Otherwise warns,
    /// once. A watch that has failed for good is tried again after 30 s.
    func watchFailed(_ error: LockError, isFinal: Bool) {
        if isFinal {
            api.timers.schedule(at: api.clock.now.advanced(by: .seconds(30))) { [self] in
                if let name = names.first { watch.start(for: name, self) }
            }
        }
        if isFinal, queue.hasWaiters { return queue.failWaiters(error) { _ in true } }
        guard !state.withLock({ exchange(&$0.hasWarned, with: true) }) else { return }
        api.platform.logger.warning("the watch fails, so changes are noticed late: \(error)")
    }
}
