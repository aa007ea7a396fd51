import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks the options that order deployments and keep their history. A run with `--sequence N` is skipped as superseded
/// once a higher number has started, so that an old deployment never follows a newer one. `--record` adds a run to the
/// lock's history, which `dlock history` shows.
///
/// `tool.hold` starts a run that keeps the lock until `release()` or `send()`; `tool.request` does not wait for the
/// grant. Exit code 75 means that the lock was not granted.
@Suite(.timeLimit(.minutes(10))) struct DeploymentTests {
    private func history(_ tool: CommandLineTool, _ words: String...) async throws -> [[String: Any]] {
        let output = try await tool.run(["history", "--json"] + words).output
        return try #require(JSONSerialization.jsonObject(with: Data(output.utf8)) as? [[String: Any]])
    }

    @Test(arguments: TestedStore.allCases)
    func `Deployments never go backwards, and the history shows them`(_ store: TestedStore) async throws {
        try await store.with { tool in
            // The numbers queue in this order behind a holder with number 1; `expected` are those that run. With
            // `--newest-only`, a run also steps aside for a higher number that waits.
            for (name, numbers, options, expected) in [
                ("a", [5, 3, 2], [], [5]), ("b", [2, 5], [], [2, 5]), ("c", [2, 3, 5], ["--newest-only"], [5]),
            ] as [(String, [Int], [String], [Int])] {
                let first = try await tool.hold(name, "--record", "--sequence", "1")
                var runs: [RunningProcess] = []
                for number in numbers {
                    runs.append(
                        try tool.start(["run", "--record", "--sequence", "\(number)"] + options + [name, "echo"])
                    )
                    try await tool.waitUntil(name, waiters: runs.count)
                }
                let metrics = try await tool.run("status", "--format", "prometheus", name).output
                #expect(metrics.contains("dlock_sequence{name=\"\(name)\"} 1\n"))
                #expect(!metrics.contains("holder_age_seconds{name=\"\(name)\"} 0.0\n"))
                try await first.release()
                for (number, run) in zip(numbers, runs) {
                    let end = try await run.finished()
                    let isSkipped = end.errors.contains("skipped sequence \(number) of \"\(name)\": superseded by 5\n")
                    // Only a run that has stepped aside is skipped with success.
                    #expect(end.exitCode == (isSkipped && options.isEmpty ? 75 : 0), "\(end)")
                    #expect(isSkipped == end.output.isEmpty, "\(end)")
                    #expect(isSkipped != expected.contains(number))
                }
                let records = try await history(tool, name)
                #expect(records.map { $0["sequence"] as? Int } == [1] + expected)
                #expect(records.allSatisfy { $0["exit_code"] as? Int == 0 }, "\(records)")
            }
            // The command kills its `dlock`, so the end of this run is never recorded.
            _ = try await tool.run("run", "--record", "a", "sh", "-c", "kill -9 $PPID; sleep 600")
            _ = try await tool.run("release", "--force", "a")
            #expect(try await history(tool, "a").last?["state"] as? String == "interrupted")
        }
    }

    @Test func `A rollback keeps the highest sequence number, and a reset replaces it`() async throws {
        let script = """
            dlock run --sequence 9 --also db web false
            dlock run --sequence 3 --superseded-exit-code 7 web echo 3; echo $?
            dlock run --sequence 3 --rerun web echo rollback
            dlock status web; dlock status db
            dlock acquire --ttl 1h --sequence 8 web; echo $?
            dlock acquire --ttl 1h --sequence 8 --superseded-exit-code 0 web; echo $?
            lease=$(dlock acquire --ttl 1h --sequence 2 --reset-sequence web)
            dlock run --record --lease "$lease" false
            """
        try await TestedStore.redis.with { tool in
            let end = try await tool.shell(script)
            #expect(end.output == "7\nrollback\nweb: free\n  highest sequence started: 9\ndb: free\n75\n0\n", "\(end)")
            #expect(try await tool.run("status", "--json", "web").json()["sequence"] as? Int == 2)
            #expect(try await history(tool, "web").map { $0["exit_code"] as? Int } == [1])
        }
    }

    @Test func `Only commands that ran are recorded, also those of leaders, jobs and pools`() async throws {
        let tool = CommandLineTool()
        let script = """
            dlock run x true; dlock run --record x no-such-command
            dlock lead --record --label "$(printf 'a\\033b')" x -c 'exit 3'
            dlock run --record --slot 1 x true; dlock run --record --slot 1 x false
            dlock run --record x -c 'dlock release --force x >&2; sleep 600'
            dlock run --record --one-of 0,1 --count 2 gpu true; dlock run --record --one-of 0,1 gpu false
            dlock history x
            """
        let lines = try await tool.shell(script).output.split(separator: "\n")
        try #require(lines.count == 4, "\(lines)")
        #expect(lines[0].split(separator: " ") == ["START", "FOR", "WAIT", "DURATION", "OUTCOME", "TOKEN", "HOLDER"])
        for (line, outcome) in zip(lines.dropFirst(), ["exit code 3", "exit code 0", "lost the lock"]) {
            #expect(line.contains(outcome) && line.contains(" (user ") && !line.contains("\u{1B}"), "\(line)")
        }
        #expect(try await history(tool, "gpu").map { $0["resource"] as? String } == ["0,1", "0"])
        #expect(try await history(tool, "--resource", "1", "gpu").count == 1)
        // A name this long can be locked, but its history cannot be stored. The command must run all the same.
        let end = try await tool.run("run", "--record", String(repeating: "x", count: 1_020), "echo")
        #expect(end.exitCode == 0 && end.output == "\n" && end.errors.contains("warning: the history of"))
    }

    @Test func `A semaphore around a lock limits its queue`() async throws {
        let tool = CommandLineTool()
        let line = "dlock run --no-wait --permits 1 backup:queue -- dlock run backup -- true"
        let (holder, waiter) = (try await tool.hold("backup"), try tool.startShell(line))
        try await tool.waitUntil("backup", waiters: 1)
        #expect(try await tool.shell(line).exitCode == 75)
        holder.send()
        #expect(try await waiter.finished().exitCode == 0)
    }

    /// A job runs only once in its period. When the first waiter begins it, the second must exit and not wait for its end.
    @Test func `A start leaves the queue when its period runs elsewhere`() async throws {
        let tool = CommandLineTool()
        let (other, first) = (try await tool.hold("job"), try tool.request("job", ["--once-per", "1000d"]))
        try await tool.waitUntil("job", waiters: 1)
        let second = try tool.request("job", ["--once-per", "1000d"])
        try await tool.waitUntil("job", waiters: 2)
        other.send()
        let end = try await second.finished()
        #expect(end.exitCode == 0 && end.errors.contains("is still running for the period"))
        first.send()
        #expect(try await first.finished().exitCode == 0)
    }
}
