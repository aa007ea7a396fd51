import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import KubernetesFake

/// Tests the simulation itself: a run without violations means something only if the checker can find real bugs.
///
/// A flaw is a deliberate bug in the client, such as an update that names no version. For each flaw, one of the first
/// 1,000 seeds must give a run that breaks a guarantee of the lock.
@Suite(.serialized, .ownThread) struct KubernetesFlawTests {
    @Test(arguments: KubernetesFlaw.allCases)
    func `The checker finds each flaw that is injected into the Kubernetes client`(_ flaw: KubernetesFlaw) async throws
    {
        let found = await KubernetesSimulation.first(of: 0..<1_000, with: flaw) { _ in true }
        let failed = try #require(found, "the flaw was not found")
        print("\(flaw) is found with seed \(failed.seed): \(failed.violation ?? "")")
    }
}
