import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

@Suite struct ReentrancyTests {
    let clock = ManualClock()
    let store: MemoryStore
    let logs = InMemoryLogHandler()
    let service: LockService

    init() {
        store = MemoryStore(clock: clock.leaseClock)
        service = LockService(store, configuration: .testing(logs))
    }

    private var warnings: [String] { logs.entries.filter { $0.level == .warning }.map { "\($0.message)" } }

    /// The error of work that waits for five seconds.
    private func timeOut(_ body: @escaping @Sendable () async throws -> Void) async -> (any Error)? {
        let work = Task { try await body() }
        await clock.settle { clock.nextDeadline == .at(5) }
        clock.jump(to: .at(5))
        do { _ = try await work.value } catch { return error }
        return nil
    }

    private func expectWaitsForItself(
        _ hold: Contention.CallerHold = .notReentrant,
        sourceLocation: SourceLocation = #_sourceLocation,
        _ body: @escaping @Sendable () async throws -> Void
    ) async {
        let end = await timeOut(body)
        guard let error = end as? LockError, case .timedOut(_, _, let contention) = error else {
            Issue.record("\(String(describing: end))", sourceLocation: sourceLocation)
            return
        }
        #expect(contention.heldByCaller == hold, sourceLocation: sourceLocation)
        #expect(error.description.contains(": \(hold)"), sourceLocation: sourceLocation)
        #expect(
            error.description.contains("re-entrancy is off") == (hold == .notReentrant),
            sourceLocation: sourceLocation
        )
    }

    @Test func `Without re-entrancy a nested acquire times out, and names its own task`() async throws {
        let lock = try service.lock("a")
        await expectWaitsForItself {
            try await lock.withLock { _ in try await lock.withLock(timeout: .seconds(5)) { _ in } }
        }
        #expect(try await store.list().isEmpty)
    }

    @Test func `A nested reader behind a writer that waits for the outer one times out`() async throws {
        let lock = try service.readWriteLock("a")
        let writer = Recorder<Task<Void, any Error>>()
        let store = store
        await expectWaitsForItself { [clock] in
            try await lock.withReadLock { _ in
                writer.add(Task.detached { try await lock.withWriteLock { _ in } })
                await clock.settle { (try? await store.status(of: lock.name))?.waiters.count == 1 }
                try await lock.withReadLock(timeout: .seconds(5)) { _ in }
            }
        }
        for task in writer.all { try await task.value }
    }

    @Test func `A nested permit of a semaphore with one permit times out`() async throws {
        let semaphore = try service.semaphore("a", permits: 1)
        await expectWaitsForItself {
            try await semaphore.withPermit { _ in try await semaphore.withPermit(timeout: .seconds(5)) { _ in } }
        }
        let two = try service.semaphore("b", permits: 2)
        try await two.withPermit { _ in try await two.withPermit { _ in } }
    }

    @Test func `A contention with another holder does not name the own task`() async throws {
        let lock = try service.lock("a")
        let lease = try await lock.acquire()
        let error = await timeOut { _ = try await lock.acquire(timeout: .seconds(5)) }
        #expect(
            error.map { "\($0)" }
                == "timed out after 5 s waiting for \"a\": held by web-3 (pid 8123) for 0 s"
        )
        await lease.release()
    }

    @Test func `With re-entrancy the inner body runs under the outer lease, also in child tasks`() async throws {
        let lock = try service.lock("a", options: LockOptions(reentrant: true))
        try await lock.withLock { outer in
            let inner = try await lock.withLock(timeout: .seconds(1)) { $0 }
            #expect(inner === outer)
            let tried = try await lock.withLockIfAvailable { $0 }
            #expect(tried === outer)
            try await withThrowingTaskGroup(of: Lease.self) { tasks in
                for _ in 0..<3 { tasks.addTask { try await lock.withLock { $0 } } }
                for try await lease in tasks { #expect(lease === outer) }
            }
            #expect(outer.state == .held)
        }
        #expect(try await store.list().isEmpty)
    }

    @Test func `With re-entrancy a write lease covers a reader, but no other name or service`() async throws {
        let lock = try service.readWriteLock("a", options: LockOptions(reentrant: true))
        try await lock.withWriteLock { writing in
            #expect(try await lock.withReadLock { $0 } === writing)
            let other = try service.lock("b", options: LockOptions(reentrant: true))
            #expect(try await other.withLock { $0 } !== writing)
            let elsewhere = LockService(
                store,
                configuration: .testing { $0.random = RandomSource(SeededGenerator(seed: 2)) }
            )
            let same = try elsewhere.lock("a", options: LockOptions(reentrant: true))
            #expect(try await same.withLockIfAvailable { $0 } == nil)
        }
        try await lock.withReadLock { _ in
            let wrote: Void? = try await lock.write.withLockIfAvailable { _ in }
            #expect(wrote == nil)
        }
    }

    @Test func `A task that waits for itself notices it at any depth, through other locks and tasks in between`()
        async throws
    {
        let (a, b, c) = (try service.lock("a"), try service.readWriteLock("b"), try service.semaphore("c", permits: 2))
        await expectWaitsForItself {
            try await a.withLock { _ in
                try await b.withReadLock { _ in
                    try await c.withPermit { _ in
                        async let inner: Void = a.withLock(timeout: .seconds(5)) { _ in }
                        try await inner
                    }
                }
            }
        }
    }

    @Test func `A task that holds both permits of a semaphore cannot get a third one`() async throws {
        let semaphore = try service.semaphore("a", permits: 2)
        await expectWaitsForItself {
            try await semaphore.withPermit { _ in
                try await semaphore.withPermit { _ in
                    try await semaphore.withPermit(timeout: .seconds(5)) { _ in }
                }
            }
        }
    }

    @Test(arguments: [false, true])
    func `An upgrade is reported as such with and without re-entrancy`(reentrant: Bool) async throws {
        let lock = try service.readWriteLock("a", options: LockOptions(reentrant: reentrant))
        await expectWaitsForItself(.upgrade) {
            try await lock.withReadLock { _ in
                try await lock.withReadLock { _ in
                    let refused = await #expect(throws: LockError.self) { try await lock.write.acquire(timeout: .zero) }
                    #expect(refused?.description.contains("this task holds it as a reader") == true)
                    try await lock.withWriteLock(timeout: .seconds(5)) { _ in }
                }
            }
        }
    }

    @Test func `With re-entrancy a permit does not cover the exclusive lock of its name`() async throws {
        let options = LockOptions(reentrant: true)
        let semaphore = try service.semaphore("a", permits: 2, options: options)
        let lock = try service.lock("a", options: options)
        await expectWaitsForItself(.otherMode) {
            try await semaphore.withPermit { _ in try await lock.withLock(timeout: .seconds(5)) { _ in } }
        }
    }

    @Test
    func `With re-entrancy the form that is not scoped waits for itself, and does not say that re-entrancy is off`()
        async throws
    {
        let lock = try service.lock("a", options: LockOptions(reentrant: true))
        await expectWaitsForItself(.unscoped) {
            try await lock.withLock { _ in _ = try await lock.acquire(timeout: .seconds(5)) }
        }
    }

    @Test func `With re-entrancy sibling tasks under one lease overlap, as documented`() async throws {
        let lock = try service.lock("a", options: LockOptions(reentrant: true))
        let inside = Gate()
        try await lock.withLock { outer in
            async let first = lock.withLock { lease in
                await inside.pass()
                return lease
            }
            async let second = lock.withLock { lease in
                inside.open()
                return lease
            }
            let leases = try await [first, second]
            #expect(leases.allSatisfy { $0 === outer })
        }
    }

    @Test func `With re-entrancy a lock is acquired anew after the outer lease has ended`() async throws {
        let lock = try service.lock("a", options: LockOptions(reentrant: true))
        try await lock.withLock { outer in
            await outer.release()
            let inner = try await lock.withLock { $0 }
            #expect(inner !== outer)
            #expect(inner.fencingToken > outer.fencingToken)
        }
    }

    @Test func `A nested body is cancelled by the loss of the outer lease`() async throws {
        let locks = LockService(MemoryStore(), configuration: .testing())
        let lock = try locks.lock("a", options: LockOptions(reentrant: true))
        await #expect(throws: LockError.lost(lock.name, .revoked)) {
            try await lock.withLockInCurrentTask { _ in
                try await lock.withLock { _ in
                    _ = try await locks.forceRelease("a")
                    #expect(await ManualClock().settle { Task.isCancelled })
                }
            }
        }
    }

    @Test func `A task that a body has started gets the lock after it, without a warning`() async throws {
        let lock = try service.lock("a")
        let later = try await lock.withLock { _ in
            let later = Task { try await lock.withLock { _ in } }
            await clock.advance(by: .seconds(9))
            return later
        }
        try await later.value
        await clock.advance(by: .seconds(60))
        #expect(warnings == [])
    }

    @Test func `A body that would wait forever for its own lock fails at once`() async throws {
        let (lock, other, group) = (try service.lock("a"), try service.lock("b"), try service.lock(all: ["0", "a"]))
        let election = try service.election("a")
        let requests: [@Sendable () async throws -> Void] = [
            { _ = try await lock.acquire() },
            { try await lock.withLock { _ in } },
            { try await other.withLock { _ in try await lock.withLock { _ in } } },
            { try await group.withLock { _ in } },
            { try await election.lead { _ in } },
            { try await lock.withLock(sequence: 1) { _ in } },
        ]
        let error = LockError.invalid("a wait for \"a\" would never end: \(Contention.CallerHold.notReentrant)")
        for request in requests {
            await #expect(throws: error) { try await lock.withLock { _ in try await request() } }
            await #expect(throws: error) { try await lock.withLockInCurrentTask { _ in try await request() } }
        }
        #expect(try await store.list().isEmpty)
    }

    @Test func `A body waits for a permit while a task that may return has the other one`() async throws {
        let semaphore = try service.semaphore("a", permits: 2)
        let background = try await semaphore.withPermit { _ in
            let background = Task {
                try await semaphore.withPermit { _ in try await semaphore.withPermit { _ in } }
            }
            let isWaiting = try await clock.settle { try await service.status(of: "a").waiters.count == 1 }
            #expect(isWaiting)
            return background
        }
        try await background.value
    }

    @Test func `A child task that waits for the lock of its body for ten seconds gets one warning`() async throws {
        let lock = try service.lock("a")
        let stuck = Task {
            try await lock.withLock { _ in
                async let child: Void = lock.withLock { _ in }
                try await child
            }
        }
        await clock.advance(by: .seconds(60))
        #expect(warnings.count == 1)
        #expect(warnings.first?.contains("may be waiting for itself: this task holds it already") == true)
        stuck.cancel()
        _ = await stuck.result
    }

    @Test func `A sequence inside a re-entrant lock says that sequences are not re-entrant`() async throws {
        let lock = try service.lock("a", options: LockOptions(reentrant: true))
        let error = await #expect(throws: LockError.self) {
            try await lock.withLock { _ in try await lock.withLock(sequence: 1, timeout: .zero) { _ in } }
        }
        #expect(error?.description.contains("calls with a sequence number are never re-entrant") == true)
    }

    @Test func `A drain inside the body of a pool is not advised to upgrade`() async throws {
        let (pool, drain) = (try service.pool("gpu", of: [1]), try service.lock("gpu"))
        await expectWaitsForItself(.otherMode) {
            try await pool.withResource { _, _ in try await drain.withLock(timeout: .seconds(5)) { _ in } }
        }
    }
}
