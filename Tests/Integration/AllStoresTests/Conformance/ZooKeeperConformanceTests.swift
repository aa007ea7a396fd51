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
