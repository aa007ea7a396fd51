import DistributedLocksTesting
import Testing

@testable import DistributedLocks

@Suite struct PrometheusTests {
    private struct JobError: Error {}

    private let clock = ManualClock(startingAt: UnixTime(microseconds: 1_000_000_000))
    private let locks: LockService

    init() {
        let wallClock = clock.wallClock
        locks = LockService(MemoryStore(clock: clock.leaseClock), configuration: .testing { $0.wallClock = wallClock })
    }

    private func samples(_ text: String) -> [String] {
        text.split(separator: "\n").filter { !$0.hasPrefix("#") }.map(String.init)
    }

    @Test func `A busy name has its counts and oldest ages, and an idle one zeros`() async throws {
        let permit = try locks.semaphore("s", permits: 2).permit
        var tasks: [Task<Lease, any Error>] = []
        for _ in 0..<4 {
            tasks.append(Task { try await permit.acquire() })
            await clock.advance(by: .milliseconds(1_500))
        }
        let expected = [
            #"dlock_holders{name="idle"} 0"#, #"dlock_holders{name="s"} 2"#,
            #"dlock_waiters{name="idle"} 0"#, #"dlock_waiters{name="s"} 2"#,
            #"dlock_oldest_holder_age_seconds{name="idle"} 0.0"#, #"dlock_oldest_holder_age_seconds{name="s"} 6.0"#,
            #"dlock_oldest_waiter_age_seconds{name="idle"} 0.0"#, #"dlock_oldest_waiter_age_seconds{name="s"} 3.0"#,
        ]
        #expect(samples(try await locks.prometheusText(of: ["s", "idle", "s"])) == expected)
        #expect(samples(try await locks.prometheusText()) == expected.filter { !$0.contains("idle") })
        for task in tasks { try await task.value.release() }
    }

    @Test func `A job has the time and exit code of its last run`() async throws {
        try await locks.lock("good").once(in: "1") { _ in clock.jump(by: .seconds(5)) }
        _ = try? await locks.lock("bad").once(in: "1") { _ in throw JobError() }
        _ = try? await locks.lock("cut").once(in: "1") { _ in try await locks.forceRelease("cut") }
        let text = try await locks.lock("now").once(in: "1") { _ in
            samples(try await locks.prometheusText(of: ["good", "bad", "cut", "now"])).filter { $0.contains("_last_") }
        }
        let expected = [
            #"dlock_last_run_timestamp_seconds{name="bad"} 1005"#,
            #"dlock_last_run_timestamp_seconds{name="cut"} 1005"#,
            #"dlock_last_run_timestamp_seconds{name="good"} 1000"#,
            #"dlock_last_run_timestamp_seconds{name="now"} 1005"#,
            #"dlock_last_run_exit_code{name="bad"} 1"#, #"dlock_last_run_exit_code{name="cut"} -1"#,
            #"dlock_last_run_exit_code{name="good"} 0"#, #"dlock_last_success_timestamp_seconds{name="good"} 1005"#,
            #"dlock_last_failure_timestamp_seconds{name="bad"} 1005"#,
            #"dlock_last_failure_timestamp_seconds{name="cut"} 1005"#,
        ]
        #expect(text == .ran(expected))
    }

    @Test func `Names are escaped, and no two have the same labels`() async throws {
        let names = try [Array("a\"\\\n}".utf8), [0x1B], [0xFE], Array("\u{FFFD}".utf8)].map { try LockName(bytes: $0) }
        #expect(
            samples(try await locks.prometheusText(of: names)).prefix(4) == [
                "dlock_holders{name=\"\u{FFFD}\",name_bytes=\"1b\"} 0", #"dlock_holders{name="a\"\\\n}"} 0"#,
                "dlock_holders{name=\"\u{FFFD}\"} 0", "dlock_holders{name=\"\u{FFFD}\",name_bytes=\"fe\"} 0",
            ]
        )
    }
}
