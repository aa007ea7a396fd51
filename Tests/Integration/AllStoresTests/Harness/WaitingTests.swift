import DistributedLocksTesting
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10))) struct WaitingTests {
    /// A clock on which a sleep takes no real time.
    private struct JumpingClock: Clock {
        let base = ManualClock()
        var now: ManualClock.Instant { base.now }
        var minimumResolution: Duration { .zero }

        func sleep(until deadline: ManualClock.Instant, tolerance: Duration?) {
            base.jump(to: deadline)
        }
    }

    private let clock = JumpingClock()

    @Test func `A timeout names the last error`() async {
        var attempts = 0
        let error = await #expect(throws: TimedOut.self) {
            try await retryUntil("a login", on: clock) {
                attempts += 1
                clock.base.jump(by: waitTimeout / 2)
                throw TestFailure("refusal \(attempts)")
            }
        }
        #expect(error?.description.hasSuffix("last error: refusal 3") == true)
    }

    @Test func `A check that outlasts the timeout is followed by another one`() async throws {
        var attempts = 0
        try await waitUntil("an answer", on: clock) {
            attempts += 1
            clock.base.jump(by: waitTimeout * 2)
            return attempts == 2
        }
        #expect(attempts == 2)
    }
}
