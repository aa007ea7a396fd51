import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// On the real clock. The argument `false` is the alarm of systems without a timerfd.
@Suite(.timeLimit(.minutes(10))) struct TimerThreadTests {
    private let day = Duration.seconds(86_400)

    @Test(arguments: [true, false])
    func `Each sleeper wakes, and none before its time, beside one that sleeps for long`(prefersTimerfd: Bool)
        async throws
    {
        let thread = TimerThread(prefersTimerfd: prefersTimerfd)
        let long = Task { try await thread.sleep(until: thread.now.advanced(by: day)) }
        while thread.entryCount == 0 { await Task.yield() }
        try await withThrowingDiscardingTaskGroup { group in
            for milliseconds in [40, -5, 0, 20, 1, 20, 60, 1_100] {
                group.addTask {
                    let deadline = thread.now.advanced(by: .milliseconds(milliseconds))
                    try await thread.sleep(until: deadline)
                    #expect(thread.now >= deadline)
                }
            }
        }
        long.cancel()
        await #expect(throws: CancellationError.self) { try await long.value }
    }

    @Test(arguments: [true, false])
    func `An action at the beginning of time runs, and one at its end does not`(prefersTimerfd: Bool) async throws {
        let thread = TimerThread(prefersTimerfd: prefersTimerfd)
        let ran = Recorder<String>()
        _ = thread.schedule(at: LeaseClock.Instant(offset: .seconds(Int64.max))) { ran.add("end") }
        _ = thread.schedule(at: LeaseClock.Instant(offset: .seconds(-Int64.max))) { ran.add("beginning") }
        try await thread.sleep(until: thread.now)
        #expect(ran.all == ["beginning"])
    }

    @Test func `A cancellation ends a sleep whenever it comes, and frees its timer`() async {
        let thread = TimerThread()
        for round in 0..<1_000 {
            let sleeper = Task { try await thread.sleep(until: thread.now.advanced(by: day)) }
            for _ in 0..<round % 4 { await Task.yield() }
            sleeper.cancel()
            await #expect(throws: CancellationError.self) { try await sleeper.value }
        }
        #expect(thread.entryCount <= 64)
    }

    @Test func `A cancelled action frees what it has captured`() throws {
        let thread = TimerThread()
        let witness: Weak<Recorder<Bool>>
        let ticket: TimerTicket?
        do {
            let ran = Recorder<Bool>()
            witness = Weak(ran)
            ticket = thread.schedule(at: thread.now.advanced(by: day)) { ran.add(true) }
        }
        #expect(witness.object != nil)
        thread.cancel(try #require(ticket))
        #expect(witness.object == nil)
    }
}
