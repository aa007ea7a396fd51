import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// `release()` from another task cancels a body, but its lock must stay held until the body has returned.
@Suite(.timeLimit(.minutes(10))) struct ReleaseUnderBodyTests {
    enum Form: CaseIterable {
        case lock, group, pool, reentrant, job
    }

    private let clock = ManualClock()
    private let locks: LockService

    init() {
        let store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1) ... .seconds(86_400)))
        locks = LockService(store, configuration: .testing())
    }

    private func holders() async throws -> Int { try await locks.status(of: "a").holders.count }

    private func run(_ form: Form, _ body: @escaping @Sendable (LeaseGroup) async throws -> Void) async throws {
        let lock = try locks.lock("a", options: LockOptions(reentrant: true))
        switch form {
        case .lock: try await lock.withLock { try await body(LeaseGroup(leases: [$0])) }
        case .group: try await locks.lock(all: ["a", "b"]).withLock { try await body($0) }
        case .pool: try await locks.pool("a", of: [1]).withResources(count: 1) { try await body($1) }
        case .reentrant:
            try await lock.withLock { _ in try await lock.withLock { try await body(LeaseGroup(leases: [$0])) } }
        case .job: try await lock.once(in: "v1") { try await body(LeaseGroup(leases: [$0])) }
        }
    }

    @Test(arguments: Form.allCases)
    func `A release from outside cancels the body, whose locks are renewed until it returns`(form: Form) async throws {
        let (started, cleanup) = (Latch<LeaseGroup>(), Gate())
        let work = Task {
            try await run(form) { leases in
                started.open(leases)
                await cleanup.pass()
                try Task.checkCancellation()
            }
        }
        let leases = try await started.value()
        #expect(await leases.release().allSatisfy { $0 == .deferred })
        #expect(leases.state == .released)
        await clock.advance(by: .seconds(100))
        #expect(try await holders() == 1)
        for lease in leases.leases { #expect(try await locks.claims(on: lease.name).holders.count == 1) }
        cleanup.open()
        await #expect(throws: LockError.released(leases.leases[0].name)) { try await work.value }
        #expect(try await locks.list().isEmpty)
        #expect(await leases.release().allSatisfy { $0 == .released })
    }

    @Test(arguments: Form.allCases)
    func `A child task that releases does not wait for the body that awaits it`(form: Form) async throws {
        try await run(form) { leases in
            async let release = leases.leases[0].release()
            let result = await release
            #expect(result == .deferred)
            #expect(await clock.settle { Task.isCancelled })
            let count = try await Task { try await holders() }.value
            #expect(count == 1)
        }
        #expect(try await locks.list().isEmpty)
        if form == .job { #expect(try await locks.lock("a").lastRun()?.end?.code == 0) }
    }

    @Test func `A body in the caller's task is not cancelled, and keeps its lock`() async throws {
        try await locks.lock("a").withLockInCurrentTask { lease in
            let result = await Task { await lease.release() }.value
            #expect(result == .deferred && !Task.isCancelled)
            #expect(throws: LockError.released(lease.name)) { try lease.checkHeld() }
            let count = try await holders()
            #expect(count == 1)
        }
        #expect(try await holders() == 0)
    }

    @Test func `A nested body releases the outer lock at once, and goes on`() async throws {
        try await locks.withLock("a") { outer in
            try await locks.withLock("b") {
                #expect(await outer.release() == .released)
                #expect(!Task.isCancelled)
            }
        }
    }

    @Test func `The minimum hold time outlasts a release from another task`() async throws {
        try await locks.withLock("a", options: LockOptions(holdAtLeast: .seconds(60))) { lease in
            _ = await Task { await lease.release() }.value
        }
        await clock.advance(by: .seconds(59))
        #expect(try await holders() == 1)
        await clock.advance(by: .seconds(2))
        #expect(try await holders() == 0)
    }
}
