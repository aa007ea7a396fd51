import DistributedLocks
import NetworkSupport
import Testing

@testable import KubernetesLocks

/// `ServerHealth` classifies a failure by the client's earlier experience with its Kubernetes API server. It also
/// records when an outage or stall has ended (`lastRecovery`), since waiters then need time for a heartbeat before they
/// are removed from a queue.
@Suite struct ServerHealthTests {
    private var health = ServerHealth()

    private func time(_ second: Int) -> LeaseClock.Instant { LeaseClock.Instant(offset: .seconds(second)) }

    private mutating func fail(_ cause: ConnectionFailure, at second: Int) -> APIFailure.Kind {
        health.connectionFailed(cause, wasOpen: false, store: "s", at: time(second)).kind
    }

    /// Within 10 s of an outage, a denial probably comes from a server that is starting, and counts as part of the
    /// outage. Later it is treated like a 401.
    @Test mutating func `The denial of a proxy is final only until its login has worked`() {
        #expect(fail(.proxyLogin, at: 0) == .final)
        health.connected()
        health.answered(.get, sent: time(1), at: time(1))
        #expect(fail(ConnectionFailure(.passing, "closed"), at: 20) == .outage)
        #expect(fail(.proxyLogin, at: 26) == .outage)
        #expect(fail(.proxyLogin, at: 31) == .unauthorized)
    }

    @Test mutating func `An outage of the API server ends with its first reply`() {
        _ = fail(ConnectionFailure(.passing, "closed"), at: 0)
        health.answered(.update, sent: time(1), at: time(5))
        health.answered(.get, sent: time(6), at: time(6))
        #expect(health.lastRecovery == time(5))
    }

    /// A read of a second or more is slow. A link that is always slow is no stall.
    @Test mutating func `A slow read counts as a server stall only after a quick one`() {
        health.answered(.get, sent: time(0), at: time(2))
        health.answered(.get, sent: time(3), at: time(3))
        #expect(health.lastRecovery == nil)
        health.answered(.get, sent: time(4), at: time(6))
        health.answered(.get, sent: time(7), at: time(9))
        #expect(health.lastRecovery == time(6))
    }
}
