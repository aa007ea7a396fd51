import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

@Suite struct ZooKeeperConformanceTests {
    @Test(arguments: ZooKeeperRecipe.allCases, StoreConformance.checks)
    func `The store passes each check of the conformance suite`(_ recipe: ZooKeeperRecipe, _ check: ConformanceCheck)
        async throws
    {
        guard check.name == "forcedRelease.signal" else { return try await run(check, with: recipe) }
        // A holder has 250 ms to read the notice in its node. After a longer stall it can only see a removal.
        try await waitUntil("a holder that reads its notice in time") {
            do {
                try await run(check, with: recipe)
                return true
            } catch let failure as ConformanceFailure where failure.seen == "[\(LossReason.removed)]" {
                return false
            }
        }
    }

    private func run(_ check: ConformanceCheck, with recipe: ZooKeeperRecipe) async throws {
        let server = try await SharedZooKeeper.server()
        let path = SharedZooKeeper.freshPath()
        try await ZooKeeperProxy.with(ports: [server.port]) { proxy in
            let network = ProxyNetwork(proxy)
            var fixture = StoreFixture {
                let address = "127.0.0.1:\(network.nextPort(server.port))"
                return try ZooKeeperStore("zookeeper://\(address)\(path)?recipe=\(recipe.rawValue)&session-timeout=9s")
            }
            fixture.rounds = 10
            fixture.limit = waitTimeout
            fixture.network = network
            let outcome = try await check.run(on: fixture)
            try outcome.cancelTestIfSkipped()
        }
    }
}
