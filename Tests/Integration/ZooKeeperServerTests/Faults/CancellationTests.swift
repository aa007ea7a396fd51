import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// Tasks that are cancelled while a request is under way: none of their nodes remains, and no claim waits for them.
@Suite(.timeLimit(.minutes(10))) struct CancellationTests {
    /// What all acquires of a test have in common.
    struct Way: Sendable {
        var recipe = ZooKeeperRecipe.curator
        var hasDirectory = true
        var isPatient = true
        /// How many requests it takes at least.
        var requests: Int
    }

    private static let ways = [
        Way(requests: 2), Way(hasDirectory: false, requests: 5), Way(isPatient: false, requests: 2),
        Way(recipe: .both, requests: 5), Way(recipe: .both, hasDirectory: false, requests: 8),
    ]

    /// Where a task was when it was cancelled.
    private enum Place {
        case request
        case queue
        /// It had ended already, with this.
        case end(Lease?)
    }

    /// Holds a request back, cancels what sent it, waits for that to end, and lets the request go.
    ///
    /// - Parameters:
    ///   - scene: Where.
    ///   - moment: When to cancel.
    ///   - number: Which of the requests for the lock, from 1.
    ///   - name: The name of the lock.
    ///   - way: How it is acquired.
    ///   - wake: Called once it is queued; makes the wait end. Without it, it is cancelled in the queue at the latest.
    /// - Returns: Where it was when it was cancelled.
    /// - Throws: What has come of it, if that is not a cancellation.
    private func acquire(
        in scene: ZooKeeperScene,
        cancelled moment: RequestMoment,
        _ number: Int,
        _ name: String,
        _ way: Way,
        wake: (@Sendable () async -> Void)? = nil
    ) async throws -> Place {
        let rule = scene.proxy.when(nil, nth: number, moment.hold()) { $0.contains("/\(name)") }
        let (hasQueued, hasEnded) = (Latch<Void>(), Latch<Void>())
        let lock = try scene.service.lock(name)
        let task = Task {
            defer { hasEnded.open(()) }
            guard way.isPatient else { return try await lock.tryAcquire() }
            return try await lock.acquire { _ in hasQueued.open(()) }
        }
        defer { rule.letGo() }
        try await waitUntil("a request, or a rest") {
            rule.count > 0 || hasEnded.current != nil || hasQueued.current != nil
        }
        if hasQueued.current != nil, rule.count == 0, let wake {
            await wake()
            try await waitUntil("a request, or the end") { rule.count > 0 || hasEnded.current != nil }
        }
        if hasEnded.current != nil { return .end(try await task.value) }
        let place = rule.count > 0 ? Place.request : .queue
        task.cancel()
        await task.result.expectCancelled()
        return place
    }

    @Test(arguments: RequestMoment.allCases, ways)
    func `A free lock, at each request`(_ moment: RequestMoment, _ way: Way) async throws {
        try await ZooKeeperScene.with(.init(recipe: way.recipe)) { scene in
            for number in 1...20 {
                let name = "lock-no-\(number)."
                if way.hasDirectory { try await scene.server.inspector().create("\(scene.root)/\(name)") }
                let place = try await acquire(in: scene, cancelled: moment, number, name, way)
                guard case .end(let lease) = place else {
                    try await scene.waitUntilRemaining(0)
                    try await scene.other.lock(name).expectFree()
                    continue
                }
                #expect(await lease?.release() == .released)
                #expect(number > way.requests)
                return try await scene.expectHealthy()
            }
            Issue.record("it was cancelled each time")
        }
    }

    @Test(arguments: RequestMoment.allCases, ways)
    func `A lock that is taken, at each request until it is queued or given up`(
        _ moment: RequestMoment,
        _ way: Way
    ) async throws {
        try await ZooKeeperScene.with(.init(recipe: way.recipe)) { scene in
            for number in 1...20 {
                let name = "lock-no-\(number)."
                let holder = try await scene.other.lock(name).acquire()
                let place = try await acquire(in: scene, cancelled: moment, number, name, way)
                try await scene.waitUntilNothingIsWatched()
                let next = try await scene.other.lock(name).queue()
                #expect(holder.state == .held)
                #expect(await holder.release() == .released)
                try await next.turn(after: holder)
                try await scene.waitUntilRemaining(0)
                if case .request = place { continue }
                if case .end(let lease) = place { #expect(lease == nil && !way.isPatient) }
                return try await scene.expectHealthy()
            }
            Issue.record("it was cancelled each time")
        }
    }

    @Test(arguments: RequestMoment.allCases, [ZooKeeperRecipe.curator, .both])
    func `A waiter that is woken, at each request from then on`(_ moment: RequestMoment, _ recipe: ZooKeeperRecipe)
        async throws
    {
        try await ZooKeeperScene.with(.init(recipe: recipe)) { scene in
            for number in 1...20 {
                let name = "lock-no-\(number)."
                let holder = try await scene.other.lock(name).acquire()
                let place = try await acquire(in: scene, cancelled: moment, number, name, Way(requests: 0)) {
                    await holder.release()
                }
                if case .request = place {
                    await holder.release()
                    try await scene.waitUntilRemaining(0)
                    #expect(try await scene.other.lock(name).expectFree().fencingToken > holder.fencingToken)
                    continue
                }
                guard case .end(let found) = place else { break }
                let lease = try #require(found)
                #expect(lease.fencingToken > holder.fencingToken)
                return try await scene.finish(lease)
            }
            Issue.record("it was cancelled each time")
        }
    }

    /// Why a waiter has to queue anew.
    enum Misfortune: CaseIterable {
        /// An operator deletes its node.
        case nodeDeleted
        /// Its session ends.
        case sessionEnded
    }

    @Test(arguments: RequestMoment.allCases, Misfortune.allCases)
    func `A waiter that has lost its node, while it queues anew`(
        _ moment: RequestMoment,
        _ misfortune: Misfortune
    ) async throws {
        try await ZooKeeperScene.with { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            let node = try #require(try await scene.contenders().last)
            let rule = scene.proxy.when(.create2, moment.hold())
            switch misfortune {
            case .nodeDeleted: try await scene.server.inspector().delete(node.path)
            case .sessionEnded: try await scene.endSession()
            }
            let next = try await scene.otherLock.queue()
            await holder.release()
            try await rule.happened()
            waiter.cancel()
            await waiter.result.expectCancelled()
            rule.letGo()
            try await scene.finish(next.value(after: holder))
        }
    }

    @Test(arguments: RequestMoment.allCases)
    func `The release of two nodes goes on all the same`(_ moment: RequestMoment) async throws {
        try await ZooKeeperScene.with(.init(recipe: .both)) { try await $0.expectReleaseDespiteCancellation(moment) }
    }

    @Test func `A claim that waits for a while, again and again, leaves no watch behind`() async throws {
        try await ZooKeeperScene.with { scene in
            let holder = try await scene.otherLock.acquire()
            for _ in 0..<5 {
                await #expect(throws: LockError.self) {
                    _ = try await scene.lock.acquire(timeout: .milliseconds(50))
                }
            }
            try await scene.waitUntilNothingIsWatched()
            try await scene.waitUntilRemaining(1)
            try await scene.finish(holder)
        }
    }
}
