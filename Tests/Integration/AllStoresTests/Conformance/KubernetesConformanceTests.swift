import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@testable import KubernetesLocks
@testable import ServerSupport

@Suite struct KubernetesConformanceTests {
    private static let namespace = Task { try await TestNamespace() }

    /// Go ignores a preloaded clock, so `LeaseTests` has the clocks that go back.
    @Test(arguments: StoreConformance.checks)
    func conforms(_ check: ConformanceCheck) async throws {
        let cluster = try await TestCluster.shared()
        let namespace = try await Self.namespace.value
        try await FaultProxy<ProxiedHTTP>.with(cluster) { proxy in
            let network = ProxyNetwork(proxy)
            var fixture = StoreFixture {
                let port = check.name.hasPrefix("late.") ? network.nextPort(cluster.port) : cluster.port
                let store = try KubernetesStore(
                    .isolated(namespace.url(at: "https://127.0.0.1:\(port)", "clock-margin=0&timeout=20s"))
                )
                try await store.awaitConnection(for: LockName("any"), waitLimit: .unlimited)
                return store
            }
            (fixture.shortTTL, fixture.slack, fixture.limit) = (.seconds(2), .seconds(5), waitTimeout)
            (fixture.observation, fixture.rounds, fixture.network) = (.milliseconds(200), sized(5, soak: 50), network)
            // `Date` has whole seconds.
            if check.name == "notes.time" { fixture.observation = .milliseconds(1_100) }
            guard check.name == "deadlines.past" else { return try await check.run(on: fixture).cancelTestIfSkipped() }
            // The client allows this answer half a second, however often the check retries. A slow spell of the API
            // server can outlast all those retries.
            try await waitUntil("an answer in time") {
                do {
                    try await check.run(on: fixture).cancelTestIfSkipped()
                    return true
                } catch let failure as ConformanceFailure where failure.seen.hasPrefix("the error timed out after") {
                    return false
                }
            }
        }
    }
}
