import Foundation
import TestSupport
import Testing

@testable import DistributedLocks
@testable import PostgresLocks
@testable import ServerSupport

/// Job marks, sequences, detached leases and long minimum holds wait for each standby that has a replication slot.
@Suite struct StandbyTests {
    private func withClient(_ url: String, _ body: (LockService) async throws -> Void) async throws {
        var configuration = LockConfiguration()
        configuration.ttl = .seconds(6)
        configuration.logger = .quiet
        try await closing(LockService(try PostgresStore(url, logger: .quiet), configuration: configuration), body)
    }

    @Test(arguments: PostgresKind.forSlowTests)
    func `A write waits for a standby that is behind, and so survives a failover`(_ kind: PostgresKind) async throws {
        try await TestPostgres.withPair(kind, isSynchronous: false, slot: "second") { primary, standby, link in
            try await StoreKind.postgres.diagnose(primary.schema.url()).expect(.ok, "failover", saying: "slot")
            try await closing(LockService(try PostgresStore(primary.schema.patientURL()))) { client in
                link.stall()
                try await client.lock("plain").expectFree()
                let hasBegun = Shared(false)
                let job = Task { try await client.lock("job").once(in: "1") { _ in hasBegun.withLock { $0 = true } } }
                try await primary.schema.waitFor(["1"], from: "SELECT count(*) FROM dlock.notes")
                #expect(!hasBegun.withLock { $0 })
                link.flow()
                _ = try await job.value
                #expect(hasBegun.withLock { $0 })
            }
            try await primary.crash()
            try await standby.schema.sql("SELECT pg_promote()")
            try await closing(LockService(try PostgresStore(standby.schema.patientURL()))) { client in
                let run = try await client.lock("job").lastRun()
                #expect(run != nil)
            }
        }
    }

    @Test func `A standby that stays behind fails each write, which is undone, unless durability is off`() async throws
    {
        try await TestPostgres.withPair(isSynchronous: false, slot: "second") { primary, _, link in
            try await primary.schema.sql("ALTER SYSTEM SET wal_sender_timeout = 0")
            try await primary.schema.sql("SELECT pg_reload_conf()")
            link.stall()
            let writes: [RememberedWrite] = [.mark, .sequence, .detachedLease]
            try await withThrowingDiscardingTaskGroup { group in
                for write in writes {
                    group.addTask {
                        var schema = primary.newSchema()
                        try await schema.install()
                        schema.usualOptions = ["connect-wait=2s"]
                        try await withClient(schema.url()) { client in
                            await expectError("storeFailed", saying: "slot second", "durability=off") {
                                try await write.make(client) { Issue.record("the work has begun") }
                            }
                            try await waitUntil("the former state") { try await !write.isRemembered(client) }
                        }
                        try await withClient(schema.url("durability=off")) { client in
                            try await write.make(client)
                            let isRemembered = try await write.isRemembered(client)
                            #expect(isRemembered)
                        }
                    }
                }
            }
            try await StoreKind.postgres.diagnose(primary.schema.url()).expect(.warning, "standbys", saying: "second")
        }
    }

    @Test func `No write waits for an archiver, a base backup or an unused slot`() async throws {
        try await TestPostgres.with { server in
            let folder = TemporaryFolder()
            try await server.schema.sql(
                "SELECT pg_create_physical_replication_slot(slot, true) FROM unnest('{archive,unused}'::name[]) slot"
            )
            let source = ["--host=127.0.0.1", "--port=\(server.port)", "--username=admin"]
            let archive = [server.program("pg_receivewal"), "--slot=archive", "-D", folder.path]
            let backup = [
                server.program("pg_basebackup"), "--create-slot", "--slot=backup", "--checkpoint=fast",
                "--max-rate=32k",
                "-D", folder.file("backup"),
            ]
            let tools = try [archive, backup].map { try RunningProcess($0 + source) }
            try await server.schema.waitFor(["2"], from: "SELECT count(*) FROM pg_replication_slots WHERE active")
            try await closing(LockService(try PostgresStore(server.schema.patientURL()))) { client in
                try await RememberedWrite.mark.make(client)
            }
            #expect(try await server.schema.sql("SELECT slot FROM dlock.standbys()") == [])
            withExtendedLifetime(tools) {}
        }
    }
}
