import DistributedLocks
import NetworkSupport
import Testing

@testable import KubernetesLocks

@Suite struct ServerHealthTests {
    private var health = ServerHealth()

    private func time(_ second: Int) -> LeaseClock.Instant { LeaseClock.Instant(offset: .seconds(second)) }

    private mutating func fail(_ cause: ConnectionFailure, at second: Int) -> APIFailure.Kind {
        health.connectionFailed(cause, wasOpen: false, store: "s", at: time(second)).kind
    }

    @Test mutating func `The denial of a proxy is final only until its login has worked`() {
        #expect(fail(.proxyLogin, at: 0) == .final)
        health.connected()
        health.answered(at: time(1))
        #expect(fail(ConnectionFailure(.passing, "closed"), at: 20) == .outage)
        #expect(fail(.proxyLogin, at: 26) == .outage)
        #expect(fail(.proxyLogin, at: 31) == .unauthorized)
    }
}
