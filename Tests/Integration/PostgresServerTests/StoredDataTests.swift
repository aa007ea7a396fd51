import DistributedLocks
import DistributedLocksTesting
import Foundation
import PostgresLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Today's client on the data of earlier versions, after the upgrade of the schema: see `Tests/StoredData`.
@Suite struct StoredDataTests {
    private static let folder = "4e0df35/postgres"
    private static let ttl = Duration.seconds(600)

    /// What `dlock list` showed.
    private let listed: [ListedStatus]

    init() throws {
        listed = try JSONDecoder().decode(
            [ListedStatus].self,
            from: Data(StoredData.text("\(Self.folder)/list.json").utf8)
        )
    }

    /// Runs a server whose clock starts at the time of the dump, plus an offset.
    private func withData(
        offset: Duration = .zero,
        from folder: String = Self.folder,
        _ body: (LockService, SQLConnection) async throws -> Void
    )
        async throws
    {
        let written = try #require(Int64(StoredData("\(folder)/time").lines[0][0]))
        let clock = try await blocking { try FakeClock() }
        try clock.set(ahead: .microseconds(written - WallClock.system.now.microseconds) + offset)
        try await TestPostgres.with(.system, .init(clock: clock)) { server in
            let database = try await server.schema.connect()
            try await database.run(StoredData.text("\(folder)/schema.sql"))
            try await database.run("DELETE FROM dlock.meta; " + StoredData.text("\(folder)/rows.sql"))
            try await server.schema.upgrade()
            try await closing(LockService(try PostgresStore(server.schema.url()))) { try await body($0, database) }
            withExtendedLifetime(database) {}
        }
    }

    @Test func `Holders, waiters and pools are seen as the version that wrote them saw them`() async throws {
        // The waiters count as alive: they have missed no heartbeat, and their advisory locks are held.
        try await withData(offset: .zero - Self.ttl) { service, database in
            try await database.run("SELECT pg_advisory_lock(presence) FROM dlock.claims")
            let found = try await service.list().map(ListedStatus.init)
            #expect(found == listed && found.count == 10)
        }
    }

    @Test func `Held names and resources stay held`() async throws {
        try await withData { service, _ in
            for name in listed.map(\.name) {
                #expect(try await service.lock(name).withLockIfAvailable { _ in name } == nil)
            }
            // The first waiter of the pool has died.
            _ = try await service.forceRelease("gpu:pool")
            #expect(try await service.pool("gpu", of: 0...1).withResourceIfAvailable { gpu, _ in gpu } == nil)
            #expect(try await service.pool("gpu", of: 0...2).withResourceIfAvailable { gpu, _ in gpu } == 2)
        }
    }

    @Test func `Names are free when the leases of the dead have ended`() async throws {
        try await withData(offset: Self.ttl + .seconds(30)) { (service, _) throws in
            for name in listed.map(\.name) {
                #expect(try await service.lock(name).withLockIfAvailable { _ in name } == name)
            }
            #expect(try await service.list().isEmpty)
        }
    }

    @Test func `Tokens increase although the clock was set back`() async throws {
        try await withData(offset: .seconds(-3_600)) { service, _ in
            for status in listed {
                let last = try #require(status.holders.compactMap(\.token).max())
                _ = try await service.forceRelease(status.name)
                let token = try await service.lock(status.name).withLock(timeout: waitTimeout) { $0.fencingToken }
                #expect(token.rawValue > last, "\(status.name)")
            }
        }
    }

    @Test func `Finished slots and periods are remembered`() async throws {
        try await withData { service, _ in
            let runs = Recorder<String>()
            try await service.lock("nightly").once(per: .seconds(86_400)) { _ in runs.add("nightly") }
            try await service.lock("monthly").once(each: .month, zone: "Europe/Berlin") { _ in runs.add("monthly") }
            for slot in ["2026-11", "2026-12"] {
                try await service.lock("invoices").once(in: slot) { _ in runs.add(slot) }
            }
            #expect(runs.all == ["2026-12"])
            let last = try await service.lock("nightly").lastRun()
            #expect(last?.holder.label == "report" && last?.end?.code == 0)
        }
    }

    @Test func `Detached leases are renewed, guarded and released`() async throws {
        try await withData { service, database in
            let leases = try StoredData("\(Self.folder)/leases").lines.compactMap { DetachedLease($0[0]) }
            #expect(leases.map(\.name.text) == ["deploy", "deploy/read", "deploy/permit"])
            for detached in leases {
                try await service.renew(detached, ttl: Self.ttl * 3)
                #expect(try await service.remainingTime(of: detached) > Self.ttl * 2)
                let lease = try await service.attach(detached)
                #expect(try await database.begin(under: lease))
                try await database.run("COMMIT")
                await lease.release()
                try await waitUntil("the release") { try await service.status(of: lease.name.text).holders.isEmpty }
                #expect(try await !database.begin(under: lease))
            }
        }
    }

    @Test(arguments: StoredScene.commits)
    func `Holders, waiters, pools, sequences and histories of a scene are read whole`(commit: String)
        async throws
    {
        let scene = try StoredScene("\(commit)/postgres")
        try await withData(offset: .zero - Self.ttl, from: scene.folder) { service, database in
            try await database.run("SELECT pg_advisory_lock(presence) FROM dlock.claims")
            try await scene.expectAlive(in: service)
            try await scene.expectDetachedLeases(in: service)
        }
    }

    @Test(arguments: StoredScene.commits)
    func `Sequences, histories and jobs of a scene go on when the leases have ended`(commit: String)
        async throws
    {
        let scene = try StoredScene("\(commit)/postgres")
        try await withData(offset: Self.ttl * 2, from: scene.folder) { service, _ in
            try await scene.expectEnded(in: service)
        }
    }

    @Test(arguments: StoredScene.commits)
    func `Tokens of a scene increase although the clock was set back`(commit: String) async throws {
        let scene = try StoredScene("\(commit)/postgres")
        try await withData(offset: .seconds(-3_600), from: scene.folder) { service, _ in
            try await scene.expectHigherTokensAfterForcedReleases(in: service)
        }
    }
}
