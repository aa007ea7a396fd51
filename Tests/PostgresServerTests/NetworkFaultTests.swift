import DistributedLocks
import Foundation
import LinuxTestSupport
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import PostgresServerSupport

@Suite struct NetworkFaultTests {
    @Test(arguments: NetworkFault.allCases, LostReply.allCases)
    func `Each request survives each fault`(_ fault: NetworkFault, _ step: LostReply) async throws {
        let operation =
            switch step {
            case .acquire, .tryFree, .tryBusy: "acquire"
            case .release, .handOver, .withdrawal: "release"
            case .status: "status"
            }
        try await PostgresScene.withPostgres(timeout: fault.requestTimeout) {
            try await $0.survive(fault, in: step) { $0.has(operation) }
        }
    }

    @Test(arguments: [NetworkFault.requestLost, .replyLost], ["acquire", "heartbeat"])
    func `A waiter is served in its turn although its request is cut`(_ fault: NetworkFault, _ operation: String)
        async throws
    {
        try await PostgresScene.withPostgres { scene in
            let holder = try await scene.otherLock.acquire()
            let lock = try scene.service.lock(PostgresScene.name, options: LockOptions(ttl: .seconds(9)))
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

    @Test func `A forced release whose reply is lost does not hit the next holder`() async throws {
        try await PostgresScene.withPostgres { scene in
            let (holder, waiter) = (try await scene.otherLock.acquire(), try await scene.otherLock.queue())
            let outcome = try await NetworkFault.replyLost.strike(in: scene, { $0.has("force") }) {
                try await scene.forceRelease(from: .any)
            }
            #expect(outcome.isUnreachable)
            try await scene.finish(waiter.value(after: holder))
        }
    }

    @Test(arguments: RequestMoment.allCases, [false, true])
    func `A cancelled acquire leaves nothing behind`(_ moment: RequestMoment, isBusy: Bool) async throws {
        try await PostgresScene.withPostgres { scene in
            let holder = isBusy ? try await scene.otherLock.acquire() : nil
            try await scene.cancel(moment, { $0.has("acquire") }, during: { try await scene.lock.acquire() })
                .expectCancelled()
            await holder?.release()
            try await scene.expectHealthy()
        }
    }

    @Test(arguments: RequestMoment.allCases)
    func `A release continues after a cancellation`(_ moment: RequestMoment) async throws {
        try await PostgresScene.withPostgres {
            try await $0.expectReleaseDespiteCancellation(moment) { $0.has("release") }
        }
    }

    @Test func `A holder that is cut off knows of its loss before the next grant`() async throws {
        try await PostgresScene.withPostgres { scene in
            let holder = try await scene.service.lock(PostgresScene.name, options: LockOptions(ttl: .seconds(3)))
                .acquire()
            scene.proxy.stall()
            let next = try await scene.otherLock.acquire(timeout: .seconds(30))
            #expect(holder.loss == .expired)
            scene.proxy.flow()
            try await scene.finish(next)
        }
    }

    @Test func `The lock of a killed process can be released at once`() async throws {
        let url = try await TestSchema.new().url()
        try await expectForcedReleaseOfKilledProcess(at: url) { try PostgresStore(url) }
    }
}
