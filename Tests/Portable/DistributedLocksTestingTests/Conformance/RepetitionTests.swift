import DistributedLocks
import Testing

@testable import DistributedLocksTesting

/// The conformance suite checks a lock store against the rules of all stores. A check for which the machine was too
/// slow (`TooSlow`) begins again from a clean state, in at most five attempts, each with a lease twice as long. A
/// failure that comes in time is never retried. A check's `scene` supplies its clients and lock names.
@Suite struct RepetitionTests {
    @Test func `A check that has closed a client gets a new one for the next attempt`() async throws {
        let attempts = Recorder<Void>()
        let check = ConformanceCheck("toy.closes", "a client works until it is closed") { scene in
            try await scene.takeAtOnce(scene.claim(), "a new client can take a lock")
            await scene.close(0)
            attempts.add(())
            if attempts.count < 3 { throw TooSlow(cause: CancellationError()) }
        }
        #expect(try await check.run(on: StoreFixture { MemoryStore() }) == .passed)
        #expect(attempts.count == 3)
    }

    @Test func `Claims that one attempt of a check leaves behind do not block the next attempt`() async throws {
        let (store, attempts) = (MemoryStore(), Recorder<Void>())
        let check = ConformanceCheck("toy.leaves", "the name of a check is free") { scene in
            try await scene.takeAtOnce(scene.claim(), "the name of the check is free")
            // As a client does whose closing has timed out.
            for number in 0..<16 {
                _ = try await store.acquire(scene.request(scene.claim(of: scene.name("-\(number)"))))
            }
            attempts.add(())
            if attempts.count < 3 { throw TooSlow(cause: CancellationError()) }
        }
        #expect(try await check.run(on: StoreFixture { store }) == .passed)
    }

    @Test(arguments: [4, 5])
    func `A wait whose answer came too late is tried five times`(lateAnswers: Int) async throws {
        let check = try #require(StoreConformance.checks.first { $0.name == "services.timeout" })
        let store = FaultyStore(MemoryStore())
        // Each attempt acquires twice: the holder gets no fault (`nil`), and the waiter loses its reply.
        for _ in 0..<lateAnswers { try store.inject(nil, .lostReply, into: .acquire) }
        let outcome = try? await check.run(on: StoreFixture { store })
        #expect(outcome == (lateAnswers < 5 ? .passed : nil))
    }

    @Test(arguments: [4, 5])
    func `A request that times out before its answer is tried five times`(lateAnswers: Int) async throws {
        let check = try #require(StoreConformance.checks.first { $0.name == "deadlines.past" })
        let store = FaultyStore(MemoryStore())
        let timeout = LockError.timedOut(try LockName("a"), after: .milliseconds(683), Contention())
        for _ in 0..<lateAnswers { try store.inject(nil, .refusal(timeout), into: .acquire) }
        let outcome = try? await check.run(on: StoreFixture { store })
        #expect(outcome == (lateAnswers < 5 ? .passed : nil))
    }

    @Test func `A check that never has a result fails with what it last saw`() async throws {
        let leases = Recorder<Duration>()
        let check = ConformanceCheck("toy.slow", "nothing") { scene in
            leases.add(scene.shortTTL)
            // The deadline has already passed, so the failure counts as a slow machine.
            try await scene.before(scene.clock.now) { throw scene.failure("one holder", seen: "two holders") }
        }
        let failure = await #expect(throws: ConformanceFailure.self) {
            try await check.run(on: StoreFixture { MemoryStore() })
        }
        #expect(failure?.promised == "one holder")
        #expect(failure?.seen.hasPrefix("no result in 5 attempts") == true)
        #expect(failure?.seen.hasSuffix("two holders") == true)
        #expect(leases.all == [.seconds(1), .seconds(2), .seconds(4), .seconds(8), .seconds(16)])
    }

    @Test func `A check that fails in time is not retried`() async throws {
        let attempts = Recorder<Void>()
        let check = ConformanceCheck("toy.wrong", "nothing") { scene in
            attempts.add(())
            try await scene.withinLease { throw scene.failure("one holder", seen: "two holders") }
        }
        let clock = ManualClock()
        await #expect(throws: ConformanceFailure(check: "toy.wrong", promised: "one holder", seen: "two holders")) {
            try await check.run(on: StoreFixture(clock: clock) { MemoryStore(clock: clock.leaseClock) })
        }
        #expect(attempts.count == 1)
    }

    @Test func `A check that does not apply is skipped, however slow the machine was`() async throws {
        let check = ConformanceCheck("toy.skips", "nothing") { scene in
            try await scene.before(scene.clock.now) { throw Skip(reason: "it does not apply") }
        }
        #expect(try await check.run(on: StoreFixture { MemoryStore() }) == .skipped(reason: "it does not apply"))
    }
}
