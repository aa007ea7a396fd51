import NetworkSupport
import TestSupport
import Testing

@testable import DistributedLocks
@testable import ServerSupport

/// A client cannot tell a slow reply from a dead connection. It must wait for the one, and replace the other.
@Suite(.timeLimit(.minutes(10))) struct SilentServerTests {
    /// ZooKeeper's session and the watches of Kubernetes have limits of their own.
    private static let stores: [TestedStore] = [.redis, .postgres]

    @Test(arguments: stores)
    func `The first request succeeds after a gateway has forgotten the idle connection`(_ store: TestedStore)
        async throws
    {
        try await store.withScene(client: ClientOptions(requestTimeout: .seconds(24))) { scene in
            try await scene.service.lock("job").expectFree()
            try await Task.sleep(for: IdleRule.idleTime + .seconds(1))
            scene.forgetConnections()
            try await scene.service.lock("job").expectFree()
        }
    }

    @Test(arguments: stores)
    func `A renewal that takes longer than the usual timeout counts, if the URL allows that`(_ store: TestedStore)
        async throws
    {
        try await store.withScene(client: ClientOptions(requestTimeout: .seconds(60))) { scene in
            let lease = try await scene.service.lock("job").acquire()
            scene.network.delay(.requests, by: .seconds(6))
            let renewal = await scene.service.store.renew([RenewalRequest(claim: lease.record.claim, ttl: .seconds(30))]
            )[0]
            scene.network.delay(.requests, by: .zero)
            if case .confirmed = renewal {} else { Issue.record("\(renewal)") }
            await lease.release()
        }
    }
}

extension Scene {
    fileprivate func forgetConnections() { proxy.stallPresentConnections() }
}
