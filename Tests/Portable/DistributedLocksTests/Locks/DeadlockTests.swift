import DistributedLocks
import DistributedLocksTesting
import Testing

/// Deadlock detection for tasks that hold one lock and wait for another. A task that has waited for a second checks for
/// a cycle, and reports one through `onDeadlock` and in its timeout error. Ordinary waiting gets no report. If the
/// deadlock is certain, one request gives up.
///
/// The `.testing` configuration names every holder "web-3 (pid 8123)", and stops the wall clock, so locks show as held
/// "for 0 s". `clock.settle` waits for a condition without moving the clock.
@Suite struct DeadlockTests {
    private let clock = ManualClock()
    /// The reports of `onDeadlock`.
    private let told = Recorder<String>()
    private let store: MemoryStore
    private let service: LockService

    init() {
        let configuration = LockConfiguration.testing { [told] configuration in
            configuration.onDeadlock = { name, deadlock in told.add("\(name): \(deadlock)") }
        }
        store = MemoryStore(clock: clock.leaseClock)
        service = LockService(store, configuration: configuration)
    }

    /// Holds some locks, and then waits for another one.
    private func hold(_ outer: [String], thenWaitFor inner: String, timeout: Duration?) -> Task<Void, any Error> {
        Task { [service] in
            try await service.lock(all: outer).withLock { _ in
                // Until the other task holds its locks, too.
                try await clock.settle { try await service.status(of: inner).holders.count == 1 }
                try await service.lock(inner).withLock(timeout: timeout) { _ in }
            }
        }
    }

    private func untilWaiting(_ names: String...) async throws {
        for name in names {
            #expect(try await clock.settle { try await service.status(of: name).waiters.count == 1 }, "\(name)")
        }
    }

