import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport

@Suite struct LostReplyTests {
    @Test(arguments: NetworkFault.basic, LostReply.allCases)
    func `A request survives the loss`(_ fault: NetworkFault, _ step: LostReply) async throws {
        let script: Script =
            switch step {
            case .acquire, .tryFree, .tryBusy: .acquire
            case .release: .free
            case .handOver, .withdrawal: .release
            case .status: .status
            }
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            try await scene.survive(fault, in: step) { $0.runs(script) }
        }
    }

    @Test func `The old token of a repeated acquire does not let other old tokens count on`() async throws {
        try await FaultScene.with { scene in
            let lease = try await NetworkFault.replyLost.strike(in: scene, { $0.runs(.acquire) }) {
                try await scene.lock.acquire(timeout: .seconds(20))
            }.get()
            // What a replica that lagged knew of another name.
            try await scene.server.must("SET", "{b}:dlock:fence", "\(lease.number + 1)")
            let time = try await scene.server.time()
            #expect(try await scene.service.lock("b").acquire().number >= time)
        }
    }

    @Test(arguments: NetworkFault.basic)
    func `An acquire that queues survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            // With a lease that outlasts the test also on a busy machine.
            let patient = LockService(try RedisStore(scene.server.url))
            let obstacle = try await patient.lock(FaultScene.name).acquire()
            let release = Task {
                guard fault != .replyLate else { return }
                try await scene.waitUntilQueued(1)
                await obstacle.release()
            }
            let outcome = try await fault.strike(in: scene, { $0.runs(.acquire) }) {
                try await scene.lock.acquire(timeout: .seconds(10))
            }
            if fault == .replyLate {
                // The waiter has asked again, and no client has released the lock.
                #expect(outcome.errorKind == "timedOut")
                try await scene.waitUntilQueued(0)
                await obstacle.release()
                return try await scene.expectHealthy(after: obstacle.fencingToken)
            }
            try await release.value
            let lease = try outcome.get()
            #expect(lease.fencingToken > obstacle.fencingToken && obstacle.state == .released)
            try await scene.finish(lease)
        }
    }

    @Test(arguments: NetworkFault.basic)
    func `A renewal survives the loss, and the lease goes on`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout, ttl: .seconds(3)) { scene in
            let lease = try await scene.lock.acquire()
            try await fault.strike(in: scene, { $0.runs(.renew) }) {}
            scene.proxy.forget()
            try await scene.waitFor(.renew, times: 2)
            #expect(lease.loss == nil)
            #expect(try await scene.otherLock.tryAcquire() == nil)
            try await scene.finish(lease)
        }
    }

    @Test(arguments: NetworkFault.basic)
    func `The heartbeat of a waiter survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let obstacle = try await scene.otherLock.acquire()
            let waiter = Task { try await scene.lock.acquire(timeout: .seconds(10)) }
            try await fault.strike(in: scene, { $0.runs(.heartbeat) }) {}
            scene.proxy.forget()
            try await scene.waitFor(.heartbeat)
            await obstacle.release()
            try await scene.finish(waiter.value(after: obstacle))
        }
    }

    @Test func `A waiter without a connection is granted the lock`() async throws {
        try await FaultScene.with { scene in
            let obstacle = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue(timeout: .seconds(10))
            scene.proxy.refuse()
            scene.proxy.cut()
            try await waitUntil("the end of the connections") { scene.proxy.connectionCount == 0 }
            await obstacle.release()
            try scene.proxy.accept()
            try await scene.finish(waiter.value(after: obstacle))
        }
    }

    @Test(arguments: NetworkFault.basic)
    func `A forced release survives the loss`(_ fault: NetworkFault) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout) { scene in
            let victim = try await scene.otherLock.acquire()
            let outcome = try await fault.strike(in: scene, { $0.runs(.force) }) {
                try await scene.service.forceRelease(FaultScene.name)
            }
            #expect(outcome.errorKind == "unreachable")
            if fault == .requestLost {
                try await victim.waitUntilConfirmed()
                await victim.release()
            } else {
                try await waitUntil("the loss") { victim.loss == .revoked }
            }
            try await scene.expectHealthy(after: victim.fencingToken)
            #expect(try await scene.service.forceRelease(FaultScene.name).isEmpty)
        }
    }

    @Test(arguments: NetworkFault.basic, ["HELLO", "CLIENT", "SUBSCRIBE", "PUBLISH"])
    func `The first connection is opened in spite of the loss`(_ fault: NetworkFault, _ command: String) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout, isConnected: false) { scene in
            let outcome = try await fault.strike(in: scene, { $0.name == command }) {
                try await scene.lock.acquire(timeout: .seconds(5))
            }
            try await scene.finish(outcome.get())
        }
    }

    @Test(arguments: NetworkFault.basic, ["HELLO", "SUBSCRIBE"])
    func `Another connection is opened in spite of the loss while a lock is held`(
        _ fault: NetworkFault,
        _ command: String
    ) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout, ttl: .seconds(3)) { scene in
            let lease = try await scene.lock.acquire()
            try await fault.strike(in: scene, { $0.name == command }) { scene.proxy.cut() }
            scene.proxy.forget()
            try await scene.waitFor(.renew)
            #expect(lease.loss == nil)
            try await scene.finish(lease)
        }
    }

    @Test(arguments: NetworkFault.basic, [true, false])
    func `The watch on a held lock survives the loss`(_ fault: NetworkFault, _ isAnnounced: Bool) async throws {
        try await FaultScene.with(requestTimeout: fault.requestTimeout, ttl: .seconds(3)) { scene in
            let lease = try await scene.lock.acquire()
            try await fault.strike(
                in: scene,
                { isAnnounced ? $0.name == "CLIENT" && $0.text(1) == "CACHING" : $0.runs(.renew) }
            ) {}
            scene.proxy.forget()
            try await scene.waitFor(.renew)
            #expect(lease.loss == nil)
            try await scene.server.command(["DEL", FaultScene.name])
            try await waitUntil("the loss") { lease.loss == .removed }
            await lease.release()
            try await scene.expectHealthy(after: lease.fencingToken)
        }
    }
}
