import DistributedLocks
import Foundation
import PostgresLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Many processes with the plain URL, through failovers to asynchronous standbys with slots. No fault excuses a second
/// holder, a repeated job or a sequence out of order. Only `scripts/chaos` runs this.
@Suite(.enabled(if: ProcessInfo.processInfo.environment["DLOCK_CHAOS_SERVER"] != nil))
struct PostgresDefaultsChaosTests {
    @Test func `Two failovers to standbys that lack the last grants`() async throws {
        try await TestPostgres.with { first in
            try await first.schema.install()
            try await first.withStandby(slot: "second") { second, firstLink in
                try await second.withStandby(slot: "third") { third, secondLink in
                    let url = first.schema.url(at: [first, second, third].map(\.address).joined(separator: ","))
                    var options = ChaosOptions()
                    options.processes = 6
                    options.ttl = .seconds(6)
                    // Their number of turns is planned for a run of the given length.
                    options.hasClients = false
                    options.livenessLimit = .seconds(120)
                    try await ChaosRun.run(
                        at: [ChaosPlace(url)],
                        options,
                        script: [
                            failover(from: first, to: second, firstLink, at: url),
                            failover(from: second, to: third, secondLink, at: url),
                        ],
                        faults: [],
                        remains: { try await third.schema.sql("SELECT name, state FROM dlock.locks") }
                    ).check()
                }
            }
        }
    }

    private func failover(from primary: TestPostgres, to standby: TestPostgres, _ link: StreamProxy, at url: String)
        -> ChaosFault
    {
        ChaosFault("a failover to a standby that was cut off", loss: .recentChanges) { _ in
            // Both servers see some work first.
            try await Task.sleep(for: .seconds(10))
            link.stall()
            try await Task.sleep(for: .seconds(3))
            try await primary.crash()
            link.end()
            try await standby.schema.sql("SELECT pg_promote()")
            try await closing(LockService(try PostgresStore(url, logger: .quiet))) { client in
                try await waitForSuccess(of: "a grant") { try await client.lock("probe").acquire().release() }
            }
        }
    }
}