    @Test func `Two tasks that wait for each other get a report after a second, and in their errors`() async throws {
        let (first, second) = (
            hold(["a"], thenWaitFor: "b", timeout: .seconds(5)), hold(["b"], thenWaitFor: "a", timeout: .seconds(60))
        )
        try await untilWaiting("a", "b")
        await clock.advance(by: .milliseconds(900))
        #expect(told.count == 0)
        await clock.advance(by: .milliseconds(200))
        let one = "b: web-3 (pid 8123) waits for \"a\", which this task holds"
        let other = "a: web-3 (pid 8123) waits for \"b\", which this task holds"
        #expect(Set(told.all) == [one, other] && told.count == 2)
        await clock.advance(by: .seconds(4))
        let error = await #expect(throws: LockError.self) { try await first.value }
        #expect(
            error?.description == """
                timed out after 5 s waiting for "b": held by web-3 (pid 8123) for 0 s, \
                a deadlock, since web-3 (pid 8123) waits for "a", which this task holds
                """
        )
        // The timeout has released "a", so the second task gets it.
        try await second.value
        #expect(told.count == 2)
    }

    /// The seeds vary the random owner IDs, which must decide only between requests of the same age.
    @Test(arguments: [1, 2, 3, 4] as [UInt64])
    func `The younger request gives up in a certain deadlock, and the older one goes on`(seed: UInt64)
        async throws
    {
        let configuration = LockConfiguration.testing { [clock] configuration in
            configuration.random = RandomSource(SeededGenerator(seed: seed))
            configuration.wallClock = clock.wallClock
        }
        let service = LockService(store, configuration: configuration)
        func hold(_ outer: String, for time: Duration, thenWaitFor inner: String) -> Task<Void, any Error> {
            Task { [clock] in
                try await service.lock(outer).withLock { _ in
                    try await clock.sleep(for: time)
                    try await service.lock(inner).withLock { _ in }
                }
            }
        }
        // The task with the younger request has the older hold, which must not count.
        let younger = hold("a", for: .milliseconds(600), thenWaitFor: "b")
        await clock.advance(by: .milliseconds(100))
        let older = hold("b", for: .milliseconds(100), thenWaitFor: "a")
        await clock.advance(by: .milliseconds(600))
        try await untilWaiting("a", "b")
        // The older request finds the deadlock first.
        await clock.advance(by: .seconds(1))
        let error = await #expect(throws: LockError.self) { try await younger.value }
        try await older.value
        guard case .busy(let name, let contention) = error else { throw try #require(error) }
        #expect(name.text == "b")
        #expect(contention.deadlock != nil && contention.holders.count == 1)
        #expect(try await store.list().isEmpty)
    }

    /// The timeout ends the deadlock, whichever request is the younger one.
    @Test(arguments: [false, true])
    func `No request gives up if the other one has a timeout`(isYounger: Bool) async throws {
        let service = LockService(store, configuration: .testing { [clock] in $0.wallClock = clock.wallClock })
        func hold(_ outer: String, _ inner: String, isLate: Bool, timeout: Duration?) -> Task<Void, any Error> {
            Task { [clock] in
                try await service.withLock(outer) {
                    try await clock.sleep(for: .milliseconds(isLate ? 200 : 100))
                    try await service.withLock(inner, timeout: timeout) {}
                }
            }
        }
        let limited = hold("a", "b", isLate: isYounger, timeout: .seconds(30))
        let patient = hold("b", "a", isLate: !isYounger, timeout: nil)
        await clock.advance(by: .seconds(29))
        try await untilWaiting("a", "b")
        await clock.advance(by: .seconds(2))
        await #expect(throws: LockError.self) { try await limited.value }
        try await patient.value
    }

    @Test func `No request gives up if one comes from a task that its holder does not await`() async throws {
        let first = Task { [service, clock] in
            try await service.lock("a").withLock { _ in
                try await clock.sleep(for: .seconds(1))
                let background = Task { try await service.withLock("b") {} }
                try await clock.sleep(for: .seconds(30))
                return background
            }
        }
        let second = hold(["b"], thenWaitFor: "a", timeout: nil)
        await clock.advance(by: .seconds(29))
        try await untilWaiting("a", "b")
        await clock.advance(by: .seconds(3))
        try await second.value
        try await first.value.value
    }

    /// Only the first task can see this cycle, as in the next test.
    @Test func `A request gives up in a certain deadlock that the other one cannot see`() async throws {
        let first = hold(["a", "c"], thenWaitFor: "b", timeout: nil)
        let second = hold(["b"], thenWaitFor: "a", timeout: nil)
        try await untilWaiting("a", "b")
        await clock.advance(by: .seconds(2))
        let error = await #expect(throws: LockError.self) { try await first.value }
        #expect(error?.description.contains("a deadlock, since") == true)
        try await second.value
    }

    /// A request's owner ID shows only the lock directly around it. The first task asks for "b" inside "c", which hides
    /// its "a" from the second task. So only the first task can see the cycle.
    @Test func `A deadlock is found if one of the two tasks asked for the second lock directly inside the first`()
        async throws
    {
        let (first, second) = (
            hold(["a", "c"], thenWaitFor: "b", timeout: .seconds(2)),
            hold(["b"], thenWaitFor: "a", timeout: .seconds(60))
        )
        try await untilWaiting("a", "b")
        await clock.advance(by: .milliseconds(1_100))
        #expect(told.all == ["b: web-3 (pid 8123) waits for \"a\", which this task holds"])
        await clock.advance(by: .seconds(1))
        await #expect(throws: LockError.self) { try await first.value }
        try await second.value
    }

    /// All tasks of a leader run inside its lock. `holder` and `waiter` share only that lock: if they were taken for
    /// one task, which holds "a" and waits for "b", they would form a false cycle with `other`.
    @Test func `Tasks inside the body of one lock are distinguished`() async throws {
        try await service.lock("leader").withLock { [service, clock, told] _ in
            let holder = Task {
                try await service.lock("a").withLock { _ in
                    try await clock.sleep(until: clock.now.advanced(by: .seconds(9)))
                }
            }
            #expect(try await clock.settle { try await service.status(of: "a").holders.count == 1 })
            // Detached, so that it runs outside "leader".
            let other = Task.detached {
                try await service.lock("b").withLock { _ in try await service.lock("a").withLock { _ in } }
            }
            try await untilWaiting("a")
            let waiter = Task { try await service.lock("b").withLock { _ in } }
            try await untilWaiting("b")
            await clock.advance(by: .seconds(8))
            #expect(told.count == 0)
            await clock.advance(by: .seconds(2))
            for task in [holder, other, waiter] { try await task.value }
        }
    }

    @Test func `A task that waits for a holder which will continue gets no report of a deadlock`() async throws {
        let holder = try await service.lock("b").acquire()
        let waiting = hold(["a"], thenWaitFor: "b", timeout: .seconds(100))
        try await untilWaiting("b")
        let other = Task { try await service.lock("a").withLock { _ in } }
        try await untilWaiting("a")
        await clock.advance(by: .seconds(50))
        #expect(told.count == 0)
        await holder.release()
        try await waiting.value
        try await other.value
    }

    /// `inner` stands for a nested `dlock` command, which is told by `outerHolds` that its parent holds "a". With the
    /// holder's real owner ID that makes a cycle. Another ID stands for a parent whose hold has ended.
    @Test func `A lock of an enclosing process counts towards a deadlock only while it is held`() async throws {
        for isHeld in [true, false] {
            let holder = try await service.lock("a").acquire()
            let other = hold(["b"], thenWaitFor: "a", timeout: .seconds(60))
            try await untilWaiting("a")
            let owner = isHeld ? holder.owner : OwnerID(high: 1, low: 2)
            let inner = LockService(
                store,
                configuration: .testing { [told] configuration in
                    // The fixed seed would repeat the owner IDs of `service`.
                    configuration.random = .system
                    configuration.outerHolds = [OuterHold(name: holder.name, owner: owner)]
                    configuration.onDeadlock = { name, _ in told.add("\(isHeld) \(name)") }
                }
            )
            let waiter = Task { try await inner.lock("b").acquire() }
            try await untilWaiting("b")
            await clock.advance(by: .seconds(5))
            // Selects "true b" and "false b". Reports add up over both rounds, so the second round must add none.
            #expect(told.all.filter { $0.hasSuffix("e b") } == ["true b"])
            // A cancelled wait must also end the timer of its deadlock check.
            waiter.cancel()
            await #expect(throws: CancellationError.self) { try await waiter.value }
            await holder.release()
            try await other.value
            await clock.advance(by: .seconds(100))
            #expect(clock.sleeperCount == 0)
        }
    }
}
