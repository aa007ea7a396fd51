import DistributedLocks
import NetworkSupport
import Synchronization

/// How a Redis client learns, before the next renewal, that another client has ended one of its claims. A claim is one
/// request for a lock, and its owner is its ID. A report of the server only causes a check, which decides on the loss.
///
/// A lock that one claim has held for more than 100 ms is read with client-side caching, so the server reports its next
/// change. Then the lock is read again, but not more than once a second: whatever changes keys, or has the server
/// forget what was read, costs little. After a reconnect all claims are checked. A loss that this does not show is
/// noticed by the next renewal; so are all losses of claims that hold a lock together, since each renewal of one of
/// them would be reported to all the others.
///
/// The server reports our own renewals, too, each right behind its answer. A renewal reads the lock once more after the
/// change, so this report needs no check.
final class HolderWatch: Sendable {
    private struct Watch {
        let holder: ClaimRecord
        /// The server has yet to report the last renewal; a report after this time is about another change.
        var reportEnd: LeaseClock.Instant?
    }

    private struct State {
        var watches: [LockName: Watch] = [:]
        /// The claims that have to be checked soon.
        var doubted: [OwnerID] = []
        /// The earliest time of the next check.
        var nextCheck: LeaseClock.Instant?
        /// The claims that have been granted since the last sweep.
        var fresh: [OwnerID] = []
    }

    /// How many claims one request names at the most.
    static let batch = 100
    /// How long new holders wait for the sweep that starts their watches, and how late a renewal's report may be.
    private static let moment = Duration.milliseconds(100)
    /// The least time between two checks of doubted claims.
    private static let pace = Duration.seconds(1)

    let calls: ScriptCalls
    let queue: QueueClient
    /// Whether the server reports changes at all.
    let tracks = Atomic<Bool>(false)
    /// Whether the report of our own change follows its reply; see ``ServerProfile/reportsAfterReply``.
    let reportsAfterReply = Atomic<Bool>(false)
    private let timers: Timers
    private let tasks: BackgroundTasks
    private let state = Mutex(State())

    init(calls: ScriptCalls, queue: QueueClient, timers: Timers, tasks: BackgroundTasks) {
        self.calls = calls
        self.queue = queue
        self.timers = timers
        self.tasks = tasks
    }

    /// Has the next sweep watch a writer (an exclusive holder), if it still holds its lock then.
    func begin(_ holder: ClaimRecord) {
        guard holder.isExclusive else { return }
        let isFirst = state.withLock { state in
            state.fresh.append(holder.owner)
            return state.fresh.count == 1
        }
        guard isFirst else { return }
        timers.schedule(at: calls.clock.now.advanced(by: Self.moment)) { [weak self] in self?.sweep() }
    }

    func end(_ holder: ClaimRecord) {
        state.withLock { state in
            // Another claim of this client may already hold the name, before this claim is released.
            guard !state.watches.isEmpty, state.watches[holder.name]?.holder === holder else { return }
            state.watches[holder.name] = nil
        }
    }

    /// A claim holds its lock as a reader, or as the writer, from now on.
    func setMode(_ mode: LockMode, of holder: ClaimRecord) {
        let isExclusive = mode == .exclusive
        guard holder.isExclusive != isExclusive else { return }
        holder.isExclusive = isExclusive
        if isExclusive { begin(holder) } else { end(holder) }
    }

    /// The server no longer holds a claim. Returns the reason; `nil` if this client did not hold it either.
    @discardableResult
    func lose(_ owner: OwnerID) -> LossReason? {
        guard let holder = queue.lose(owner) else { return nil }
        end(holder)
        return holder.lossReason
    }

    /// The owners of those claims whose locks the server watches.
    func watched(among claims: [LockClaim]) -> Set<OwnerID> {
        guard tracks.load(ordering: .relaxed) else { return [] }
        return state.withLock { state in
            Set(claims.filter { state.watches[$0.name]?.holder.owner == $0.owner }.map(\.owner))
        }
    }

    /// Claims with watched locks have been renewed: the server reports that right behind its answer.
    func wereRenewed(_ leases: [ServerLease]) {
        guard reportsAfterReply.load(ordering: .relaxed) else { return }
        let end = calls.clock.now.advanced(by: Self.moment)
        state.withLock { state in
            for lease in leases where state.watches[lease.keys.name]?.holder.owner == lease.owner {
                state.watches[lease.keys.name]?.reportEnd = end
            }
        }
    }

