import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import Synchronization
import TestSupport

/// Has the processes of a simulation hold locks of any kind, and records what happens to them.
final class ScriptedHolds: Sendable {
    enum Kind: CaseIterable, Sendable {
        case exclusive, reader, permit, pool, group, election
        /// A step under a detached permit.
        case detached

        var isShared: Bool { ![.exclusive, .group, .election].contains(self) }
    }

    private struct Log {
        var begun: [Int] = []
        var completed: Set<Int> = []
    }

    /// The checker knows only the holders of its own names.
    static let name = "scripted"

    /// The number of permits or resources.
    private let capacity: Int
    private let log = Mutex(Log())

    init(capacity: Int) { self.capacity = capacity }

    /// The processes, in the order of their grants.
    var begun: [Int] { log.withLock { $0.begun } }
    /// The processes that have kept their locks for the whole time.
    var completed: Set<Int> { log.withLock { $0.completed } }

    func start(_ kind: Kind, in process: StoreProcess, for time: Duration, ttl: Duration? = nil) {
        let service = process.service
        let number = process.number
        Task(executorPreference: process.threads) {
            // A failure shows in the log.
            try? await self.hold(kind, service, LockOptions(ttl: ttl)) {
                self.log.withLock { $0.begun.append(number) }
                try await service.clock.sleep(until: service.clock.now.advanced(by: time))
                self.log.withLock { _ = $0.completed.insert(number) }
            }
        }
    }

    private func hold(
        _ kind: Kind,
        _ service: LockService,
        _ options: LockOptions,
        _ body: @escaping @Sendable () async throws -> Void
    ) async throws {
        let name = Self.name
        let permit = try service.semaphore(name, permits: capacity, options: options).permit
        switch kind {
        case .exclusive:
            try await service.lock(name, options: options).withLock { _ in try await body() }
        case .reader:
            try await service.readWriteLock(name, options: options).withReadLock { _ in try await body() }
        case .permit:
            try await permit.withLock { _ in try await body() }
        case .pool:
            let pool = try service.pool(name, of: 0..<capacity, options: options)
            try await pool.withResource { _, _ in try await body() }
        case .group:
            try await service.lock(all: [name, "\(name)-too"], options: options).withLock { _ in try await body() }
        case .election:
            try await service.election(name, ttl: options.ttl).lead { _ in try await body() }
        case .detached:
            let lease = try await permit.acquire().detach()
            try await service.withLease(lease) { _ in try await body() }
            try await service.release(lease)
        }
    }
}
