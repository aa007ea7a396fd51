import Testing

@testable import DLockCommands
@testable import DistributedLocks
@testable import PostgresLocks

@Suite struct SafeLeaseTests {
    /// The longest pause between two attempts to connect: see docs/reference/outages.md.
    private static let reconnect = Duration.seconds(1)

    @Test func `The doctor's lease is the shortest with which a command outlasts PgBouncer's pause`() {
        let leases = stride(from: 5, through: 120, by: 5).map { Duration.seconds($0) }
        #expect(leases.first(where: outlastsPause) == LoginRetryRule.shortestSafeLease)
    }

    /// At worst, the pause begins when a renewal is due.
    private func outlastsPause(_ ttl: Duration) -> Bool {
        let pace = RenewalPace(ttl: ttl)
        let confirmed = LeaseClock.continuous.now
        let failed = confirmed.advanced(by: pace.interval)
        let renewed = failed.advanced(by: LoginRetryRule.defaultPause + Self.reconnect + pace.retry)
        var plan = LossPlan(start: confirmed, holdLimit: nil)
        let end = LeaseTerm(ttl: ttl).deadline(confirmedBySending: confirmed)
        plan.leaseChanged(to: .unconfirmed(until: end), at: failed)
        return plan.orders(at: renewed).isEmpty
    }
}
