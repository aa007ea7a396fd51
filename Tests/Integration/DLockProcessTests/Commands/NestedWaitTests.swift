import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Waits without a timeout inside an enclosing `dlock`: for its own lock, and in a deadlock.
@Suite(.timeLimit(.minutes(10))) struct NestedWaitTests {
    private let tool = CommandLineTool()

    /// All scripts run at once, since each takes 10 s.
    @Test func `A wait for the lock of an enclosing dlock fails, unless it has a timeout or another cause`()
        async throws
    {
        let handle = "\(tool.scratch.path)/handle"
        try await TestedStore.redis.with { tool in
            let other = try await tool.hold("shared", "--permits", "2")
            let behindOther = try tool.startShell("dlock run --permits 2 shared dlock run --permits 2 shared true")
            let limited = try tool.startShell("exec dlock run limited dlock run --wait 1h limited true")
            try await tool.waitUntil("shared", waiters: 1)
            try await tool.waitUntil("limited", waiters: 1)

            let hold = "exec 8>>\(handle) 9>>\(handle); dlock hold --fd 9"
            let scripts = [
                "dlock run a dlock run --quiet --conflict-exit-code 0 a true",
                "dlock run b dlock lead b true",
                "dlock run c dlock acquire --ttl 1m c",
                "\(hold) d && dlock run d true; exit",
                "\(hold) e && dlock hold --fd 8 e; exit",
                "\(hold) --print-env --one-of 0 f && dlock run --one-of 0 f true; exit",
            ]
            for (script, run) in zip(scripts, try scripts.map { try tool.startShell($0) }) {
                let finished = try await run.finished()
                #expect(finished.exitCode == 64, "\(script): \(finished)")
                #expect(finished.errors.contains("so this one may wait forever"), "\(script): \(finished)")
            }

            try await tool.waitUntil("limited", waiters: 1)
            limited.signal(SIGTERM)
            _ = try await limited.finished()
            try await other.release()
            let finished = try await behindOther.finished()
            #expect(finished.exitCode == 0, "\(finished)")
        }
    }

    @Test func `A request for the only resource of its enclosing dlock is a deadlock`() async throws {
        let finished = try await tool.shell("dlock run --one-of 0 lab dlock run --one-of 0 lab true")
        #expect(finished.exitCode == 75 && finished.errors.contains("a deadlock"), "\(finished)")
    }

    /// Holds `outer`, and runs `script` once `other` is held too.
    private func nest(_ outer: String, besides other: String, _ script: String) throws -> RunningProcess {
        let meet = "touch $0/\(outer); until [ -e $0/\(other) ]; do sleep 0.01; done"
        return try tool.startShell("exec dlock run \(outer) -- sh -c '\(meet); \(script)' \(tool.scratch.path)")
    }

    @Test func `One command of a certain deadlock exits with 75, and the other one runs`() async throws {
        let first = try nest("a", besides: "b", "dlock run -qE0 b echo ran; exit")
        let second = try nest("b", besides: "a", "dlock run -qE0 a echo ran; exit")
        let ends = try await [first.finished(), second.finished()]
        let failed = try #require(ends.first { $0.exitCode == 75 }, "\(ends)")
        #expect(failed.output == "" && failed.errors.contains("giving up"), "\(failed)")
        #expect(ends.contains { $0.exitCode == 0 && $0.output == "ran\n" }, "\(ends)")
    }

    /// The first script ends when the test lets it. A request that gives up would not report the cycle in this form.
    @Test(arguments: ["read line", "exec head -n1 >/dev/null", "head -n1 >/dev/null; exit"])
    func `A cycle with a background job is only reported`(rest: String) async throws {
        let first = try nest("a", besides: "b", "dlock run b echo ran & \(rest)")
        let second = try nest("b", besides: "a", "dlock run a echo ran; exit")
        for run in [first, second] { try await run.waitForErrors("which an enclosing dlock holds\n") }
        first.send()
        let finished = try await second.finished()
        #expect(finished.exitCode == 0 && finished.output == "ran\n", "\(finished)")
        try await first.waitForOutput("ran")
        _ = try await first.finished()
    }
}
