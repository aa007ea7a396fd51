import Synchronization

/// For callers that ask for a status again and again. A store with ``ChangeWatching`` is read much less often.
package final class StatusCache: Sendable {
    /// Counts the changes of a name and of its pool's queue, or of all names.
    private final class Watch: Sendable {
        /// Empty after the end.
        private let counts: Mutex<[Int]>
        private let names: [LockName?]

        init(_ name: LockName?) {
            names = if let name, let queue = try? PoolLayout(name: name).queue { [name, queue] } else { [name] }
            counts = Mutex(names.map { _ in 0 })
        }

        var hasEnded: Bool { counts.withLock { $0.isEmpty } }
        /// `nil` while changes can be missed.
        var version: [Int]? { counts.withLock { $0.isEmpty || $0.contains(0) ? nil : $0 } }

        func run(on store: any ChangeWatching) async {
            await withTaskGroup(of: Void.self) { group in
                for (index, name) in names.enumerated() {
                    group.addTask {
                        try? await store.watch(name) { self.counts.withLock { if !$0.isEmpty { $0[index] += 1 } } }
                    }
                }
                await group.next()
                counts.withLock { $0 = [] }
                group.cancelAll()
            }
        }
    }

    private struct Reading {
        let name: LockName?
        let time: LeaseClock.Instant
        let watch: Watch?
        /// That of the watch before the read.
        let version: [Int]?
        var statuses: [LockStatus] = []

        /// `nil` if they may have changed, or a lease may have expired.
        func statuses(at now: LeaseClock.Instant) -> [LockStatus]? {
            var (statuses, age) = (statuses, time.duration(to: now))
            guard version != nil, version == watch?.version, age < StatusCache.maximumAge else { return nil }
            for status in statuses.indices {
                for (index, holder) in statuses[status].holders.enumerated() {
                    if let remaining = holder.remaining, remaining <= age { return nil }
                    statuses[status].holders[index].remaining? -= age
                }
            }
            return statuses
        }
    }

    private struct State {
        var last: Reading?
        var running: (name: LockName?, watch: Watch, start: LeaseClock.Instant, task: Task<Void, Never>)?
    }

    /// A watch can go silent, and the expiry of a waiter has no event.
    private static let maximumAge = Duration.seconds(15)
    /// Rarer reads cost less than a watch. Also the least time between two watches, which may be denied.
    private static let interval = Duration.seconds(30)

    package let service: LockService
    private let state = Mutex(State())

    package init(_ service: LockService) { self.service = service }

    deinit {
        state.withLock { $0.running?.task }?.cancel()
    }

    @Sendable package func status(of name: LockName) async throws -> LockStatus {
        try await statuses(of: name).first ?? LockStatus(name: name)
    }

    /// The status of a name, or the list of all names.
    package func statuses(of name: LockName?) async throws -> [LockStatus] {
        let (now, last) = (service.clock.now, state.withLock { $0.last?.name == name ? $0.last : nil })
        if let statuses = last?.statuses(at: now) { return statuses }
        let isFrequent = last.map { $0.time.duration(to: now) < Self.interval } ?? false
        let watch = isFrequent ? watch(name, at: now) : nil
        var reading = Reading(name: name, time: now, watch: watch, version: watch?.version)
        reading.statuses = if let name { [try await service.status(of: name)] } else { try await service.list() }
        state.withLock { $0.last = reading }
        return reading.statuses
    }

    private func watch(_ name: LockName?, at now: LeaseClock.Instant) -> Watch? {
        guard let store = service.store as? any ChangeWatching else { return nil }
        return state.withLock { state in
            if let running = state.running, running.name == name,
                !running.watch.hasEnded || running.start.duration(to: now) < Self.interval
            {
                return running.watch
            }
            state.running?.task.cancel()
            let watch = Watch(name)
            state.running = (name, watch, now, Task { await watch.run(on: store) })
            return watch
        }
    }
}
