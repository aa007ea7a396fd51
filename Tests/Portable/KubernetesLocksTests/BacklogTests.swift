import DistributedLocks
import Testing

@testable import KubernetesLocks

/// A request to the Kubernetes API server can time out while it waits for a pooled connection (`missedTurn`). If the
/// server answered other requests meanwhile, that is only a backlog in this client. It is retried without backoff,
/// since the request has cost the server nothing.
@Suite struct BacklogTests {
    @Test func `A timeout in the connection pool is an outage only if the server was silent meanwhile`() {
        let start = LeaseClock.Instant(offset: .zero)
        let now = start.advanced(by: .seconds(5))
        var health = ServerHealth()
        health.answered(.update, sent: start, at: start)
        #expect(health.missedTurn(since: start, store: "s").kind == .outage)

        health.answered(.update, sent: now, at: now)
        let failure = health.missedTurn(since: start, store: "s")
        #expect(failure.kind == .backlog)
        var retries = RetryPolicy(isPatient: true, random: .system)
        #expect(retries.retryTime(after: failure, at: now) == now)
    }
}
