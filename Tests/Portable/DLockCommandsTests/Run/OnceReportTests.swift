import DistributedLocks
import Testing

@testable import DLockCommands

/// The message and exit code of `dlock run` when it skips a job that has already run in its slot (the period or name
/// for which the job runs once).
@Suite struct OnceReportTests {
    private static let began = UnixTime(microseconds: 1_795_737_901_250_000)
    private static let advice = "; to repeat it, add --rerun; to retry each failure, use --at-least-once"

    private static func run(_ change: (inout OnceRun) -> Void = { _ in }) -> OnceRun {
        var run = OnceRun(slot: .named("v42"), began: began, holder: Holder(host: "web-3", processID: 8_123))
        change(&run)
        return run
    }

    /// Each row is the earlier run, the message, and the exit code.
    /// 80 is the code of a lost lock, used for a run without a known end. A stored code
    /// above 255 becomes 1.
    @Test(
        arguments: [
            (run(), "\"db\" has already run for v42, by web-3 (pid 8123) at \(began.localText)", 0),
            (
                run { $0.isUnderWay = true },
                "\"db\" is still running for v42, by web-3 (pid 8123) since \(began.localText)", 0
            ),
            (
                run { $0.isInterrupted = true },
                """
                "db" has failed for v42, by web-3 (pid 8123) at \(began.localText); its exit code is unknown\(advice)
                """, 80
            ),
            (
                run { $0.end = OnceRun.End(time: began, code: 3) },
                "\"db\" has failed for v42, by web-3 (pid 8123) at \(began.localText); exit code 3 after 0 s\(advice)",
                3
            ),
            (
                run { $0.end = OnceRun.End(time: began, code: 0) },
                "\"db\" has already run for v42, by web-3 (pid 8123) at \(began.localText); exit code 0 after 0 s", 0
            ),
            (
                run { $0.isOfFormerSchedule = true },
                """
                "db" has already run for v42, by web-3 (pid 8123) at \(began.localText); the schedule has changed, \
                and that run counts for this period too; to run anyway, add --rerun
                """, 0
            ),
            (run { $0.holder = Holder() }, "\"db\" has already run for v42 at \(began.localText)", 0),
            (
                run { $0.end = OnceRun.End(time: began, code: 256) },
                "\"db\" has failed for v42, by web-3 (pid 8123) at \(began.localText); exit code 256 after 0 s\(advice)",
                1
            ),
        ] as [(OnceRun, String, Int32)]
    )
    func `A skip passes on the earlier run's exit code`(_ run: OnceRun, _ text: String, _ code: Int32) throws {
        let report = OnceReport(name: try LockName("db"), run: run)
        #expect(report.text == text)
        #expect(report.exitCode == code)
    }
}
