import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperFake
@testable import ZooKeeperLocks

extension EnsembleTests {
    @Suite struct FullSessionEndTests {
        @Test func `Servers read the end of a session at the default limit, also without extra buffer`() async throws {
            let options = TestZooKeeperServer.Options(properties: ["zookeeper.jute.maxbuffer.extrasize": "1024"])
            try await TestEnsemble.with(options) { ensemble in
                let leader = try await ensemble.leader()
                let store = try ZooKeeperStore("zookeeper://\(ensemble.addresses)/locks?timeout=30s")
                try await closing(LockService.quiet(store)) { service in
                    let leases = try await service.fillSession()
                    #expect(leases.count == 325)
                    #expect(try await leader.number("zk_ephemerals_count") == leases.count)
                    // It deletes no node itself, so the servers write the same transaction as for an expiry.
                    await store.close()
                }

                // The followers read the transaction from the leader, and a restarted server from its log.
                for server in ensemble.servers {
                    try await waitUntil("the nodes to go") {
                        try await server.reply(to: "mntr").contains("zk_ephemerals_count\t0")
                    }
                }
                let follower = try #require(try await ensemble.followers().first)
                try await follower.restart()
                #expect(ensemble.servers.allSatisfy { !$0.log.contains("Unreasonable length") })
            }
        }
    }
}
