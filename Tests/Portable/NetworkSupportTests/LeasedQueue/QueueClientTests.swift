import DistributedLocks
import DistributedLocksTesting
import Synchronization
import TestSupport
import Testing

@testable import NetworkSupport

@Suite struct QueueClientTests {
    private let store: ScriptedQueueStore
    private let claim: LockClaim
    private var queue: QueueClient { store.queue }

    init() throws {
        store = try ScriptedQueueStore()
        claim = LockClaim(name: try LockName("a"), mode: .exclusive, owner: OwnerID(high: 0, low: 1))
    }

    private func release(after delay: Duration = .zero) async throws -> ClaimRemoval {
        try await queue.release(claim, after: delay, on: store)
    }

    private func failToAcquire(_ failure: RequestFailure) async {
        await #expect(throws: failure) { try await store.acquire(claim) { _ in throw failure } }
    }

    private func attach(isBorrowed: Bool = false) async throws -> Grant? {
        var request = RenewalRequest(claim: claim, ttl: .seconds(60))
        request.isBorrowed = isBorrowed
        return try await queue.attach(request, token: FencingToken(rawValue: 1), on: store) { .confirmed(.unlimited) }
    }

    private func loss(of grant: Grant?) -> LossReason? {
        let loss = Latch<LossReason>()
        grant?.lossSignal?.listen(loss.open)
        return loss.current
    }

    @Test func `A forced release right behind the grant is the reason of the loss`() async throws {
        let grant = try await store.acquire(claim) { record in
            queue.markRevoked(claim.owner)
            return store.grant(record)
        }
        _ = queue.lose(claim.owner)
        #expect(loss(of: grant) == .revoked)
    }

    @Test func `A claim keeps its one record from the request to the release`() async throws {
        let asked = Latch<ClaimRecord>()
        let grant = try await store.acquire(claim) { record in
            asked.open(record)
            // The message comes before the task sees the answer.
            defer { queue.granted(claim.owner, FencingToken(rawValue: 7)) { _ in .believed } }
            return store.enqueue(record)
        }
        #expect(grant?.token.rawValue == 7)
        #expect(queue.holder(claim.owner) === asked.current)
        #expect(queue.hasHolders && !queue.hasWaiters)
        #expect(try await release() == .removed)
        #expect(store.takeCalls() == ["watch", "unwatch", "release"])
        #expect(store.recordCount == 0 && !queue.hasHolders)
        #expect(loss(of: grant) == nil)
    }

    @Test func `A waiter that must ask again repeats its request, and gets that answer`() async throws {
        let requests = Recorder<Void>()
        let grant = try await store.acquire(claim) { record in
            requests.add(())
            guard requests.count == 1 else { return store.grant(record) }
            defer { queue.askAgain(claim.owner) }
            return store.enqueue(record)
        }
        #expect(grant != nil)
        #expect(requests.count == 2)
        #expect(!queue.hasWaiters)
    }

    @Test func `An unavailable claim leaves no record`() async throws {
        #expect(try await store.acquire(claim) { _ in .busy(Contention()) } == nil)
        #expect(store.recordCount == 0)
    }

    @Test func `A claim that never reached the server needs no release`() async throws {
        await failToAcquire(.notSent(""))
        await failToAcquire(.notSent(""))
        #expect(try await release() == .notFound)
        #expect(store.takeCalls().isEmpty && store.recordCount == 0)
    }

    @Test func `A claim needs a release if any request of its owner may have reached the server`() async throws {
        await failToAcquire(.overdue)
        await failToAcquire(.notSent(""))
        #expect(try await release() == .removed)
        #expect(store.takeCalls() == ["release"])
    }

    @Test func `A release ends a wait`() async throws {
        await failToAcquire(.notSent(""))
        let waiter = Task { try await store.acquire(claim, store.enqueue) }
        try await waitUntil("the waiter") { queue.hasWaiters }
        #expect(try await release() == .removed)
        await #expect(throws: CancellationError.self) { try await waiter.value }
        #expect(store.recordCount == 0 && !queue.hasWaiters)
    }

    @Test func `A repeated request replaces the holder when it is granted, and not when it fails`() async throws {
        let first = try await store.acquire(claim, store.grant)
        await failToAcquire(.overdue)
        #expect(queue.holder(claim.owner)?.lossSignal === first?.lossSignal)
        let second = try await store.acquire(claim, store.grant)
        #expect(store.takeCalls() == ["watch", "unwatch", "watch"])
        #expect(queue.lose(claim.owner, .revoked) != nil)
        #expect(loss(of: second) == .revoked)
        #expect(store.recordCount == 0 && !queue.hasHolders)
    }

