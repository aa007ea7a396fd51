import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport

@Suite struct ListTests {
    @Test func `A list reads the claims of all names together`() async throws {
        let options = SceneOptions(session: .seconds(60), requestTimeout: waitTimeout)
        try await ZooKeeperScene.with(options) { scene in
            let holder = LockService(try ZooKeeperScene.makeStore(port: scene.target.port, scene.root, options))
            try await withCleanup({ await holder.close() }) {
                var leases: [Lease] = []
                for number in 0..<10 {
                    leases.append(try await holder.lock("lock-\(number)").acquire())
                    let permit = try holder.semaphore("semaphore-\(number)", permits: 2).permit
                    leases.append(try await permit.acquire())
                    leases.append(try await permit.acquire())
                }
                scene.proxy.forget()
                let statuses = try await scene.store.list()

                // Reads of several nodes: queues, their claims, lists of permits, permits, and mutexes.
                #expect(scene.proxy.counts[.other] == 5)
                #expect(scene.proxy.counts[.getData] == nil)
                #expect(statuses.count == 20)
                for status in statuses {
                    let tokens = leases.filter { $0.name == status.name }.map(\.fencingToken)
                    #expect(status.holders.map(\.token) == tokens)
                }
                for lease in leases { await lease.release() }
            }
        }
    }
}
