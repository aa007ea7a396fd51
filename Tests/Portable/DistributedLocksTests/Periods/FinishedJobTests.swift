import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

/// What `once` reports if its lease ends after the body, while the run is being recorded.
@Suite struct FinishedJobTests {
    private let clock = ManualClock()
    private let logs = InMemoryLogHandler()
    private let line: FaultyStore
    private let lock: DistributedLock

    init() throws {
        line = FaultyStore(MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1) ... .seconds(60))))
        lock = try LockService(line, configuration: .testing(logs)).lock("job")
    }

    /// Runs a body that cuts off the store, and returns `seconds` later, even if it is cancelled.
    private func runIntoOutage(_ guarantee: OnceGuarantee, for seconds: Int = 0) async throws -> OnceResult<Int> {
        let end = Gate()
        let job = Task {
            try await lock.once(in: "a", guarantee: guarantee) { _ in
                line.cutOff()
                await end.pass()
                return 7
            }
        }
        await clock.advance(by: .seconds(seconds))
        end.open()
        await clock.advance(by: .seconds(60))
        return try await job.value
    }

    @Test(arguments: [0, 25])
    func `At-most-once work returns its result, and warns`(_ seconds: Int) async throws {
        #expect(try await runIntoOutage(.atMostOnce, for: seconds) == .ran(7))
        #expect(logs.entries.contains { $0.level == .warning && "\($0.message)".contains("could not be recorded") })
    }

    @Test func `At-least-once work reports its missing mark`() async throws {
        await #expect(throws: OnceMarkError.self) { try await runIntoOutage(.atLeastOnce) }
    }

    @Test func `Work that has outlasted its lease is lost`() async throws {
        await #expect(throws: LockError.lost(lock.name, .expired)) { try await runIntoOutage(.atMostOnce, for: 35) }
    }

    @Test func `Work is lost if the store says that its lock is gone`() async throws {
        await #expect(throws: LockError.lost(lock.name, .removed)) {
            try await lock.once(in: "a") { lease in _ = try await line.base.release(lease.record.claim) }
        }
    }
}
