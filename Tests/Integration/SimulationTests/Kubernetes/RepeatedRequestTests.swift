import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import DistributedLocks
@testable import KubernetesFake

@Suite(.ownThread) struct RepeatedRequestTests {
    /// The server's clock is known only to a second, so the entry of such a lease often seems to have expired.
    @Test func `A holder that repeats its request keeps its token under a lease of half a second`() throws {
        let simulation = KubernetesSimulation(script: KubernetesConditions(storm: .seconds(10)))
        let claim = LockClaim(name: try LockName("repeated"), mode: .exclusive, owner: OwnerID(high: 1, low: 1))
        let request = LockRequest(claim: claim, holder: Holder(host: "web"), ttl: .milliseconds(500), waitLimit: .none)
        let tokens = Recorder<FencingToken>()

        simulation.at(.zero, 0) { process in
            let store = process.service.store
            Task(executorPreference: process.threads) {
                for _ in 0..<30 {
                    if case .granted(let grant) = try await store.acquire(request) { tokens.add(grant.token) }
                    try await store.clock.sleep(for: .milliseconds(100))
                }
            }
        }
        simulation.run()

        #expect(simulation.violation == nil)
        #expect(tokens.count == 30)
        #expect(Set(tokens.all).count == 1)
    }
}
