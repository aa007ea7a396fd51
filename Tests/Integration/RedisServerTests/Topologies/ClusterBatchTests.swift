import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Requests that leave together: for names of one hash slot, or for the permits of one name.
@Suite struct ClusterBatchTests {
    private static let tag = "{batch}"

    /// Sends a batch, on which the proxy before the primary acts. After the fault all its locks have to be granted.
    private func expectGrants(
        _ mode: LockMode,
        in cluster: TestRedisCluster,
        isReplyLost: Bool = false,
        despite fault: (_ letGo: () -> Void) async throws -> Void
    ) async throws {
        try await TopologyProxies.with(cluster) { proxies in
            let store = try proxies.store(cluster.url + TestRedisServer.noPause)
            try await closing(LockService.quiet(store)) { _ in
                let primary = try await cluster.primary(of: Self.tag)
                let script = mode == .exclusive ? Script.free : .share
                try await primary.must("SCRIPT", "LOAD", script.source)
                _ = try await store.status(of: LockName(Self.tag))
                let rule = try proxies.before(primary).when(isReplyLost ? .cutBeforeReply : .holdRequest) {
                    // All four requests are in it.
                    $0.runs(script) && (mode == .exclusive ? $0.text(2) == "12" : $0.words.count == 23)
                }
                let requests = try (0..<4).map {
                    try BatchedRequests.request(mode == .exclusive ? "\(Self.tag)\($0)" : Self.tag, mode)
                }
                let attempts = await BatchedRequests.send(requests, to: store)
                try await rule.happened()
                try await fault { rule.letGo() }
                var grants: [Grant] = []
                for attempt in attempts {
                    guard case .granted(let grant) = try await attempt.value else { throw TestFailure("no grant") }
                    grants.append(grant)
                }
                for (name, grants) in Dictionary(grouping: grants, by: \.claim.name) {
                    let holders = try await store.status(of: name).holders
                    #expect(holders.count == grants.count && Set(grants.map(\.token)).count == grants.count)
                    for grant in grants {
                        #expect(holders.contains { $0.owner == grant.claim.owner && $0.token == grant.token })
                    }
                }
                for request in requests { #expect(try await store.release(request.claim) == .removed) }
            }
        }
    }

    @Test(arguments: [LockMode.exclusive, .permit(of: 4)])
    func `A batch survives a lost reply, a slot that moves, and a failover`(_ mode: LockMode) async throws {
        try await TestRedisCluster.with { cluster in
            try await expectGrants(mode, in: cluster, isReplyLost: true) { _ in }
            try await expectGrants(mode, in: cluster) { letGo in
                try await cluster.migrate(Self.tag, to: cluster.otherPrimary(than: Self.tag))
                letGo()
            }
            try await expectGrants(mode, in: cluster) { letGo in
                try await cluster.migrate(Self.tag, to: cluster.otherPrimary(than: Self.tag)) { letGo() }
            }
            try await expectGrants(mode, in: cluster) { letGo in
                _ = try await cluster.failOver(Self.tag)
                letGo()
            }
            #expect(try await cluster.remainsOfLocks().isEmpty)
        }
    }
}
