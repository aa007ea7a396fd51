import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks

@Suite struct LostReplyTests {
    @Test(arguments: NetworkFault.allCases)
    func `An acquire of a free lock survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let lock = try scene.lock
            let outcome = try await fault.strike(in: scene, { $0.runs(.acquire) }) {
                try await lock.acquire(timeout: .seconds(5))
            }
            let lease = try outcome.get()
            #expect(lease.state == .held)
            #expect(try await scene.otherLock.tryAcquire() == nil)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(
        arguments: NetworkFault.allCases,
        [true, false]
    )
    func `An acquire that does not wait survives the loss, for a free lock and for a busy lock`(
        _ fault: NetworkFault,
        _ isTaken: Bool
    ) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let lock = try scene.lock
            let obstacle = isTaken ? try await scene.otherLock.acquire() : nil
            let outcome = try await fault.strike(in: scene, { $0.runs(.acquire) }) { try await lock.tryAcquire() }
            if fault == .replyLate {
                #expect(outcome.lockError?.kind == "unreachable")
            } else {
                let lease = try outcome.get()
                #expect((lease == nil) == isTaken)
                await lease?.release()
            }
            await obstacle?.release()
            try await scene.expectHealthy(after: obstacle?.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `An acquire that queues survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let lock = try scene.lock
            // With a lease that outlasts the test also on a busy machine.
            let patient = FaultScene.makeService(
                try StoreScene.patientStore(port: scene.server.port),
                ttl: .seconds(30)
            )
            let obstacle = try await patient.lock(FaultScene.name).acquire()
            let release = Task {
                guard fault != .replyLate else { return }
                try await scene.waitUntilQueued(1)
                await obstacle.release()
            }
            let outcome = try await fault.strike(in: scene, { $0.runs(.acquire) }) {
                try await lock.acquire(timeout: .seconds(10))
            }
            if fault == .replyLate {
                // The waiter has asked again, and no client has released the lock.
                #expect(outcome.lockError?.kind == "timedOut")
                try await scene.waitUntilQueued(0)
                await obstacle.release()
                return try await scene.expectHealthy(after: obstacle.fencingToken)
            }
            try await release.value
            let lease = try outcome.get()
            #expect(lease.fencingToken > obstacle.fencingToken && obstacle.state == .released)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `A release that frees the lock survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let lease = try await scene.lock.acquire()
            let result = try await fault.strike(in: scene, { $0.runs(.free) }) { await lease.release() }.get()
            #expect(result == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `A release that hands the lock over survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let lease = try await scene.lock.acquire()
            let otherLock = try scene.otherLock
            let next = Task { try await otherLock.acquire(timeout: .seconds(10)) }
            try await scene.waitUntilQueued(1)
            let result = try await fault.strike(in: scene, { $0.runs(.release) }) { await lease.release() }.get()
            #expect(result == .released)
            let following = try await next.value
            #expect(following.fencingToken > lease.fencingToken && following.state == .held)
            // A repeated release must not release the lock of another owner.
            #expect(try await scene.lock.tryAcquire() == nil)
            #expect(await following.release() == .released)
            try await scene.expectHealthy(after: following.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `The withdrawal of a waiter survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let lock = try scene.lock
            let obstacle = try await scene.otherLock.acquire()
            let outcome = try await fault.strike(in: scene, { $0.runs(.release) }) {
                try await lock.acquire(timeout: .milliseconds(200))
            }
            let kind = outcome.lockError?.kind
            #expect(kind == "timedOut" || kind == "unreachable", "\(outcome)")
            try await scene.waitUntilQueued(0)
            try await obstacle.waitUntilConfirmed()
            await obstacle.release()
            try await scene.expectHealthy(after: obstacle.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `A renewal survives the loss, and the lease goes on`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let service = FaultScene.makeService(scene.store, ttl: .seconds(3))
            let lease = try await service.lock(FaultScene.name).acquire()
            _ = try await fault.strike(in: scene, { $0.runs(.renew) }) {}
            scene.proxy.forget()
            try await waitUntil("the next renewals") { scene.proxy.commands.count { $0.runs(.renew) } >= 2 }
            #expect(lease.state.lossReason == nil)
            #expect(try await scene.otherLock.tryAcquire() == nil)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `The heartbeat of a waiter survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let lock = try scene.lock
            let obstacle = try await scene.otherLock.acquire()
            let waiter = Task { try await lock.acquire(timeout: .seconds(10)) }
            _ = try await fault.strike(in: scene, { $0.runs(.heartbeat) }) {}
            scene.proxy.forget()
            try await waitUntil("the next beat") { scene.proxy.commands.contains { $0.runs(.heartbeat) } }
            await obstacle.release()
            let lease = try await waiter.value
            #expect(lease.fencingToken > obstacle.fencingToken)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test func `A waiter without a connection is granted the lock`() async throws {
        try await FaultScene.with { scene in
            let lock = try scene.lock
            let obstacle = try await scene.otherLock.acquire()
            let waiter = Task { try await lock.acquire(timeout: .seconds(10)) }
            try await scene.waitUntilQueued(1)
            scene.proxy.refuse()
            scene.proxy.cut()
            try await waitUntil("the end of the connections") { scene.proxy.connectionCount == 0 }
            await obstacle.release()
            try scene.proxy.accept()
            let lease = try await waiter.value
            #expect(lease.fencingToken > obstacle.fencingToken)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `A status request survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let obstacle = try await scene.otherLock.acquire()
            let service = scene.service
            let outcome = try await fault.strike(in: scene, { $0.runs(.status) }) {
                try await service.status(of: FaultScene.name)
            }
            // The request changes nothing, so it was repeated, unless its time had ended.
            #expect(outcome.lockError?.kind == (fault == .replyLate ? "unreachable" : nil))
            try await waitUntil("a status") {
                guard let status = try? await service.status(of: FaultScene.name) else { return false }
                return status.holders.count == 1
            }
            try await obstacle.waitUntilConfirmed()
            await obstacle.release()
            try await scene.expectHealthy(after: obstacle.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases)
    func `A forced release survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let victim = try await scene.otherLock.acquire()
            let service = scene.service
            let outcome = try await fault.strike(in: scene, { $0.runs(.force) }) {
                try await service.forceRelease(FaultScene.name)
            }
            #expect(outcome.lockError?.kind == "unreachable")
            if fault == .requestLost {
                try await victim.waitUntilConfirmed()
                await victim.release()
            } else {
                try await waitUntil("the loss") { victim.state.lossReason == .revoked }
            }
            try await scene.expectHealthy(after: victim.fencingToken)
            #expect(try await service.forceRelease(FaultScene.name).isEmpty)
        }
    }

    @Test(
        arguments: NetworkFault.allCases,
        ["HELLO", "CLIENT", "SUBSCRIBE", "PUBLISH"]
    )
    func `The first connection is opened in spite of the loss`(_ fault: NetworkFault, _ command: String) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout, isConnected: false) { scene in
            let lock = try scene.lock
            let outcome = try await fault.strike(in: scene, { $0.name == command }) {
                try await lock.acquire(timeout: .seconds(5))
            }
            let lease = try outcome.get()
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases, ["HELLO", "SUBSCRIBE"])
    func `Another connection is opened in spite of the loss while a lock is held`(
        _ fault: NetworkFault,
        _ command: String
    ) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let service = FaultScene.makeService(scene.store, ttl: .seconds(3))
            let lease = try await service.lock(FaultScene.name).acquire()
            let proxy = scene.proxy
            _ = try await fault.strike(in: scene, { $0.name == command }) { proxy.cut() }
            proxy.forget()
            try await waitUntil("a renewal") { proxy.commands.contains { $0.runs(.renew) } }
            #expect(lease.state.lossReason == nil)
            #expect(await lease.release() == .released)
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }

    @Test(arguments: NetworkFault.allCases, [true, false])
    func `The watch on a held lock survives the loss`(_ fault: NetworkFault, _ isAnnounced: Bool) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let service = FaultScene.makeService(scene.store, ttl: .seconds(3))
            let lease = try await service.lock(FaultScene.name).acquire()
            _ = try await fault.strike(
                in: scene,
                { isAnnounced ? $0.name == "CLIENT" && $0.text(1) == "CACHING" : $0.runs(.renew) }
            ) {}
            scene.proxy.forget()
            try await waitUntil("the next watch") { scene.proxy.commands.contains { $0.runs(.renew) } }
            #expect(lease.state.lossReason == nil)
            try await scene.server.command(["DEL", FaultScene.name])
            try await waitUntil("the loss") { lease.state.lossReason == .removed }
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }
}
