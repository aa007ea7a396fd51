import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// The holders, waiters and observers of one store. It tells them what the latest view of their Lease means.
final class ClaimMonitor: Sendable {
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

    private struct Interest {
        /// In the order of their grants.
        var held: [OwnerID] = []
        var waiting: Set<OwnerID> = []
        var observers: [Observer] = []
        var timer: Timers.Ticket?
        /// How many reads were requested since the present one began, including that.
        var reads = 0
        var awaitsEvent = false

        var isEmpty: Bool { held.isEmpty && waiting.isEmpty && observers.isEmpty && reads == 0 }
    }

    private struct State {
        /// A pending claim has never reached the server.
        var table = ClaimTable<Void, Never, Void>()
        var interests: [LockName: Interest] = [:]
        weak var waiters: QueueClient?
        var hasWarned = false
    }

    /// A shorter hold needs no watch.
    private static let watchDelay = Duration.milliseconds(250)

    let watch: LeaseWatch
    private let writer: LeaseWriter
    private let state = Mutex(State())

    private var cache: LeaseCache { writer.cache }
    private var api: APIClient { cache.api }

    init(_ writer: LeaseWriter) { (self.writer, watch) = (writer, LeaseWatch(writer.cache)) }

    var waiters: QueueClient? {
        get { state.withLock { $0.waiters } }
        set { state.withLock { $0.waiters = newValue } }
    }

    /// Changes the entry of a claim in the table.
    func change<Value: Sendable>(_ claim: LockClaim, _ body: (inout ClaimTable<Void, Never, Void>) -> Value) -> Value {
        let (value, isNew) = update(claim.name) { interest, state in
            let value = body(&state.table)
            interest.waiting.remove(claim.owner)
            let isHeld = state.table[claim.owner]?.signals != nil
            let isNew = isHeld && !interest.held.contains(claim.owner)
            if isNew { interest.held.append(claim.owner) }
            if !isHeld { interest.held.removeAll { $0 == claim.owner } }
            return (value, isNew)
        }
        guard isNew else { return value }
        api.timers.schedule(at: api.clock.now.advanced(by: Self.watchDelay)) { [self] in
            if state.withLock({ $0.table.contains(claim.owner) }) { watch.start(for: claim.name, self) }
        }
        return value
    }

    func lose(_ claim: LockClaim, _ reason: LossReason) {
        let signals = state.withLock { $0.table[claim.owner]?.signals }
        guard let signals else { return }
        _ = change(claim) { $0.remove(claim.owner) }
        signals.loss.raise(reason)
    }

    func beginWait(_ claim: LockClaim) {
        update(claim.name) { interest, _ in _ = interest.waiting.insert(claim.owner) }
        watch.start(for: claim.name, self)
        review(claim.name)
    }

    func endWait(_ claim: LockClaim) { change(claim) { _ in } }

    /// Raises `signal` when the holders are no longer those of `view`, or at `end`.
    func observe(_ view: LeaseView, at now: LeaseClock.Instant, _ signal: ChangeSignal, until end: LeaseClock.Instant) {
        let holders = view.live(at: now).record.holders.map(Hold.init)
        update(view.name) { interest, _ in
            interest.observers.append(Observer(signal: signal, holders: holders, end: end))
        }
        watch.start(for: view.name, self)
        review(view.name)
    }

    /// Reports the loss to all holders, and returns the claims to release.
    func close() -> [LockClaim] {
        let (ended, interests) = state.withLock { ($0.table.close(), exchange(&$0.interests, with: [:])) }
        ended.announce(.closed) { _ in }
        for (_, interest) in interests.sorted(by: { $0.key < $1.key }) {
            for observer in interest.observers { observer.signal?.raise() }
        }
        return ended.toRelease
    }

    /// Acts on the latest view of a name.
    func review(_ name: LockName) {
        var (changed, awaited) = ([Observer](), [ContentionSignal]())
        let (mustWrite, mustRead) = update(name) { interest, state in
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
            if !record.waiters.isEmpty { awaited = interest.held.compactMap { state.table[$0]?.signals?.contention } }
            let check = view.nextCheck(for: interest.waiting, at: now)
            let ends = interest.observers.isEmpty ? [] : interest.observers.map(\.end) + record.holders.map(view.expiry)
            api.timers.cancel(interest.timer)
            interest.timer = (ends + [check].compactMap(\.self)).filter { now < $0 }.min().map {
                api.timers.schedule(at: $0) { self.review(name) }
            }
            let stillHeld = Set(record.holders.filter { $0.state == .held }.map(\.owner))
            return (check == now, !stillHeld.isSuperset(of: interest.held))
        }
        for observer in changed { observer.signal?.raise() }
        for signal in awaited { signal.raise() }
        if mustRead { reread(name) }
        guard mustWrite else { return }
        writer.hurry(name)
        waiters?.confirmWaiters { $0 == name }
    }

    /// Only a read reports a loss. If it fails, the next renewal does.
    private func reread(_ name: LockName) {
        let isFirst = update(name) { interest, _ in
            if !interest.isEmpty { interest.reads += 1 }
            return interest.reads == 1
        }
        guard isFirst else { return }
        api.platform.tasks.start { [self] in
            let held = update(name) { interest, state in interest.held.compactMap { state.table[$0]?.claim } }
            let record = try? await cache.read(name).live(at: api.clock.now).record
            for claim in held { if let reason = record?.loss(of: claim.owner) { lose(claim, reason) } }
            if update(name, { interest, _ in exchange(&interest.reads, with: 0) }) > 1 { reread(name) }
            if record != nil { review(name) }
        }
    }

    private func update<Value: Sendable>(_ name: LockName, _ body: (inout Interest, inout State) -> Value) -> Value {
        state.withLock { state in
            var interest = state.interests.removeValue(forKey: name) ?? Interest()
            let value = body(&interest, &state)
            if interest.isEmpty { api.timers.cancel(interest.timer) } else { state.interests[name] = interest }
            return value
        }
    }
}

extension ClaimMonitor: WatchReceiver {
    var names: [LockName] { state.withLock { $0.interests.keys.sorted() } }

    /// A Lease that has lost its label meanwhile sends no event.
    func watchBegan() {
        let expected = names.filter { cache[$0]?.object?.wakes(cache.client) == true }
        for name in expected { update(name) { interest, _ in interest.awaitsEvent = true } }
        api.timers.schedule(at: api.clock.now.advanced(by: Self.watchDelay)) { [self] in
            for name in expected where update(name, { interest, _ in exchange(&interest.awaitsEvent, with: false) }) {
                reread(name)
            }
        }
    }

    func received(_ event: WatchEvent) {
        switch event {
        case .changed(let object):
            let name = object.annotation.name
            update(name) { interest, _ in interest.awaitsEvent = false }
            if cache.take(event: object) { review(name) } else { reread(name) }
        case .gone(let object):
            if cache[object.annotation.name]?.object?.version ?? 0 < object.version { reread(object.annotation.name) }
        case .failed, .other: break
        }
    }

    /// Without events, waiters would miss their turns.
    func watchFailed(_ error: LockError, isFinal: Bool) {
        if isFinal {
            api.timers.schedule(at: api.clock.now.advanced(by: .seconds(30))) { [self] in
                if let name = names.first { watch.start(for: name, self) }
            }
        }
        if let waiters, waiters.hasWaiters, isFinal { return waiters.failWaiters(error) { _ in true } }
        guard !state.withLock({ exchange(&$0.hasWarned, with: true) }) else { return }
        api.platform.logger.warning("the watch fails, so changes are noticed late: \(error)")
    }
}
