import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// Steps under leases that stay held.
@Suite struct WithLeaseTests {
    private struct StepError: Error {}

    private let clock = ManualClock()
    /// When the bodies of steps have ended.
    private let ends = Recorder<Duration>()
    private let line: FaultyStore
    private let locks: LockService
    /// Another process of the pipeline.
    private let other: LockService

    init() {
        let store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1) ... .seconds(30 * 86_400)))
        line = FaultyStore(store)
        (locks, other) = (LockService(line, configuration: .testing()), LockService(store, configuration: .testing()))
    }

    private func leases(ttl: Duration = .seconds(60)) async throws -> [DetachedLease] {
        try await other.lock(all: ["a", "b"], options: LockOptions(ttl: ttl)).acquire().detach()
    }

    private func step(_ leases: [DetachedLease], seconds: Int) async -> Task<Void, any Error> {
        let task = Task {
            try await locks.withLeases(leases) { _ in
                defer { ends.add(clock.now.offset) }
                try await clock.sleep(for: .seconds(seconds))
            }
        }
        await clock.advance(by: .zero)
        return task
    }

    @Test func `A step outlasts its leases, which then have their whole time again`() async throws {
        let leases = try await leases()
        let step = await step(leases + leases, seconds: 151)
        await clock.advance(by: .seconds(151))
        try await step.value
        for lease in leases { #expect(try await other.remainingTime(of: lease) == .seconds(60)) }
        await clock.advance(by: .seconds(60))
        #expect(try await other.list().isEmpty)
    }

    @Test func `No error, cancellation, failed renewal or closing releases a lease`() async throws {
        let leases = try await leases()
        await #expect(throws: StepError.self) { try await locks.withLease(leases[0]) { _ in throw StepError() } }
        let cancelled = await step(leases, seconds: 100)
        cancelled.cancel()
        await #expect(throws: CancellationError.self) { try await cancelled.value }
        try await locks.withLease(leases[0]) { [line] lease in
            #expect(lease.fencingToken == leases[0].fencingToken)
            try line.inject(.refusal(.denied(store: "s", reason: "no")), into: .renew)
        }
        let closed = await step(leases, seconds: 100)
        // Closing the store would close it for the other process too.
        locks.keeper.closeLeases()
        await #expect(throws: LockError.self) { try await closed.value }
        #expect(line.callCount(of: .release) == 0)
        #expect(try await other.list().count == 2)
    }

    @Test func `A step does not begin if one lease has ended, and the other stays held`() async throws {
        let leases = try await leases()
        #expect(try await other.releaseIfHeld(leases[1]))
        #expect(try await !other.releaseIfHeld(leases[1]))
        await #expect(throws: LockError.lost(leases[1].name, .ended)) {
            try await locks.withLeases(leases) { _ in _ = Issue.record("the step has begun") }
        }
        #expect(try await other.list().map(\.name.text) == ["a"])
    }

    @Test func `A release by another process ends the step within 2 s, however long the lease`() async throws {
        let leases = try await leases(ttl: .seconds(30 * 86_400))
        let step = await step(leases, seconds: 100)
        try await other.release(leases[1])
        await clock.advance(by: .seconds(2))
        try #require(await clock.settle { ends.count == 1 })
        await #expect(throws: LockError.lost(leases[1].name, .removed)) { try await step.value }
    }

    @Test func `A loss just before the end of the step is reported`() async throws {
        let lease = try await leases()[0]
        await #expect(throws: LockError.lost(lease.name, .ended)) {
            try await locks.withLease(lease) { [other] _ in try await other.release(lease) }
        }
    }

    @Test func `In an outage the step is cancelled before the lease ends in the store`() async throws {
        let leases = try await leases()
        let step = await step(leases, seconds: 100)
        try line.keepInjecting(.lostRequest, into: [.renew])
        await clock.advance(by: .milliseconds(59_500))
        #expect(await clock.settle { ends.count == 1 })
        #expect(try await other.list().count == 2)
        await clock.advance(by: .seconds(10))
        await #expect(throws: LockError.lost(leases[0].name, .expired)) { try await step.value }
    }

    @Test func `A group that cannot be detached whole is released`() async throws {
        let group = try await locks.lock(all: ["a", "b", "c"]).acquire()
        try line.inject(nil, .refusal(.denied(store: "s", reason: "no")), into: .renew)
        await #expect(throws: LockError.self) { try await group.detach() }
        #expect(try await other.list().isEmpty)
    }

    @Test func `A step is renewed after another one under the same lease has ended`() async throws {
        let leases = try await leases(ttl: .seconds(3))
        let (long, short) = (await step(leases, seconds: 10), await step(leases, seconds: 0))
        try await short.value
        await clock.advance(by: .seconds(10))
        try await long.value
        #expect(ends.all == [.zero, .seconds(10)])
    }

    @Test func `A step cannot change the mode of its lease`() async throws {
        let lease = try await leases()[0]
        let error = await #expect(throws: LockError.self) {
            try await locks.withLease(lease) { try await $0.downgrade() }
        }
        #expect(error?.description.contains("cannot change in withLease") == true)
        #expect(try await other.status(of: "a").holders.map(\.mode) == [.exclusive])
    }

    @Test func `A late renewal does not shorten a lease that is detached for longer`() async throws {
        let held = try await locks.lock("a").acquire()
        await #expect(throws: LockError.self) { try await held.detach(ttl: .zero) }
        try line.inject(.delayedRequest(.seconds(3)), into: .renew)
        await clock.advance(by: .seconds(10))
        let detaching = Task { try await held.detach(ttl: .seconds(3_600)) }
        await clock.advance(by: .seconds(4))
        #expect(try await other.remainingTime(of: detaching.value) > .seconds(3_590))
    }
}
