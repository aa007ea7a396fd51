/// A request for locks that must not start after one with a higher number.
///
/// Only the stored number is needed for safety: it is compared and raised in one step, while all locks are held.
package struct SequencedRequest: Sendable {
    private typealias Waiter = (number: UInt64, owner: OwnerID?)

    private let group: LockGroup
    /// The lock that the number belongs to.
    private let main: DistributedLock
    private let number: UInt64
    private let policy: SequencePolicy
    private var note: SideNote

    private var service: LockService { main.service }

    package init(_ group: LockGroup, _ name: LockName, number: UInt64, policy: SequencePolicy) throws(LockError) {
        let named = group.locks.filter { $0.name == name }
        guard named.count == 1, let main = named.first, main.mode == .exclusive else {
            throw .invalid("a sequence number needs exactly one exclusive lock named \"\(name)\"")
        }
        if policy == .newestOnly, group.locks.contains(where: \.options.goesNext) {
            throw .invalid("a request that goes next cannot step aside; use another policy than newestOnly")
        }
        for lock in group.locks { try lock.service.check(lock) }
        (self.main, self.number, self.policy, note) = (main, number, policy, try main.sequenceNote)
        note.uncertainty = "the number may be stored, though its work has not begun"
        // The request may wait at any of its locks, so each one shows the number.
        self.group = LockGroup(
            inOrder: group.locks.map { lock in
                var options = lock.options
                options.label = SequenceLabel(
                    number: number,
                    digest: SequenceLabel.digest(of: name, on: lock.name),
                    label: options.label ?? lock.service.configuration.holder.label
                ).text(limit: lock.service.capabilities.maximumLabelLength)
                return DistributedLock(service: lock.service, name: lock.name, mode: lock.mode, options: options)
            }
        )
    }

    /// As ``LockGroup/acquireForLater(timeout:onQueued:beforeWaiting:)``; also throws ``SupersededError``.
    package func acquireForLater(
        timeout: Duration?,
        onQueued: (@Sendable (LockName, Contention) -> Void)? = nil,
        beforeWaiting: (@Sendable (LeaseGroup) async -> Void)? = nil
    ) async throws -> LeaseGroup {
        let start = service.clock.now
        let limit = service.waitLimit(timeout: timeout)
        var (rest, passed) = (timeout, [Waiter]())
        while true {
            let leases: LeaseGroup
            do {
                leases = try await wait(within: limit) { [rest] in
                    try await group.acquireForLater(timeout: rest, onQueued: onQueued, beforeWaiting: beforeWaiting)
                }
            } catch var error as SupersededError {
                error.hasSteppedAside = !passed.isEmpty
                throw error
            } catch LockError.timedOut(let name, _, let contention) {
                throw LockError.timedOut(name, after: start.duration(to: service.clock.now), contention)
            } catch LockError.busy(let name, let contention) where timeout ?? .zero > .zero && rest ?? .zero <= .zero {
                // Its time ran out while it stepped aside.
                throw LockError.timedOut(name, after: start.duration(to: service.clock.now), contention)
            }
            do {
                let mayWait = rest.map { $0 > .zero } ?? true
                let higher = try await leases.whileHeld { [passed] in
                    try await begin(ignoring: passed, mayWait: mayWait)
                }
                if let loss = leases.lossError { throw loss }
                guard let higher else { return leases }
                passed.append(higher)
            } catch {
                await leases.release()
                throw error
            }
            // It queues behind the higher number, and leaves when that starts. A dead waiter must not replace it.
            await leases.release()
            rest = timeout.map { $0 - start.duration(to: service.clock.now) }
        }
    }

    private var canBeSuperseded: Bool { policy == .inOrder || policy == .newestOnly }

    /// The number is read once more after a conflict, which must not prolong the wait.
    private func wait(within limit: WaitLimit, for acquire: @escaping @Sendable () async throws -> LeaseGroup)
        async throws -> LeaseGroup
    {
        let failure = Latch<any Error>()
        let leases = try await service.keepingDeadline(of: limit) {
            try await wait {
                do {
                    return try await acquire()
                } catch let error as LockError {
                    failure.open(error)
                    throw error
                }
            }
        }
        guard let leases else { throw failure.current ?? service.explainingShortWait(service.unansweredWait, limit) }
        return leases
    }

    private func wait(for acquire: @escaping @Sendable () async throws -> LeaseGroup) async throws -> LeaseGroup {
        guard canBeSuperseded else { return try await acquire() }
        let outcome = try await service.wait(for: HeldLeases.awaited(acquire)) {
            try await main.highestSequence().flatMap { $0 > number ? $0 : nil }
        }
        switch outcome {
        case .granted(let leases): return leases
        case .obsolete(let higher): throw superseded(by: higher)
        }
    }

    /// Stores the number, or returns the waiter to step aside for.
    private func begin(ignoring passed: [Waiter], mayWait: Bool) async throws -> Waiter? {
        func isHigher(_ waiter: Waiter) -> Bool { waiter.number > number && !passed.contains { $0 == waiter } }

        // A stale hint would fail a request that cannot queue again.
        let hint = policy == .newestOnly && mayWait ? try? await WaiterHint(hintNote.read()) : nil
        var newHint: WaiterHint?
        var higher: Waiter?
        try await note.update { note in
            let stored = policy == .reset ? 0 : try SequenceNote(note.bytes).number(of: main) ?? 0
            if stored > number, canBeSuperseded { throw superseded(by: stored, hasSteppedAside: !passed.isEmpty) }
            if let hint, hint.started == stored, isHigher((hint.number, hint.owner)) {
                higher = (hint.number, hint.owner)
            } else if policy == .newestOnly {
                let waiters = try await waiters()
                higher = waiters.filter(isHigher).max { $0.number < $1.number }
                if waiters.count >= WaiterHint.shortestQueue, let higher, let owner = higher.owner {
                    newHint = WaiterHint(started: stored, number: higher.number, owner: owner)
                }
            }
            return higher == nil ? SequenceNote.bytes(of: max(stored, number)) : nil
        }
        // It only saves work, and an access list may not allow its name.
        if let newHint { try? await hintNote.update { _ in newHint.bytes } }
        return higher
    }

    private var hintNote: SideNote {
        get throws(LockError) { try SideNote("newest", of: main.name, service) }
    }

    private func waiters() async throws -> [Waiter] {
        var found: [Waiter] = []
        for lock in group.locks {
            let waiters = try await lock.service.waiters(of: lock.name, inSequenceOf: main.name)
            found += waiters.map { ($0.number, $0.owner) }
        }
        return found
    }

    private func superseded(by higher: UInt64, hasSteppedAside: Bool = false) -> any Error {
        SupersededError(name: main.name, sequence: number, supersededBy: higher, hasSteppedAside: hasSteppedAside)
    }
}
