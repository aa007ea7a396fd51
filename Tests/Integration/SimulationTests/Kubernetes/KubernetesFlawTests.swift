import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake

/// Simulations are worth something only if mistakes are found.
@Suite(.serialized, .ownThread) struct KubernetesFlawTests {
    @Test(arguments: KubernetesFlaw.allCases)
    func `The checker finds each flaw that is injected into the Kubernetes client`(_ flaw: KubernetesFlaw) async throws
    {
        let found = await KubernetesSimulation.first(of: 0..<1_000, with: flaw) { _ in true }
        let failed = try #require(found, "the flaw was not found")
        print("\(flaw) is found with seed \(failed.seed): \(failed.violation ?? "")")
    }
}
