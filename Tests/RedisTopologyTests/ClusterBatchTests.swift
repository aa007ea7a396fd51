import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport
@testable import RedisTestSupport

/// Requests for names of one hash slot that leave together.
@Suite struct ClusterBatchTests {
    private static let tag = "{batch}"

    /// Sends a batch, on which the proxy before the primary acts. After the fault all its locks have to be granted.
    private func expectGrants(
        in cluster: TestCluster,
        isReplyLost: Bool = false,
        despite fault: (_ letGo: () -> Void) async throws -> Void
    ) async throws {
        try await TopologyProxies.with(cluster) { proxies in
            let store = try proxies.store(cluster.url)
            try await closing(LockService.quiet(store)) { _ in
                let primary = try await cluster.primary(of: Self.tag)
                try await primary.must("SCRIPT", "LOAD", Script.free.source)
                _ = try await store.status(of: LockName(Self.tag))
                let rule = try proxies.before(primary).when(isReplyLost ? .cutBeforeReply : .holdRequest) {
                    $0.runs(.free) && $0.text(2) == "12"
                }
                let requests = try (0..<4).map { try BatchedRequests.request("\(Self.tag)\($0)") }
                let attempts = await BatchedRequests.send(requests, to: store)
                try await rule.happened()
                try await fault { rule.letGo() }
                for (request, attempt) in zip(requests, attempts) {
                    guard case .granted(let grant) = try await attempt.value else { throw TestFailure("no grant") }
                    let holders = try await store.status(of: request.claim.name).holders
                    #expect(holders.map(\.owner) == [request.claim.owner] && holders.map(\.token) == [grant.token])
                    #expect(try await store.release(request.claim) == .removed)
                }
            }
        }
    }

    @Test func `A batch survives a lost reply, a slot that moves, and a failover`() async throws {
        try await TestCluster.with { cluster in
            try await expectGrants(in: cluster, isReplyLost: true) { _ in }
            try await expectGrants(in: cluster) { letGo in
                try await cluster.migrate(Self.tag, to: cluster.otherPrimary(than: Self.tag))
                letGo()
            }
            try await expectGrants(in: cluster) { letGo in
                try await cluster.migrate(Self.tag, to: cluster.otherPrimary(than: Self.tag)) { letGo() }
            }
            try await expectGrants(in: cluster) { letGo in
                _ = try await cluster.failOver(Self.tag)
                letGo()
            }
            #expect(try await cluster.remainsOfLocks().isEmpty)
        }
    }
}
