import Testing

@testable import DLockCommands
@testable import ServerSupport

@Suite(.timeLimit(.minutes(1))) struct TimerThreadTests {
    private static let clock = TimerThread()

    @Test func `Each sleeper wakes, and none before its time, beside one that sleeps for long`() async throws {
        let clock = Self.clock
        let long = Task { try await clock.sleep(for: .seconds(3_600)) }
        try await withThrowingDiscardingTaskGroup { group in
            for milliseconds in [40, -5, 0, 20, 1, 20, 60] {
                group.addTask {
                    let deadline = clock.now + .milliseconds(milliseconds)
                    try await clock.sleep(until: deadline, tolerance: nil)
                    #expect(clock.now >= deadline)
                }
            }
        }
        long.cancel()
        await #expect(throws: CancellationError.self) { try await long.value }
    }

    @Test func `A cancellation ends a sleep whenever it comes`() async {
        for _ in 0..<200 {
            let sleeper = Task { try await Self.clock.sleep(for: .seconds(3_600)) }
            sleeper.cancel()
            await #expect(throws: CancellationError.self) { try await sleeper.value }
        }
    }

    /// libdispatch has an epoll descriptor from its first timer on.
    @Test func `A waiter on a folder does not start libdispatch, which aborts without proc`() async throws {
        let tool = CommandLineTool()
        let holder = try await tool.hold("x")
        let finished = try await tool.shell(
            """
            dlock run --wait 1h x -- true &
            until ls -l /proc/$!/fd | grep -q timerfd; do sleep 0.05; done
            ls -l /proc/$!/fd; kill $!; wait
            """
        )
        withExtendedLifetime(holder) {}
        #expect(finished.output.contains("timerfd") && !finished.output.contains("eventpoll"), "\(finished)")
    }
}
