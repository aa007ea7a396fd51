import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A leader gives up with `resign()`. Called from another task than that of the leader's body, it cancels the body, but
/// the lock must stay held until the body returns, or two leaders would work at once. The campaign (the call of `lead`)
/// then competes for another term.
///
/// `scene` has a service on a manual clock, and a scripted store that grants everything and records its calls.
@Suite(.timeLimit(.minutes(10))) struct ResignationTests {
    private let scene = ServiceScene()
    private let terms = Recorder<Leadership>()
    private let cancellations = Recorder<Bool>()
    private let cleanup = Gate()

    /// Records its cancellation, but returns only when the test opens `cleanup`.
    private func slowWork() async throws {
        await withTaskCancellationHandler {
            await cleanup.pass()
        } onCancel: {
            cancellations.add(true)
        }
        try Task.checkCancellation()
    }

    /// Runs `body` in the first term. The second term ends the campaign, with the number of terms.
    private func lead(_ body: @escaping @Sendable (Leadership) async throws -> Void) async throws
        -> (campaign: Task<Int, any Error>, leadership: Leadership)
    {
        let election = try scene.service.election("a")
        let campaign = Task {
            try await election.lead { leadership in
                terms.add(leadership)
                if terms.count == 1 { try await body(leadership) }
                return terms.count
            }
        }
        await scene.clock.settle { terms.count == 1 }
        return (campaign, try #require(terms.all.first))
    }

    @Test func `Resigning from another task cancels the body, whose lock is renewed until it returns`() async throws {
        let (campaign, leadership) = try await lead { _ in try await slowWork() }
        await leadership.resign()
        await leadership.resign()
        #expect(await scene.clock.settle { cancellations.count == 1 })
        #expect(leadership.lease.state == .released)
        #expect(throws: LockError.released(leadership.lease.name)) { try leadership.checkLeading() }

        await scene.advance(to: 100)
        #expect(scene.store.released.count == 0)
        #expect(try #require(leadership.lease.validUntil) > .at(100))
        cleanup.open()
        #expect(try await campaign.value == 2)
        #expect(scene.store.released.count == 2)
        #expect(scene.warnings.isEmpty)
    }

    @Test func `Resigning from a task that the body has started cancels the body, and keeps its lock`() async throws {
        let (campaign, _) = try await lead { leadership in
            await Task { await leadership.resign() }.value
            #expect(Task.isCancelled)
            #expect(scene.store.released.count == 0)
        }
        #expect(try await campaign.value == 2)
    }

    @Test func `After resigning, a cleanup that asks for the same name does not wait for itself`() async throws {
        let lock = try scene.lock(options: LockOptions(reentrant: true))
        let (campaign, _) = try await lead { leadership in
            await Task { await leadership.resign() }.value
            let cleanup = Task { try await lock.withLock { _ in } }
            await #expect(throws: LockError.released(lock.name)) { try await cleanup.value }
        }
        #expect(try await campaign.value == 2)
    }

    @Test func `Resigning from the body's own task releases at once, and does not cancel the body`() async throws {
        let (campaign, _) = try await lead { leadership in
            await leadership.resign()
            #expect(!Task.isCancelled)
            #expect(scene.store.released.count == 1)
        }
        #expect(try await campaign.value == 2)
    }

    @Test func `Closing after a resignation does not take the lock from the body`() async throws {
        let (campaign, leadership) = try await lead { _ in try await slowWork() }
        await leadership.resign()
        await scene.advance(until: Task { await scene.service.close() })
        #expect(scene.store.released.count == 0)
        cleanup.open()
        await #expect(throws: LockError.closed(store: scene.store.label)) { try await campaign.value }
        #expect(scene.store.released.count == 1)
    }

    @Test func `Resigning during closing does not take the lock from the body`() async throws {
        let (campaign, leadership) = try await lead { _ in try await slowWork() }
        await scene.advance(until: Task { await scene.service.close() })
        await leadership.resign()
        await scene.settle()
        #expect(scene.store.released.count == 0)
        cleanup.open()
        await #expect(throws: LockError.closed(store: scene.store.label)) { try await campaign.value }
    }

    @Test func `A campaign that is cancelled after a resignation ends without another term`() async throws {
        let (campaign, leadership) = try await lead { _ in try await slowWork() }
        await leadership.resign()
        campaign.cancel()
        cleanup.open()
        await #expect(throws: CancellationError.self) { try await campaign.value }
        #expect(scene.store.acquired.count == 1)
        #expect(scene.store.released.count == 1)
    }

    @Test func `Resigning also cancels a re-entrant body in a task that outlives the leader's`() async throws {
        let lock = try scene.lock(options: LockOptions(reentrant: true))
        let hasJoined = Gate()
        let (campaign, leadership) = try await lead { _ in
            Task {
                try await lock.withLock { _ in
                    hasJoined.open()
                    try await slowWork()
                }
            }
            try await Latch<Void>().value()
        }
        await hasJoined.pass()
        await leadership.resign()
        #expect(await scene.clock.settle { cancellations.count == 1 })
        // The scripted store grants the second term at once.
        #expect(try await campaign.value == 2)
        for _ in 0..<10 { await Task { await leadership.resign() }.value }
        #expect(leadership.lease.record.result == nil)
        cleanup.open()
        #expect(try await leadership.lease.record.released.value() == .released)
    }
}