    @Test func `A holder whose repeated request is queued has lost its lock`() async throws {
        let first = try await store.acquire(claim, store.grant)
        try await store.acquire(claim) { record in
            defer { queue.granted(claim.owner, FencingToken(rawValue: 7)) { _ in .believed } }
            return store.enqueue(record)
        }
        #expect(loss(of: first) == .removed)
        #expect(store.recordCount == 1)
    }

    @Test func `Closing releases a repeated request whose holder has gone`() async throws {
        try await store.acquire(claim, store.grant)
        let closing = Latch<Task<LeaseClock.Instant, Never>>()
        await #expect(throws: LockError.closed(store: queue.label)) {
            try await store.acquire(claim) { record in
                queue.detach(claim.owner, on: store)
                closing.open(Task { await queue.close(on: store) })
                try await waitUntil("closing") { queue.isClosed }
                return store.grant(record)
            }
        }
        _ = await closing.current?.value
        #expect(store.takeCalls() == ["watch", "unwatch", "last release", "last release"])
    }

    @Test func `An attachment does not hide a failed release from closing`() async throws {
        store.releaseFailure.withLock { $0 = .unreachable(store: "", reason: "") }
        await #expect(throws: LockError.self) { try await release() }
        _ = try await attach()
        queue.detach(claim.owner, on: store)
        _ = await queue.close(on: store)
        #expect(store.takeCalls() == ["release", "watch", "unwatch", "last release"])
    }

    @Test func `The leases of an attached claim share its record until the last one is detached`() async throws {
        let first = try await attach()
        #expect(try await attach()?.lossSignal === first?.lossSignal)
        queue.detach(claim.owner, on: store)
        #expect(store.takeCalls() == ["watch"])
        queue.detach(claim.owner, on: store)
        #expect(store.takeCalls() == ["unwatch"] && store.recordCount == 0)
    }

    @Test func `A release is a loss for the leases that have attached the claim`() async throws {
        let grant = try await attach()
        _ = try await release()
        #expect(loss(of: grant) == .ended)
    }

    @Test(arguments: [true, false])
    func `Closing releases a holder, unless it is borrowed`(isBorrowed: Bool) async throws {
        let grant = try await attach(isBorrowed: isBorrowed)
        _ = await queue.close(on: store)
        #expect(loss(of: grant) == .closed)
        #expect(store.takeCalls() == ["watch", "unwatch"] + (isBorrowed ? [] : ["last release"]))
    }

    @Test(arguments: [true, false])
    func `An answer after closing is refused, and its claim is released again`(isGranted: Bool) async throws {
        let closing = Latch<Task<LeaseClock.Instant, Never>>()
        await #expect(throws: LockError.closed(store: queue.label)) {
            try await store.acquire(claim) { record in
                closing.open(Task { await queue.close(on: store) })
                try await waitUntil("the first release") { store.takeCalls() == ["last release"] }
                return isGranted ? store.grant(record) : store.enqueue(record)
            }
        }
        _ = await closing.current?.value
        #expect(store.takeCalls() == ["last release"])
        #expect(store.recordCount == 0 && !queue.hasWaiters)
    }

    @Test func `A holder that knows of a waiter does not try the uncontended release`() async throws {
        try await store.acquire(claim, store.grant)
        try #require(queue.holder(claim.owner)).reportWaiter()
        let record = queue.beginPromptRelease(of: claim.owner, on: store) { _ in }
        #expect(record == nil)
        #expect(queue.hasHolders)
        _ = await queue.close(on: store)
    }

    @Test func `Closing repeats an uncontended release that has no answer yet`() async throws {
        try await store.acquire(claim, store.grant)
        let record = queue.beginPromptRelease(of: claim.owner, on: store) { _ in }
        #expect(record != nil)
        _ = await queue.close(on: store)
        #expect(store.takeCalls() == ["watch", "unwatch", "last release"])
    }

    @Test func `Closing repeats a failed release with the rest of its delay`() async throws {
        store.releaseFailure.withLock { $0 = .unreachable(store: "", reason: "") }
        await #expect(throws: LockError.self) { try await release(after: .seconds(30)) }
        store.clock.jump(by: .seconds(5))
        _ = await queue.close(on: store)
        #expect(store.takeCalls() == ["release", "keep for \(Duration.seconds(25).shortText)"])
    }

    @Test func `A failed release that is not retried is forgotten`() async throws {
        store.releaseFailure.withLock { $0 = .unreachable(store: "", reason: "") }
        await #expect(throws: LockError.self) { try await release() }
        #expect(store.recordCount == 1)
        store.clock.jump(by: .seconds(10))
        try await waitUntil("the end of the record") { store.recordCount == 0 }
    }
}
