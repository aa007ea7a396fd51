import DistributedLocks
import DistributedLocksTesting
import Synchronization
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// A lock of every kind, each with a waiter, in one outage.
struct LostHolderScene {
    private enum Kind: String, CaseIterable {
        case exclusive, writer, readers, permits, pool, group, election, detached, reservation
    }

    private static let long = LockOptions(ttl: longLease)
    /// The names with a long placeholder and a waiter.
    private static let protectedNames = """
        SELECT name FROM dlock.locks WHERE pid IS NULL AND expires > now() + '5 min'
        INTERSECT SELECT name FROM dlock.locks WHERE state = 'waits'
        """

    private let holder: LockService
    private let waiter: LockService
    private let waiterStore: PostgresStore

    static func with(_ url: String, _ body: (LostHolderScene) async throws -> Void) async throws {
        let store = try PostgresStore(url)
        try await closing(all: [LockService(PostgresStore(url)), LockService(store)]) { services in
            try await body(LostHolderScene(holder: services[0], waiter: services[1], waiterStore: store))
        }
    }

    /// Takes the first of two claims on each lock that has several holders.
    func holdFirstHalves() async throws {
        for kind in [Kind.readers, .permits, .pool] {
            for lease in try await hold(kind) { _ = try await lease.detach() }
        }
    }

    /// Takes the other claims, queues the waiters, and expects that they still wait after the outage.
    func expectProtection(in schema: TestSchema, after outage: () async throws -> Void) async throws {
        var leases: [Lease] = []
        for kind in Kind.allCases { leases += try await hold(kind) }
        let names = Set(Kind.allCases.map(\.rawValue))
        let started = Recorder<String>()
        try await withThrowingDiscardingTaskGroup { group in
            for kind in Kind.allCases {
                group.addTask {
                    try await takeTurn(kind)
                    started.add(kind.rawValue)
                }
            }
            try await waitUntil("all waiters") { namesWithSeenHolders == names }
            try await outage()

            let database = try await schema.connect(as: "admin")
            var protected: Set<String> = []
            try await waitUntil("the placeholders", details: { "(missing: \(names.subtracting(protected)))" }) {
                protected = Set(try await database.run(Self.protectedNames))
                return protected.union(started.all) == names
            }
            #expect(started.all.isEmpty)

            try await database.run("LOCK dlock.clients; UPDATE dlock.claims SET expires = 0 WHERE held AND ttl > 300e6")
            try await waitUntil("all turns", details: { "(so far: \(started.all))" }) { Set(started.all) == names }
        }
        for lease in leases { await lease.release() }
    }

    private var namesWithSeenHolders: Set<String> {
        let queued = waiterStore.client.positions.withLock { $0.values.filter { $0.holders != nil } }
        let watched = waiterStore.client.watched.withLock { Array($0.sightings.keys) }
        return Set(queued.map(\.claim.name.text) + watched.map(\.text))
    }

    private func hold(_ kind: Kind) async throws -> [Lease] {
        let name = kind.rawValue
        switch kind {
        case .exclusive, .writer, .election:
            return [try await holder.lock(name, options: Self.long).acquire()]
        case .readers:
            return [try await holder.lock(name, in: .shared, options: Self.long).acquire()]
        case .permits:
            return [try await holder.lock(name, in: .permit(of: 2), options: Self.long).acquire()]
        case .pool:
            let pool = try PoolLocks(holder, LockName(name), resources: ["0", "1"], options: Self.long)
            return try await pool.acquire(.none).leases
        case .group:
            return try await holder.lock(all: [name, "other"], options: Self.long).acquire().leases
        case .detached:
            _ = try await holder.lock(name).acquire().detach(ttl: longLease)
            return []
        case .reservation:
            _ = try await holder.pool(name, of: 0...1).reserve(count: 2, ttl: longLease)
            return []
        }
    }

    private func takeTurn(_ kind: Kind) async throws {
        let name = kind.rawValue
        switch kind {
        case .exclusive, .readers, .detached: try await waiter.lock(name).withLock { _ in }
        case .writer: try await waiter.lock(name, in: .shared).withLock { _ in }
        case .permits: try await waiter.lock(name, in: .permit(of: 2)).withLock { _ in }
        case .pool, .reservation: try await waiter.pool(name, of: 0...1).withResource { _, _ in }
        case .group: try await waiter.lock(all: [name, "other"]).withLock { _ in }
        case .election: try await waiter.election(name).lead { _ in }
        }
    }
}
