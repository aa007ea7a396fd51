import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

/// A proxy loses one request or reply of a Redis client, or delays one reply past the timeout (`NetworkFault.basic`).
/// That must cost no holder its lease, and leave the lock usable.
///
/// `strike` applies the fault to the first command that its first closure matches, runs the second closure, and waits
/// until the fault has happened. `scene.lock` goes through the proxy, and `otherLock` is the same lock of a second
/// client. `expectHealthy` checks that both can take it, with growing tokens; `finish` releases a lease first.
/// `proxy.forget()` clears the record of commands, so that `waitFor` waits for a new one.
@Suite struct LostReplyTests {
    /// A fencing token (`number`) must be at least the server's time in microseconds, since the stored last token can
    /// be stale after a failover. A repeated acquire returns the token of its first attempt. This test catches a client
    /// that takes that old token for a recent time, and lets the server count on from any last token above it.
    @Test func `After a repeated acquire, a stale last token of another name still yields to the server's clock`()
        async throws
    {
        try await RedisScene.with { scene in
            let lease = try await NetworkFault.replyLost.strike(in: scene, { $0.runs(.acquire) }) {
                try await scene.lock.acquire(timeout: waitTimeout)
            }.get()
            // Imitates a failover to a lagging replica: the last token of "b" is just above the old token, but in the
            // past.
            try await scene.server.must("SET", "{b}:dlock:fence", "\(lease.number + 1)")
            let time = try await scene.server.time()
            #expect(try await scene.service.lock("b").acquire().number >= time)
        }
    }

    /// The client cannot tell whether the forced release took effect, and does not repeat it.
    @Test(arguments: NetworkFault.basic)
    func `A forced release that loses its request or reply fails as unreachable, and the lock stays usable`(
        _ fault: NetworkFault
    ) async throws {
        try await RedisScene.with(requestTimeout: fault.requestTimeout) { scene in
            let victim = try await scene.otherLock.acquire()
            let outcome = try await fault.strike(in: scene, { $0.runs(.force) }) {
                try await scene.service.forceRelease(RedisScene.name)
            }
            #expect(outcome.errorKind == "unreachable")
            if fault == .requestLost {
                try await victim.waitUntilConfirmed()
                await victim.release()
            } else {
                try await waitUntil("the loss") { victim.loss == .revoked }
            }
            try await scene.expectHealthy(after: victim.fencingToken)
            #expect(try await scene.service.forceRelease(RedisScene.name).isEmpty)
        }
    }

    /// The handshake subscribes to the client's channel, and publishes a probe message there.
    @Test(arguments: NetworkFault.basic, ["CLIENT", "SUBSCRIBE", "PUBLISH"])
    func `The first connection is opened although a request or reply of its handshake is lost`(
        _ fault: NetworkFault,
        _ command: String
    ) async throws {
        try await RedisScene.with(requestTimeout: fault.requestTimeout, isConnected: false) { scene in
            let outcome = try await fault.strike(in: scene, { $0.name == command }) {
                try await scene.lock.acquire(timeout: waitTimeout)
            }
            try await scene.finish(outcome.get())
        }
    }

    @Test(arguments: NetworkFault.basic, ["HELLO", "SUBSCRIBE"])
    func `A holder reconnects although a request or reply of the handshake is lost`(
        _ fault: NetworkFault,
        _ command: String
    ) async throws {
        try await RedisScene.with(requestTimeout: fault.requestTimeout, ttl: .seconds(12)) { scene in
            let lease = try await scene.lock.acquire()
            try await fault.strike(in: scene, { $0.name == command }) { scene.proxy.cut() }
            scene.proxy.forget()
            try await scene.waitFor(.renew)
            #expect(lease.loss == nil)
            try await scene.finish(lease)
        }
    }

    /// A holder watches its key by client-side caching: `CLIENT CACHING` announces that the server is to report the
    /// next change of the keys that the following script reads. The fault hits that announcement if `isAnnounced`, and
    /// otherwise the script. The holder must keep its lease, and still notice that its key is deleted.
    @Test(arguments: NetworkFault.basic, [true, false])
    func `The watch on a held lock survives a lost request or reply`(_ fault: NetworkFault, _ isAnnounced: Bool)
        async throws
    {
        try await RedisScene.with(requestTimeout: fault.requestTimeout, ttl: .seconds(12)) { scene in
            let lease = try await scene.lock.acquire()
            try await fault.strike(
                in: scene,
                { isAnnounced ? $0.name == "CLIENT" && $0.text(1) == "CACHING" : $0.runs(.renew) }
            ) {}
            scene.proxy.forget()
            try await scene.waitFor(.renew)
            #expect(lease.loss == nil)
            try await scene.server.command(["DEL", RedisScene.name])
            try await waitUntil("the loss") { lease.loss == .removed }
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }
}
