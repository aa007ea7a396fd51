import DistributedLocks
import Foundation
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

@Suite struct MessageTests {
    @Test func `A waiter gets its grant by a notification, without a request`() async throws {
        try await PostgresScene.withPostgres { scene in
            let (holder, waiter) = (try await scene.otherLock.acquire(), try await scene.lock.queue())
            scene.proxy.stall(.requests)
            await holder.release()
            let lease = try await waiter.value(after: holder)
            scene.proxy.flow()
            #expect(!scene.proxy.requests.contains { $0.has("mail") })
            try await scene.finish(lease)
        }
    }

    @Test func `Forged and outdated notifications grant and revoke nothing`() async throws {
        try await PostgresScene.withPostgres { scene in
            let (holder, waiter) = (try await scene.lock.acquire(), try await scene.lock.queue())
            let nonce = try await scene.schema.sql("SELECT nonce FROM dlock.claims WHERE NOT held")[0]
            for words in [
                "'granted', owner, 7, 1", "'granted', owner, 7, \(nonce)", "'revoked', owner", "'ended', owner",
                "'granted'",
            ] {
                scene.proxy.forget()
                try await scene.schema.sql(
                    """
                    SELECT pg_notify('dlock_' || client, concat_ws(' ', \(words))),
                           pg_notify('dlock_' || client, 'first ' || owner) FROM dlock.claims
                    """
                )
                try await waitUntil("a heartbeat") { scene.proxy.replies.contains { $0.text.contains("places") } }
                #expect(try await scene.service.status(of: PostgresScene.name).waiters.count == 1)
                #expect(scene.store.queue.hasWaiters && holder.state.isValid)
            }
            await holder.release()
            try await scene.finish(waiter.value(after: holder))
        }
    }

    @Test func `A waiter without a connection is passed over, and returns to its place`() async throws {
        try await PostgresScene.withPostgres { scene in
            let (holder, early) = (try await scene.otherLock.acquire(), try await scene.lock.queue())
            let (second, third) = (try await scene.otherLock.queue(), try await scene.otherLock.queue())
            @Sendable func waiters() async throws -> Int {
                try await scene.other.status(of: PostgresScene.name).waiters.count
            }
            let owner = try await scene.schema.sql("SELECT owner FROM dlock.claims WHERE NOT held ORDER BY rank")[0]
            scene.proxy.refuse()
            scene.proxy.cut()
            // Its claim must not expire instead.
            try await scene.schema.sql("UPDATE dlock.claims SET expires = dlock.now() + 900e6 WHERE owner = '\(owner)'")
            try await waitUntil("the end of the presence") { try await waiters() == 2 }
            try await scene.schema.sql("UPDATE dlock.claims SET expires = dlock.now() + 15e6 WHERE owner = '\(owner)'")
            await holder.release()
            let lease = try await second.value(after: holder)
            try scene.proxy.accept()
            try await waitUntil("the return") { try await waiters() == 2 }
            await lease.release()
            try await scene.finish(third.value(after: early.turn(after: lease)))
        }
    }

    @Test func `A release by another client reaches the holder without a renewal`() async throws {
        try await TestSchema.new().withServices { first, second in
            let detached = try await second.lock("a").acquire().detach(ttl: .seconds(86_400))
            let lease = try await first.attach(detached)
            try await second.release(detached)
            try await waitUntil("the loss") { lease.state == .lost(.removed) }
        }
    }

    @Test func `A holder learns of a waiter`() async throws {
        try await TestSchema.new().withServices { first, second in
            let (lease, isAwaited) = (
                try await first.lock("a", options: LockOptions(ttl: .seconds(15))).acquire(), Shared(false)
            )
            lease.onContention { isAwaited.withLock { $0 = true } }
            try await lease.waitForRenewal()
            #expect(!isAwaited.withLock { $0 })
            let waiter = try await second.lock("a").queue()
            try await waitUntil("the signal") { isAwaited.withLock { $0 } }
            await lease.release()
            try await waiter.turn(after: lease)
        }
    }

    @Test func `A bad request does not fail the others of its batch`() async throws {
        try await PostgresScene.withPostgres { scene in
            let (client, name) = (scene.store.client, try LockName("a"))
            let session = try #require(client.session)
            let claim = LockClaim(name: name, mode: .exclusive, owner: OwnerID(from: .system))
            let calls = [Request(.status, name), Request(.note, name), Request(change: claim, to: .permit(of: -5))]
                .map { Call($0, until: client.fixedDeadline, silenceLimit: .seconds(60)) }
            scene.proxy.stall()
            for call in calls { session.send(call) }
            scene.proxy.flow()
            _ = try await calls[1].reply()
            await #expect(throws: PostgresError.self) {
                try await calls[2].reply()
            }
            #expect(scene.proxy.requests.contains { $0.has("note") && $0.has("mode") })
        }
    }

    @Test func `A store that is dropped closes its connection`() async throws {
        let schema = try await TestSchema.new()
        try await FaultProxy<ProxiedPostgres>.with(schema.server) { proxy in
            #expect(try await PostgresStore(schema.url(at: proxy.address)).list().isEmpty)
            try await waitUntil("the end of the connection") { proxy.connectionCount == 0 }
        }
    }
}
