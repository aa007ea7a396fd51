import Synchronization
import SystemCLibrary

/// Writes one piece of work into the histories of its locks. Errors are returned, since they must not fail the work.
///
/// Each lock of a group gets the record. A pool's record goes to the pool's history, and to that of each resource.
/// Under a detached lease, each step is one record, without a sequence number. A step that has died counts as running
/// until that lease ends, since only the lease can be checked.
package final class HoldRecorder: Sendable {
    private typealias Entry = (name: LockName, record: HoldRecord)

    private struct State {
        var start: LeaseClock.Instant
        var duration: Duration?
        var wasReplaced = false
        /// The histories that are known to have the record.
        var written: Set<LockName> = []
        var lastWrite: Task<Void, any Error>?
    }

    /// A change of all histories, under way.
    private struct Write {
        let task: Task<Void, any Error>
        let failure: Latch<(any Error)?>
    }

    /// How long a call waits, unless it follows a queue that moves.
    private static let timeout = Duration.seconds(5)
    /// How long the end of work waits for a record that its user has not asked for.
    private static let shortTimeout = Duration.seconds(1)
    /// How many histories are written at a time.
    private static let width = 16

    private let service: LockService
    private let leases: LeaseGroup
    private let entries: [Entry]
    private let isBesideWork: Bool
    private let state: Mutex<State>

    /// Makes a recorder.
    ///
    /// - Parameters:
    ///   - held: The leases of the work.
    ///   - service: Their service.
    ///   - asked: When the request began, if the caller knows that better than the leases.
    ///   - slot: The slot of a job.
    ///   - isBesideWork: Whether the work's start never waits for its record, and its end at most for a second. A write
    ///     that takes longer continues until the service closes.
    package init(
        _ held: LeaseGroup,
        of service: LockService,
        asked: LeaseClock.Instant? = nil,
        slot: String? = nil,
        isBesideWork: Bool = false
    ) {
        let all = LeaseGroup(leases: held.leases + held.leases.compactMap(\.entry))
        let (id, waited) = (service.configuration.random.next(), Self.wait(for: all, service, asked))
        func entry(_ claim: Lease, _ lease: Lease, _ resources: [HeldResource<Lease>]) -> Entry {
            var holder = lease.holder
            holder.user = holder.user ?? SystemUser.current?.name ?? "\(geteuid())"
            let record = HoldRecord(
                holder: holder,
                resource: resources.isEmpty ? nil : resources.map(\.name).joined(separator: ","),
                slot: slot,
                token: lease.fencingToken,
                waited: waited,
                began: UnixTime(microseconds: 0),
                id: id,
                owner: claim.owner.low
            )
            return (claim.name, record)
        }
        let resources = HeldResource.all(in: all)
        let ofPools = Set(resources.flatMap { [$0.lease.owner, $0.entry.owner] })
        let locks = all.leases.filter { !ofPools.contains($0.owner) }.map { entry($0, $0, []) }
        let pools = resources.groups(by: \.entry.name).map { entry($0[0].entry, $0[0].lease, $0) }
        entries = locks + pools + resources.map { entry($0.lease, $0.lease, [$0]) }
        (self.service, leases) = (service, all)
        self.isBesideWork = isBesideWork
        state = Mutex(State(start: service.clock.now))
    }

    /// Notes that the work was ended for a waiter. Call it before ``end(_:)``.
    package func markReplaced() { state.withLock { $0.wasReplaced = true } }

    private static func wait(for held: LeaseGroup, _ service: LockService, _ asked: LeaseClock.Instant?) -> Duration? {
        guard let since = held.leases.compactMap(\.holder.waitingSince).min(),
            let granted = held.leases.map(\.record.start).max()
        else { return nil }
        if let asked = asked ?? held.leases.first?.asked { return asked.duration(to: granted) }
        let age = service.configuration.wallClock.now.age(of: since) ?? .zero
        return max(.zero, age - granted.duration(to: service.clock.now))
    }

    /// Call it before the work. A write that takes too long continues beside the work.
    package func begin() async -> (any Error)? {
        defer { state.withLock { $0.start = service.clock.now } }
        let write = startWriting(.running)
        if isBesideWork { return nil }
        await wait(for: write, atMost: Self.timeout)
        return write.failure.current ?? nil
    }

    /// Ends the duration of the work. Only the first call counts.
    package func stop() { state.withLock { $0.duration = $0.duration ?? $0.start.duration(to: service.clock.now) } }

    /// Call it after the work. It waits while the queue of writers moves, unless the task is cancelled.
    package func end(_ outcome: HoldRecord.Outcome) async -> (any Error)? {
        stop()
        return await finish(startWriting(outcome), within: SideNote.longestWait)
    }

    /// Removes the records of work that has not started.
    package func discard() async -> (any Error)? {
        await finish(start { .remove(id: $0.record.id) }, within: Self.timeout)
    }

    private func startWriting(_ outcome: HoldRecord.Outcome) -> Write {
        let before = state.withLock { $0 }
        return start { [self] entry in
            var record = entry.record
            record.outcome = outcome
            record.duration = before.duration
            record.wasReplaced = before.wasReplaced
            // The earlier write has ended by now. An update saves the round trips of a search.
            let isWritten = state.withLock { $0.written.contains(entry.name) }
            return isWritten ? .update(record) : .add(record, start: before.start)
        }
    }

    private func write(_ change: HistoryChange, to name: LockName) async throws {
        let notes = try HistoryNotes(of: name, service)
        try await service.historyWrites.submit(change, to: name) { try await notes.apply($0) }
        state.withLock { _ = $0.written.insert(name) }
    }

    /// Begins to change each history, also in a cancelled task. This replaces a write that is still under way, or
    /// follows it beside work, where there is no time to clean up after a cancellation.
    private func start(_ change: @escaping @Sendable (Entry) -> HistoryChange) -> Write {
        let failure = Latch<(any Error)?>()
        let earlier = state.withLock { $0.lastWrite }
        if !isBesideWork { earlier?.cancel() }
        let task = Task.begun(on: service.configuration.taskExecutor) { [self] in
            // This task has begun on the thread of the work, and a folder would be written there.
            if isBesideWork { await Task.yield() }
            // A batch must not have two changes of one record.
            _ = await earlier?.result
            var first: (any Error)?
            for batch in entries.batches(of: Self.width) where !Task.isCancelled {
                await withThrowingTaskGroup(of: Void.self) { group in
                    for entry in batch {
                        group.addTask { try await self.write(change(entry), to: entry.name) }
                    }
                    while let result = await group.nextResult() {
                        if case .failure(let error) = result { first = first ?? error }
                    }
                }
            }
            failure.open(first)
        }
        state.withLock { $0.lastWrite = task }
        return Write(task: task, failure: failure)
    }

    private func finish(_ write: Write, within longest: Duration) async -> (any Error)? {
        let start = service.clock.now
        if isBesideWork {
            _ = await service.keeper.value(of: write.failure, until: start.advanced(by: Self.shortTimeout))
        } else {
            await wait(for: write, atMost: longest)
        }
        defer { if !isBesideWork { write.task.cancel() } }
        if let result = write.failure.current { return result }
        return WriteTimeout(store: service.store.label, timeout: start.duration(to: service.clock.now))
    }

    /// Waits until the queue has stood still for the ``timeout``. Ends well before the leases do.
    private func wait(for write: Write, atMost longest: Duration) async {
        let start = service.clock.now
        let half = leases.state.isValid ? leases.validUntil.map { start.duration(to: $0) / 2 } : nil
        let limit = start.advanced(by: min(longest, half ?? longest))
        var lastMove = start
        while write.failure.current == nil {
            let end = min(limit, lastMove.advanced(by: Self.timeout))
            _ = await service.keeper.value(of: write.failure, until: end)
            guard end < limit, !Task.isCancelled else { return }
            guard let move = service.lastNoteQueueMove.withLock({ $0 }), move > lastMove else { return }
            lastMove = move
        }
    }
}

/// The wait does not show whether the store is at fault.
private struct WriteTimeout: Error, CustomStringConvertible {
    let store: String
    let timeout: Duration

    var description: String {
        "timed out after \(timeout.shortText); \(store) is slow or down, or many processes write this history"
    }
}

extension HoldRecord.Outcome {
    package init(_ loss: LossReason) { self = loss == .heldTooLong ? .heldTooLong : .lost }
}
