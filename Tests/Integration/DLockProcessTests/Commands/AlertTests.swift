import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks `dlock run --alert-after`, which exposes a hung job. A cron job may skip silently when its lock is busy. If
/// the holder in its way is older than the limit, the run must name that holder and exit with 75 instead.
///
/// `--one-of` asks for a resource of a pool. A drain is a run without it, which waits for the whole pool.
@Suite(.timeLimit(.minutes(10))) struct AlertTests {
    /// Runs a job that skips a busy lock silently: `-q` is quiet, and `-E 0` makes a conflict exit with 0.
    private func skip(_ tool: CommandLineTool, after limit: String, _ options: [String]) async throws -> Finished {
        try await tool.run(["run", "-q", "-E", "0", "--alert-after", limit] + options + ["job", "--", "echo", "ran"])
    }

    /// Expects that the holder with the label "stuck" causes no alert with a limit of 1 h, and causes one with 1 ms.
    private func expectAlert(_ tool: CommandLineTool, _ options: String...) async throws {
        let overlap = try await skip(tool, after: "1h", options)
        #expect(overlap.exitCode == 0)
        #expect(overlap.output + overlap.errors == "")

        // Kubernetes tells its time only to a second.
        try await waitUntil("the alert") { try await skip(tool, after: "1ms", options).exitCode == 75 }
        let alert = try await skip(tool, after: "1ms", options)
        #expect(alert.errors.contains("stuck) for "), "\(alert)")
        #expect(alert.errors.contains("longer than --alert-after (1 ms)"), "\(alert)")
        #expect(alert.output == "")
    }

    @Test(arguments: TestedStore.allCases)
    func `--alert-after is silent about a young holder, and reports an old one`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let holder = try await tool.hold("job", "--label", "stuck")
            try await expectAlert(tool, "--no-wait")
            holder.signal(SIGTERM)
            _ = try await holder.finished()
        }
    }

    @Test(arguments: ["--exclusive", "--one-of=a", "--permits=1", "--slot=v1"])
    func `--alert-after also applies after a timeout, in a pool, and to a slot that still runs`(_ option: String)
        async throws
    {
        let tool = CommandLineTool()
        let holder = try tool.start("run", option, "--label", "stuck", "job", "-c", "echo up; exec sleep 300")
        try await holder.waitForOutput("up")
        try await expectAlert(tool, option, "--wait=50ms")
        holder.signal(SIGTERM)
        _ = try await holder.finished()
        let options = [option, "--no-wait"] + (option.hasPrefix("--slot") ? ["--rerun"] : [])
        #expect(try await skip(tool, after: "1ms", options).exitCode == 0)
    }

    /// "repair" is the older holder, so the alert would name it if all resources counted.
    @Test func `In a pool, --alert-after counts only the holders of the run's own resources`() async throws {
        let tool = CommandLineTool()
        let repair = try await tool.hold("job", "--one-of=b", "--label", "repair")
        let holder = try await tool.hold("job", "--one-of=a", "--label", "stuck")
        try await expectAlert(tool, "--one-of=a", "--no-wait")
        for run in [repair, holder] { try await run.release() }
    }

    @Test func `--alert-after without --no-wait or --wait is a usage error`() async throws {
        let finished = try await skip(CommandLineTool(), after: "1h", [])
        #expect(finished.exitCode == 64)
        #expect(finished.errors.contains("--alert-after needs --no-wait or --wait"))
    }

    @Test func `During a drain, --alert-after also counts the holders of other resources`() async throws {
        let tool = CommandLineTool()
        let holder = try await tool.hold("job", "--one-of=a", "--label", "stuck")
        let drain = try tool.start("run", "job", "true")
        try await tool.waitUntil("job", waiters: 1)
        try await expectAlert(tool, "--one-of=b", "--no-wait")
        try await holder.release()
        _ = try await drain.finished()
    }

    /// Resource b is free, but the earlier waiter "big" needs both a and b.
    @Test func `--alert-after reports a waiter that keeps a free resource from the run`() async throws {
        let tool = CommandLineTool()
        let holder = try await tool.hold("job", "--one-of=a")
        let waiter = try tool.start("run", "--one-of=a,b", "--count=2", "--label=big", "job", "true")
        try await tool.waitUntil("job", waiters: 1)
        try await waitUntil("the alert") {
            try await skip(tool, after: "1ms", ["--one-of=b", "-n"]).errors.contains("big) has been in its queue")
        }
        try await holder.release()
        _ = try await waiter.finished()
    }

    @Test(arguments: ["", "--alert-after 1h"])
    func `A conflict with an enclosing dlock is always reported`(option: String) async throws {
        let finished = try await CommandLineTool().shell("dlock run job dlock run -qnE0 \(option) job true")
        #expect(finished.exitCode == 0 && finished.errors.contains("an enclosing dlock holds it"), "\(finished)")
    }
}
