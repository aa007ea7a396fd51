import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

/// What a body may do with its lease, in each form of locking.
@Suite struct BodyFormTests {
    private let clock = ManualClock()
    private let logs = InMemoryLogHandler()
    private let locks: LockService
    private let reentrant: ReadWriteLock

    init() throws {
        let store = MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1) ... .seconds(86_400)))
        locks = LockService(store, configuration: .testing(logs))
        reentrant = try locks.readWriteLock("a", options: LockOptions(reentrant: true))
    }

    private func modes(of name: String = "a") async throws -> [LockMode] {
        try await locks.status(of: name).holders.map(\.mode)
    }

    private func expectRefusal(
        naming remedy: String,
        sourceLocation: SourceLocation = #_sourceLocation,
        _ call: () async throws -> Void
    ) async {
        let error = await #expect(throws: LockError.self, sourceLocation: sourceLocation) { try await call() }
        guard case .invalid(let text) = error, text.contains(remedy) else {
            Issue.record("\(String(describing: error))", sourceLocation: sourceLocation)
            return
        }
    }

    private func expectReleaseWarning(naming remedy: String, sourceLocation: SourceLocation = #_sourceLocation) {
        let errors = logs.entries.filter { $0.level == .warning }.map { "\($0.metadata["error"] ?? "")" }
        #expect(errors.count == 1 && errors[0].contains(remedy), "\(errors)", sourceLocation: sourceLocation)
    }

    @Test func `A nested body cannot release, downgrade or detach the lease of the outer one`() async throws {
        try await reentrant.withWriteLock { outer in
            try await reentrant.withReadLock { lease in
                let isWriter = try await lease.tryUpgrade()
                #expect(isWriter)
                await expectRefusal(naming: "outermost") { try await lease.downgrade() }
                await expectRefusal(naming: "outermost") { _ = try await lease.detach() }
                #expect(await lease.release() == .deferred)
            }
            try outer.checkHeld()
            #expect(try await modes() == [.exclusive])
            try await outer.downgrade()
            #expect(try await modes() == [.shared])
            #expect(await outer.release() == .released)
        }
        expectReleaseWarning(naming: "outermost")
    }

    @Test func `A nested group releases only the locks that it has acquired`() async throws {
        let group = try locks.lock(all: ["b", "a", "c"], options: LockOptions(reentrant: true))
        try await locks.withLock("b") { outer in
            let results = try await group.withLock { await $0.release() }
            #expect(results == [.released, .deferred, .released])
            #expect(outer.state == .held)
        }
        #expect(try await locks.list().isEmpty)
    }

    @Test func `A nested group that is not granted leaves the outer lease as it was`() async throws {
        let group = try locks.lock(all: ["a", "b"], options: LockOptions(reentrant: true))
        let busy = try await locks.lock("b").acquire()
        try await reentrant.withWriteLock { outer in
            let result = try await group.withLockIfAvailable { _ in true }
            #expect(result == nil)
            #expect(await outer.release() == .released)
        }
        await busy.release()
    }

    @Test func `A nested reader may upgrade`() async throws {
        try await reentrant.withReadLock { outer in
            let isWriter = try await reentrant.withReadLock { try await $0.tryUpgrade() }
            #expect(isWriter && outer.mode == .exclusive)
        }
    }

    @Test func `A nested body that outlives the outer one keeps the lock`() async throws {
        let (entered, step) = (Gate(), Gate())
        let inner = try await reentrant.withWriteLock { _ in
            let inner = Task {
                try await reentrant.withWriteLock { lease in
                    entered.open()
                    await step.pass()
                    try lease.checkHeld()
                }
            }
            await entered.pass()
            return inner
        }
        await clock.advance(by: .seconds(100))
        #expect(try await modes() == [.exclusive])
        step.open()
        try await inner.value
        #expect(try await modes() == [])
    }

    @Test func `A pool's body can release its resource, but neither detach nor downgrade it`() async throws {
        try await locks.pool("a", of: ["pixel"]).withResource { _, lease in
            await expectRefusal(naming: "reserve") { _ = try await lease.detach(ttl: .seconds(60)) }
            await expectRefusal(naming: "reserve") { _ = try await lease.detach() }
            await expectRefusal(naming: "readWriteLock") { try await lease.downgrade() }
            let holders = try await modes()
            #expect(holders.count == 1)
            #expect(await lease.release() == .released)
        }
        #expect(try await locks.list().isEmpty)
    }

    @Test func `A detach that fails in a body keeps all locks until that has returned`() async throws {
        try await locks.lock(all: ["a", "b"]).withLock { leases in
            let detaching = Task {
                withUnsafeCurrentTask { $0?.cancel() }
                return try await leases.detach(ttl: .seconds(3_600))
            }
            await #expect(throws: CancellationError.self) { try await detaching.value }
            let held = try await locks.list()
            #expect(held.count == 2)
        }
        #expect(try await locks.list().isEmpty)
    }

    @Test func `A borrower can detach its lease only with the same time to live`() async throws {
        let detached = try await locks.lock("a").acquire().detach(ttl: .seconds(10))
        let again = try await locks.withLease(detached) { lease in
            await expectRefusal(naming: "renew") { _ = try await lease.detach(ttl: .seconds(3_600)) }
            await expectRefusal(naming: "attach") { try await lease.downgrade() }
            return try await lease.detach()
        }
        #expect(again == detached)
        #expect(try await locks.remainingTime(of: again) == .seconds(10))
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A job keeps its lock until its run is recorded`(_ guarantee: OnceGuarantee) async throws {
        let runs = Recorder<Void>()
        for _ in 0..<3 {
            try await locks.lock("a").once(in: "v1", guarantee: guarantee) { lease in
                runs.add(())
                await expectRefusal(naming: "withLock") { try await lease.downgrade() }
                #expect(await lease.release() == .deferred)
            }
        }
        #expect(runs.count == 1)
        #expect(try await locks.lock("a").lastRun()?.end?.code == 0)
        #expect(try await modes() == [])
        expectReleaseWarning(naming: "once")
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A job that detaches its lease is recorded`(_ guarantee: OnceGuarantee) async throws {
        try await locks.lock("a").once(in: "v1", guarantee: guarantee) { _ = try await $0.detach() }
        #expect(try await locks.lock("a").lastRun()?.end?.code == 0)
        #expect(try await modes() == [.exclusive])
    }
}
