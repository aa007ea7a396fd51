import Synchronization
import SystemCLibrary

/// Writes one piece of work into the histories of its locks. Errors are returned, since they must not fail the work.
package final class HoldRecorder: Sendable {
    private typealias Entry = (name: LockName, record: HoldRecord)

    private struct State {
        var start: LeaseClock.Instant
        var duration: Duration?
        /// The histories that are known to have the record.
        var written: Set<LockName> = []
    }

    /// For each call.
    private static let timeout = Duration.seconds(5)
    /// How many histories are written at a time.
    private static let width = 16

    private let service: LockService
    private let leases: LeaseGroup
    private let entries: [Entry]
    private let state: Mutex<State>

    /// `asked` is when the request began, if the caller knows that better than the leases.
    package init(_ held: LeaseGroup, of service: LockService, asked: LeaseClock.Instant? = nil) {
        let all = LeaseGroup(leases: held.leases + held.leases.compactMap(\.entry))
        let (id, waited) = (service.configuration.random.next(), Self.wait(for: all, service, asked))
        func entry(_ claim: Lease, _ lease: Lease, _ resources: [HeldResource<Lease>]) -> Entry {
            var holder = lease.holder
            holder.user = holder.user ?? SystemUser.current?.name ?? "\(geteuid())"
            let record = HoldRecord(
                holder: holder,
                resource: resources.isEmpty ? nil : resources.map(\.name).joined(separator: ","),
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
        state = Mutex(State(start: service.clock.now))
    }

    private static func wait(for held: LeaseGroup, _ service: LockService, _ asked: LeaseClock.Instant?) -> Duration? {
        guard let since = held.leases.compactMap(\.holder.waitingSince).min(),
            let granted = held.leases.map(\.record.start).max()
        else { return nil }
        if let asked = asked ?? held.leases.first?.asked { return asked.duration(to: granted) }
        let age = service.configuration.wallClock.now.age(of: since) ?? .zero
        return max(.zero, age - granted.duration(to: service.clock.now))
    }

    /// Call it before the work.
    package func begin() async -> (any Error)? {
        defer { state.withLock { $0.start = service.clock.now } }
        return await write(.running)
    }

    /// Ends the duration of the work. Only the first call counts.
    package func stop() { state.withLock { $0.duration = $0.duration ?? $0.start.duration(to: service.clock.now) } }

    /// Call it after the work.
    package func end(_ outcome: HoldRecord.Outcome) async -> (any Error)? {
        stop()
        return await write(outcome)
    }

    /// Removes the records of work that has not started.
    package func discard() async -> (any Error)? {
        await apply { .remove(id: $0.record.id) }
    }

    private func write(_ outcome: HoldRecord.Outcome) async -> (any Error)? {
        let before = state.withLock { $0 }
        return await apply { entry in
            var record = entry.record
            record.outcome = outcome
            record.duration = before.duration
            return before.written.contains(entry.name) ? .update(record) : .add(record, start: before.start)
        }
    }

    private func write(_ change: HistoryChange, to name: LockName) async throws {
        let notes = try HistoryNotes(of: name, service)
        try await service.historyWrites.submit(change, to: name) { try await notes.apply($0) }
        state.withLock { _ = $0.written.insert(name) }
    }

    /// Changes each history. Works also in a cancelled task, and ends well before the leases do.
    private func apply(_ change: @escaping @Sendable (Entry) -> HistoryChange) async -> (any Error)? {
        guard !entries.isEmpty else { return nil }
        let (service, now, failure) = (service, service.clock.now, Latch<(any Error)?>())
        let task = Task.begun(on: service.configuration.taskExecutor) { [self] in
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
        defer { task.cancel() }
        let half = leases.state.isValid ? leases.validUntil.map { now.duration(to: $0) / 2 } : nil
        let timeout = min(Self.timeout, half ?? Self.timeout)
        guard let result = await service.keeper.value(of: failure, until: now.advanced(by: timeout)) else {
            return WriteTimeout(store: service.store.label, timeout: timeout)
        }
        return result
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
