import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

@Suite struct NetworkFaultTests {
    @Test(arguments: [NetworkFault.requestLost, .replyLost], ["acquire", "heartbeat"])
    func `A waiter is served in its turn although its request is cut`(_ fault: NetworkFault, _ operation: String)
        async throws
    {
        try await PostgresScene.withPostgres { scene in
            let holder = try await scene.otherLock.acquire()
            let lock = try scene.service.lock(PostgresScene.name, options: LockOptions(ttl: .seconds(15)))
            let first = try await fault.strike(in: scene, { $0.has(operation) }, during: { try await lock.queue() })
                .get()
            let second = try await scene.otherLock.queue()
            try await waitUntil("both waiters on their connections") {
                try await scene.schema.sql("TABLE dlock.clients").count == 1
                    ? try await scene.other.status(of: PostgresScene.name).waiters.count == 2 : false
            }
            await holder.release()
            try await scene.finish(second.value(after: first.turn(after: holder)))
        }
    }

    @Test(arguments: [NetworkFault.requestLost, .replyLost], ["renew", "mode", "write-note", "note", "watch", "list"])
    func `A repeatable request is retried on the next connection`(_ fault: NetworkFault, _ operation: String)
        async throws
    {
        try await PostgresScene.withPostgres(timeout: .seconds(20)) { scene in
            let (store, lease) = (scene.store, try await scene.service.readWriteLock(PostgresScene.name).read.acquire())
            let claim = LockClaim(name: lease.name, mode: .exclusive, owner: lease.owner)
            try await fault.strike(in: scene, { $0.has(operation) }) {
                #expect(try await lease.tryUpgrade())
                guard case .confirmed = await store.renew([RenewalRequest(claim: claim, ttl: .seconds(30))]).first
                else {
                    throw TestFailure("the lease was not renewed")
                }
                #expect(try await store.writeNote([1, 2], under: claim, keptFor: .seconds(60)))
                #expect(try await store.note(of: claim.name).bytes == [1, 2])
                #expect(try await store.status(of: claim.name, raising: ChangeSignal()).holders.count == 1)
                #expect(try await store.list().first?.holders.map(\.token) == [lease.fencingToken])
            }.get()
            try await scene.finish(lease)
        }
    }
}
