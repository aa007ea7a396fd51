import DistributedLocks
import NetworkSupport
import Synchronization

/// How a client learns that another client has ended one of its claims.
///
/// A lock that one claim has held for more than 100 ms is read with client-side caching, so the server reports its next
/// change. Then the lock is read again, but not more than once a second: whatever changes keys, or has the server
/// forget what was read, costs little. After a reconnect all claims are checked. A loss that this does not show is
/// noticed by the next renewal; so are all losses of claims that hold a lock together, since each renewal of one of
/// them would be reported to all the others.
///
/// The server reports our own renewals, too, each right behind its answer. A renewal reads the lock once more after the
/// change, so this report needs no check.
struct HolderChecks {
    /// The watched claims by their keys.
    fileprivate var watched: [KeyBytes: OwnerID] = [:]
    /// The claims that have to be checked soon.
    fileprivate var doubted: [OwnerID] = []
    /// The earliest time of the next check.
    fileprivate var nextCheck: LeaseClock.Instant?
    /// The claims that have been granted since the last sweep.
    fileprivate var fresh: [OwnerID] = []

    /// Another claim of this client may hold the name already, before this claim is given back.
    mutating func stopWatching(_ key: KeyBytes, for owner: OwnerID) {
        if watched[key] == owner { watched[key] = nil }
    }
}

extension RedisClaims {
    private static let moment = Duration.milliseconds(100)
    private static let pace = Duration.seconds(1)

    /// The claims among these whose locks the server watches.
    func watched(among owners: [OwnerID]) -> Set<OwnerID> {
        guard tracks.load(ordering: .relaxed) else { return [] }
        return state.withLock { state in
            Set(owners.filter { owner in state.table[owner].flatMap { state.checks.watched[$0.place.lock] } == owner })
        }
    }

    /// Claims with watched locks have been renewed: the server reports that right behind its answer.
    func wereRenewed(_ owners: [OwnerID]) {
        guard reportsAfterReply.load(ordering: .relaxed) else { return }
        let end = calls.clock.now.advanced(by: Self.moment)
        state.withLock { state in
            for owner in owners { state.table[owner]?.hold?.reportEnd = end }
        }
    }

    /// Keys have changed that may be the keys of held locks.
    func heldKeysChanged(_ keys: [KeyBytes]) {
        let now = calls.clock.now
        scheduleCheck { state in
            keys.compactMap { state.checks.watched[$0] }.filter { owner in
                state.table[owner]?.hold?.reportEnd.take().map { $0 <= now } ?? true
            }
        }
    }

    /// Has the next sweep watch a claim, if it is still held then.
    func watchLater(_ owner: OwnerID, _ state: inout State) {
        state.checks.fresh.append(owner)
        guard state.checks.fresh.count == 1 else { return }
        timers.schedule(at: calls.clock.now.advanced(by: Self.moment)) { [weak self] in self?.sweep() }
    }

    private func sweep() {
        let owners = state.withLock { state in
            defer { state.checks.fresh = [] }
            return state.checks.fresh.filter { state.table.contains($0) }
        }
        if tracks.load(ordering: .relaxed) { tasks.start { await self.check(owners) } }
    }

    /// Schedules a check of claims, in one batch with all that are added until then.
    func scheduleCheck(_ owners: (inout State) -> [OwnerID]) {
        let now = calls.clock.now
        let due = state.withLock { state -> LeaseClock.Instant? in
            let owners = owners(&state)
            defer { state.checks.doubted += owners }
            guard state.checks.doubted.isEmpty, !owners.isEmpty else { return nil }
            return max(state.checks.nextCheck ?? now, now)
        }
        guard let due else { return }
        timers.schedule(at: due) { [weak self] in
            guard let self else { return }
            tasks.start { await self.checkDoubted() }
        }
    }

    private func checkDoubted() async {
        let owners = state.withLock { state in
            state.checks.nextCheck = calls.clock.now.advanced(by: Self.pace)
            defer { state.checks.doubted = [] }
            return state.checks.doubted
        }
        await check(owners)
    }

    /// Asks the server whether claims are held, has it report the next change of their locks, and raises the signals of
    /// the holders.
    private func check(_ owners: [OwnerID]) async {
        var seen: Set<OwnerID> = []
        let leases = state.withLock { state in
            owners.compactMap { owner -> (lease: ServerLease, isExclusive: Bool)? in
                guard seen.insert(owner).inserted, let entry = state.table[owner], let holding = entry.hold else {
                    return nil
                }
                if entry.claim.mode == .exclusive { state.checks.watched[entry.place.lock] = owner }
                return (.init(owner: owner, keys: entry.place, ttl: holding.ttl), entry.claim.mode == .exclusive)
            }
        }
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

    private func check(_ leases: [ServerLease], isWatching: Bool) async {
        let request = RenewRequest(
            leases: leases,
            isExtending: false,
            isWatching: isWatching,
            silenceLimit: calls.configuration.silenceLimit(for: leases.map(\.ttl))
        )
        guard let answers = try? await calls.run(request).value else {
            // The server may not report their changes.
            return scheduleCheck { state in leases.map(\.owner).filter { state.table[$0]?.hold != nil } }
        }
        for (lease, answer) in zip(leases, answers) {
            let owner = lease.owner
            switch answer {
            case .held: break
            case .notHeld:
                if case .held(let holding, let signals) = removeHolder(owner)?.state {
                    signals.loss.raise(holding.lossReason)
                    // A new primary may know the holder as a waiter, and would grant it a lock that it never releases.
                    guard calls.configuration.topology != .server || calls.configuration.namesGroup else { continue }
                    tasks.start { [calls] in _ = try? await calls.run(ReleaseRequest(owner: owner, keys: lease.keys)) }
                }
            case .heldAndAwaited:
                let signals = state.withLock { state in
                    state.table[owner]?.hold?.isAwaited = true
                    return state.table[owner]?.signals
                }
                signals?.contention?.raise()
            }
        }
    }
}