    /// The server reports that these locks have changed.
    func locksChanged(_ names: [LockName]) {
        let now = calls.clock.now
        let owners = state.withLock { state in
            names.compactMap { name -> OwnerID? in
                if let end = state.watches[name]?.reportEnd.take(), now < end { return nil }
                return state.watches[name]?.holder.owner
            }
        }
        scheduleCheck(of: owners)
    }

    /// Every key in some slots may have changed.
    func everythingChanged(in slots: RouterEvents.Slots) {
        scheduleCheck(of: queue.holders.filter { slots(calls.slot(of: $0.name)) }.map(\.owner))
    }

    /// The server says that a claim has been released by force.
    func wasRevoked(_ owner: OwnerID) {
        queue.markRevoked(owner)
        if queue.holder(owner) != nil { scheduleCheck(of: [owner]) }
    }

    /// A renewal has found a queue. Unless the holder knows that already, a check shows whether a waiter in it is
    /// alive.
    func mayBeAwaited(_ owner: OwnerID) {
        if queue.holder(owner)?.isAwaited == false { scheduleCheck(of: [owner]) }
    }
}

extension HolderWatch {
    /// Starts to watch the claims that were granted since the last sweep, and are still held.
    private func sweep() {
        let owners = state.withLock { exchange(&$0.fresh, with: []) }
        if tracks.load(ordering: .relaxed) { tasks.start { await self.check(owners) } }
    }

    /// Schedules a check of claims, in one batch with all that are added until then.
    private func scheduleCheck(of owners: [OwnerID]) {
        guard !owners.isEmpty else { return }
        let now = calls.clock.now
        let due = state.withLock { state -> LeaseClock.Instant? in
            defer { state.doubted += owners }
            return state.doubted.isEmpty ? max(state.nextCheck ?? now, now) : nil
        }
        guard let due else { return }
        timers.schedule(at: due) { [weak self] in
            guard let self else { return }
            tasks.start { await self.checkDoubted() }
        }
    }

    private func checkDoubted() async {
        let owners = state.withLock { state in
            state.nextCheck = calls.clock.now.advanced(by: Self.pace)
            return exchange(&state.doubted, with: [])
        }
        await check(owners)
    }

    /// Asks the server whether claims are held, has it report the next change of their locks, and raises the signals of
    /// the holders.
    private func check(_ owners: [OwnerID]) async {
        var seen: Set<OwnerID> = []
        let holders = owners.compactMap(queue.holder).filter { seen.insert($0.owner).inserted }
        let leases = holders.map { (lease: ServerLease($0, calls), isExclusive: addWatch($0)) }
        let watches = tracks.load(ordering: .relaxed)
        // Side by side: the server of one slot may be silent.
        await withDiscardingTaskGroup { group in
            for leases in leases.groups(by: { calls.restrictions.group(of: $0.lease.keys) }) {
                group.addTask {
                    for isExclusive in [true, false] {
                        let leases = leases.filter { $0.isExclusive == isExclusive }.map(\.lease)
                        for batch in leases.batches(of: Self.batch) {
                            await self.check(batch, isWatching: isExclusive && watches)
                        }
                    }
                }
            }
        }
    }

    /// Returns whether the claim is watched: only a writer is.
    private func addWatch(_ holder: ClaimRecord) -> Bool {
        state.withLock { state in
            // Under the lock: otherwise `end` could come in between, and the watch would stay.
            guard holder.isHeld, holder.isExclusive else { return false }
            if state.watches[holder.name]?.holder !== holder {
                state.watches[holder.name] = Watch(holder: holder)
            }
            return true
        }
    }

    private func check(_ leases: [ServerLease], isWatching: Bool) async {
        let request = RenewRequest(
            leases: leases,
            isExtending: false,
            isWatching: isWatching,
            silenceLimit: calls.configuration.silenceLimit(for: leases.map(\.ttl))
        )
        guard let answers = try? await calls.run(request).value else {
            // After a failed check the server may not report changes of these locks, so the check is repeated.
            return scheduleCheck(of: leases.map(\.owner).filter { queue.holder($0) != nil })
        }
        let mayFailOver = calls.configuration.topology != .server || calls.configuration.namesGroup
        for (lease, answer) in zip(leases, answers) {
            switch answer {
            case .held: break
            case .heldAndAwaited: queue.holder(lease.owner)?.reportWaiter()
            case .notHeld:
                guard lose(lease.owner) != nil, mayFailOver else { continue }
                // A new primary may know the holder as a waiter, and would grant it a lock that it never releases.
                let release = ReleaseRequest(owner: lease.owner, keys: lease.keys)
                tasks.start { [calls] in _ = try? await calls.run(release) }
            }
        }
    }
}
