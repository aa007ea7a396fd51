import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import RedisLocks
@testable import RedisServerSupport

@Suite struct CancellationTests {
    @Test(arguments: RequestMoment.allCases, ["HELLO", "CLIENT", "SUBSCRIBE", "PUBLISH"])
    func `A task is cancelled while it connects`(_ moment: RequestMoment, _ command: String) async throws {
        try await FaultScene.with(isConnected: false) { scene in
            try await scene.cancel(moment, { $0.name == command }) { try await scene.lock.acquire() }.expectCancelled()
            try await scene.expectHealthy()
        }
    }

    @Test(arguments: RequestMoment.allCases, [true, false])
    func `A request to the store itself is cancelled at once`(_ moment: RequestMoment, _ isTaken: Bool) async throws {
        try await FaultScene.with { scene in
            let obstacle = isTaken ? try await scene.otherLock.acquire() : nil
            let request = try FaultScene.request()
            let result = try await scene.cancel(moment, { $0.runs(.acquire) }) {
                try await scene.store.acquire(request)
            }
            result.expectCancelled()
            try await waitUntil("a release") { (try? await scene.store.release(request.claim)) != nil }
            #expect(try await scene.store.release(request.claim) == .notFound)
            try await scene.waitUntilQueued(0)
            #expect(try await scene.remains() == (isTaken ? [FaultScene.name] : []))
            await obstacle?.release()
            try await scene.expectHealthy(after: obstacle?.fencingToken)
        }
    }

    @Test(arguments: RequestMoment.allCases, [true, false])
    func `A request that waits, or does not, is cancelled`(_ moment: RequestMoment, _ isTaken: Bool) async throws {
        try await FaultScene.with { scene in
            let obstacle = isTaken ? try await scene.otherLock.acquire() : nil
            try await scene.cancel(moment, { $0.runs(.acquire) }) { try await scene.lock.acquire() }.expectCancelled()
            try await scene.waitUntilQueued(0)
            try await scene.cancel(moment, { $0.runs(.acquire) }) { try await scene.lock.tryAcquire() }
                .expectCancelled()
            await obstacle?.release()
            try await scene.expectHealthy(after: obstacle?.fencingToken)
        }
    }

    @Test func `A waiter in the queue is cancelled`() async throws {
        try await FaultScene.with { scene in
            let obstacle = try await scene.otherLock.acquire()
            let tasks = (0..<5).map { _ in Task { try await scene.lock.acquire() } }
            try await scene.waitUntilQueued(5)
            for task in tasks { task.cancel() }
            for task in tasks { await task.result.expectCancelled() }
            // Their keys and fields are removed before they end.
            #expect(try await scene.remains() == [FaultScene.name])
            await obstacle.release()
            try await scene.expectHealthy(after: obstacle.fencingToken)
        }
    }

    @Test(arguments: RequestMoment.allCases)
    func `A waiter is cancelled while its heartbeat is under way`(_ moment: RequestMoment) async throws {
        try await FaultScene.with { scene in
            let obstacle = try await scene.otherLock.acquire()
            try await scene.cancel(moment, { $0.runs(.heartbeat) }) { try await scene.lock.acquire() }.expectCancelled()
            try await scene.waitUntilQueued(0)
            await obstacle.release()
            try await scene.expectHealthy(after: obstacle.fencingToken)
        }
    }

    @Test(arguments: RequestMoment.allCases)
    func `A waiter is cancelled while it leaves the queue after its time`(_ moment: RequestMoment) async throws {
        try await FaultScene.with { scene in
            let obstacle = try await scene.otherLock.acquire()
            let result = try await scene.cancel(moment, { $0.runs(.release) }) {
                try await scene.lock.acquire(timeout: .milliseconds(100))
            }
            #expect(throws: (any Error).self) { try result.get() }
            try await scene.waitUntilQueued(0)
            await obstacle.release()
            try await scene.expectHealthy(after: obstacle.fencingToken)
        }
    }

    @Test func `A waiter is cancelled in the moment of the grant`() async throws {
        try await FaultScene.with { scene in
            let obstacle = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue(timeout: nil)
            scene.proxy.stall(.replies)
            await obstacle.release()
            try #require(
                try await scene.remains() == [FaultScene.name],
                "it is the waiter's now, who does not know yet"
            )
            waiter.cancel()
            let result = await waiter.result
            scene.proxy.flow()
            result.expectCancelled()
            try await scene.expectHealthy(after: obstacle.fencingToken)
        }
    }

    @Test(arguments: RequestMoment.allCases)
    func `A holder is cancelled during a renewal, and gives the lock back`(_ moment: RequestMoment) async throws {
        try await FaultScene.with { scene in
            let result = try await scene.cancel(moment, { $0.runs(.renew) }) {
                try await scene.lock.withLock { _ in try await Task.sleep(for: .seconds(60)) }
            }
            #expect(throws: (any Error).self) { try result.get() }
            try await scene.expectHealthy()
        }
    }

    @Test(arguments: RequestMoment.allCases)
    func `A release goes on after the cancellation of its task`(_ moment: RequestMoment) async throws {
        try await FaultScene.with { scene in
            try await scene.expectReleaseDespiteCancellation(moment) { $0.runs(.free) }
        }
    }

    @Test func `A task that is cancelled from the start sends nothing`() async throws {
        try await FaultScene.with(isConnected: false) { scene in
            await scene.expectNoRequest { try await scene.lock.acquire() }
            await scene.expectNoRequest { try await scene.store.acquire(FaultScene.request()) }
        }
    }
}
