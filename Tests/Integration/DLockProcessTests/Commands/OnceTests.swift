import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// `--once-per` and `--slot`: a command that runs once, on whichever machine comes first.
@Suite(.timeLimit(.minutes(10))) struct OnceTests {
    private let tool = CommandLineTool()

    @Test func `The command runs once in its period, though many ask for it`() async throws {
        let runs = try (0..<10).map { _ in
            try tool.start("run", "--once-per", "1000d", "--label", "job", "nightly", "--", "echo", "ran")
        }
        var outputs: [String] = []
        for run in runs {
            let finished = try await run.finished()
            #expect(finished.exitCode == 0)
            outputs.append(finished.output)
            guard finished.output.isEmpty else { continue }
            // The command may still run.
            #expect(finished.errors.contains(" for the period from 20"), "\(finished.errors)")
            #expect(finished.errors.contains(", job) "))
        }
        #expect(outputs.filter { $0 == "ran\n" }.count == 1)
        let options = ["--once-per", "1000d", "--already-done-exit-code", "9", "-q"]
        let late = try await tool.run(["run"] + options + ["nightly", "--", "echo"])
        #expect(late.exitCode == 9 && late.output == "" && late.errors == "")
        #expect(try await tool.run("list").output == "")
    }

    @Test func `The command is told its period, in the local time of its zone`() async throws {
        let line = #"echo "$DLOCK_PERIOD_START $DLOCK_PERIOD_END""#
        let job = ["run", "--once-each", "month", "--zone", "Asia/Tokyo"]
        let monthly = try await tool.run(job + ["a", "--", "sh", "-c", line])
        let times = monthly.output.split(whereSeparator: \.isWhitespace)
        try #require(times.count == 2)
        #expect(times.allSatisfy { $0.hasSuffix("-01T00:00:00.000+09:00") })
        #expect(times[0] < times[1])
        let slot = [CommandLineTool.path, "run", "--slot", "v1", "c", "--", "sh", "-c", line]
        #expect(try await tool.run(job + ["b", "--"] + slot).output == " \n")
    }

    @Test func `The command is also told its period in seconds since 1970`() async throws {
        let seconds = #"echo "$DLOCK_PERIOD_START_SECONDS $DLOCK_PERIOD_END_SECONDS""#
        let converted = #"echo $(date -d "$DLOCK_PERIOD_START" +%s) $(date -d "$DLOCK_PERIOD_END" +%s)"#
        let schedules = ["a": ["--once-each", "month", "--zone", "Asia/Tokyo"], "b": ["--once-per", "86400750ms"]]
        for (name, schedule) in schedules {
            let finished = try await tool.run(
                ["run"] + schedule + [name, "--", "sh", "-c", "\(seconds); \(converted)"]
            )
            let lines = finished.output.split(separator: "\n")
            #expect(lines.count == 2 && lines.first == lines.last, "\(finished)")
        }
        let slot = [CommandLineTool.path, "run", "--slot", "v1", "d", "--", "sh", "-c", seconds]
        #expect(try await tool.run(["run", "--once-each", "month", "c", "--"] + slot).output == " \n")
    }

    /// The first period to begin from `time` on, among lengths that have the whole margin of 30 s. Periods are counted
    /// from 1970, so one of so many lengths begins within seconds. `OnceSchedule` rounds a few lengths, whose periods
    /// then begin off the whole second.
    private static func nextPeriod(from time: Int) throws -> (start: Int, seconds: Int) {
        let lengths = (3_000..<200_000).filter { Duration.seconds($0) / .microseconds(1) == Double($0) * 1e6 }
        let periods = lengths.map { seconds in (start: (time / seconds + 1) * seconds, seconds: seconds) }
        return try #require(periods.min { $0.start < $1.start })
    }

    @Test(arguments: [TestedStore.folder, .redis])
    func `A start shortly before its period waits for it, also with --no-wait`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let period = try Self.nextPeriod(from: Int(Date().timeIntervalSince1970) + 2)
            let options = ["--once-per", "\(period.seconds)s", "--no-wait"]
            let finished = try await tool.run(["run"] + options + ["x", "--", "date", "+%s"])
            let began = try #require(Int(finished.output.dropLast()), "\(finished)")
            #expect(began >= period.start)
        }
    }

    @Test func `A job inside its own lock fails, also with --quiet`() async throws {
        let job = "dlock run --quiet --slot v1 x --"
        for outer in [job, "dlock run x --", "exec 9>>\(tool.scratch.file("handle")); dlock hold --fd 9 x &&"] {
            let inner = try await tool.shell("\(outer) \(job) echo ran")
            #expect(inner.exitCode == 64 && inner.output == "")
            #expect(inner.errors.contains("an enclosing dlock holds its lock"), "\(inner)")
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `A slot and its failure are remembered after the mark has displaced them`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let first = try await tool.shell("for n in $(seq 15); do dlock run --slot $n x -- test $n != 2; done")
            #expect(first.exitCode == 0, "\(first)")
            let again = try await tool.shell("for n in 1 2; do dlock run --slot $n x -- echo ran; echo $?; done")
            #expect(again.output == "0\n80\n", "\(again)")
        }
    }

    /// `--record` makes the runs wait for their history, however busy the machine is.
    @Test func `A failed period is shown with its zone, and is repeated without using up the present one`() async throws
    {
        let job = ["run", "--once-each", "month", "--zone", "Asia/Tokyo", "--record"]
        let past = job + ["--period", "2024-02-10", "bill", "--"]
        #expect(try await tool.run(past + ["sh", "-c", "exit 3"]).exitCode == 3)
        let refused = try await tool.run(job + ["--rerun", "bill", "--", "echo", "ran"])
        #expect(refused.exitCode == 64 && refused.errors.contains("--period"), "\(refused)")
        let repeated = try await tool.run(past + ["printenv", "DLOCK_PERIOD_START"])
        #expect(repeated.output == "2024-02-01T00:00:00.000+09:00\n")
        let status = try await tool.run("status", "bill").output
        #expect(status.contains("last run for the period from 2024-02-01T00:00+09:00, by "), "\(status)")
        #expect(status.contains("last failure for 2024-02-01T00:00+09:00, by "), "\(status)")
        #expect(try await tool.run(job + ["bill", "--", "echo", "ran"]).output == "ran\n")
        let history = try await tool.run("history", "bill").output.split(separator: "\n")
        try #require(history.count == 4)
        #expect(history[1].contains("2024-02-01T00:00+09:00") && history[1].contains("exit code 3"))
        #expect(try await tool.run(job + ["--period", "9999-01-01", "bill", "--", "true"]).exitCode == 64)
    }

    @Test func `An attempt is in the history while it runs, without --record`() async throws {
        let run = try tool.start("run", "--slot", "v1", "--at-least-once", "db", "--", "sh", "-c", "read line")
        try await waitUntil("the record") { try await tool.run("history", "db").output.contains("running") }
        run.signal(SIGKILL)
        _ = try await run.finished()
        try await waitUntil("the failure") { try await tool.run("status", "db").output.contains("failure for v1") }
    }

    @Test func `A named slot has its run; the next one has another`() async throws {
        for (slot, output) in [("2026-11-26", "ran\n"), ("2026-11-26", ""), ("2026-11-27", "ran\n")] {
            #expect(try await tool.run("run", "--slot", slot, "nightly", "--", "echo", "ran").output == output)
        }
    }

    @Test func `Two slots in turn have one run each, also with a command in between that could not start`() async throws
    {
        var output = ""
        for slot in ["v1", "v2", "v1", "v2"] {
            output += try await tool.run("run", "--slot", slot, "deploy", "--", "echo", slot).output
            #expect(try await tool.run("run", "--slot", "v3", "deploy", "--", "no-such-command").exitCode == 127)
        }
        #expect(output == "v1\nv2\n")
    }

    @Test func `Begun is not done: late machines wait for the end and its exit code`() async throws {
        let first = try tool.start("run", "--slot", "v42", "db", "--", "sh", "-c", "echo up; read line; exit 3")
        try await first.waitForOutput("up")
        let waiter = try tool.start("run", "--slot", "v42", "db", "--", "echo", "ran")
        try await tool.waitUntil("db", waiters: 1)
        let impatient = ["run", "--slot", "v42", "--wait", "10ms", "db", "--", "echo", "ran"]
        #expect(try await tool.run(impatient).exitCode == 75)
        first.send()
        #expect(try await first.finished().exitCode == 3)
        for end in [try await waiter.finished(), try await tool.run(impatient)] {
            #expect(end.exitCode == 3 && end.output == "")
            #expect(end.errors.contains("; exit code 3 after "), "\(end.errors)")
        }
    }

    @Test func `A period that is under way is a success, unless the start waits for its end`() async throws {
        let job = ["run", "--once-per", "1000d"]
        let first = try tool.start(job + ["db", "--", "sh", "-c", "echo up; read line; exit 3"])
        try await first.waitForOutput("up")
        let late = try await tool.run(job + ["--no-wait", "db", "--", "echo", "ran"])
        #expect(late.exitCode == 0 && late.output == "")
        #expect(late.errors.hasPrefix("dlock: \"db\" is still running for the period"), "\(late.errors)")
        #expect(late.errors.contains("(pid \(first.processID), sh) since 20"))
        let waiter = try tool.start(job + ["--wait-for-end", "db", "--", "echo", "ran"])
        try await tool.waitUntil("db", waiters: 1)
        first.send()
        #expect(try await waiter.finished().exitCode == 3)
        #expect(try await first.finished().exitCode == 3)
    }

    @Test func `An interrupted run is no success, unless the exit code is chosen`() async throws {
        let first = try tool.start("run", "--slot", "v42", "db", "--", "sh", "-c", "echo up; exec sleep 900")
        try await first.waitForOutput("up")
        first.signal(SIGKILL)
        _ = try await first.finished()
        for (options, code) in [([], Int32(80)), (["--already-done-exit-code", "0"], 0)] {
            let late = try await tool.run(["run", "--slot", "v42"] + options + ["db", "--", "echo", "ran"])
            #expect(late.exitCode == code && late.output == "")
            #expect(late.errors.contains("; its exit code is unknown; to repeat it"), "\(late.errors)")
        }
        let again = try await tool.run("run", "--slot", "v42", "--at-least-once", "db", "--", "echo", "ran")
        #expect(again.output == "ran\n")
    }

    /// As after a run while the clock showed 2036.
    @Test func `A run that lies years ahead is an error, and another run replaces it`() async throws {
        let line = ["run", "--once-per", "1000d", "nightly", "--", "echo", "ran"]
        #expect(try await tool.run(line).output == "ran\n")
        let note = "dlock-once 1\nperiod 2082758400000000\nbegan 2082794400000000\nhost web-3\npid 8123"
        try Data(note.utf8).write(to: URL(fileURLWithPath: "\(tool.store)/locks/nightly.note"))
        // A zone nine hours east of Greenwich, which needs no table of zones.
        let status = try await tool.run("status", "nightly", environment: ["TZ": "JST-9"]).output
        #expect(
            status.hasSuffix(
                "last run for the period from 2036-01-01T00:00+00:00, by web-3 (pid 8123) at 2036-01-01 19:00\n"
            )
        )
        let refused = try await tool.run(line)
        #expect(refused.exitCode == 69 && refused.output == "")
        #expect(refused.errors.contains("ahead of the store's clock") && refused.errors.contains("--rerun"))
        for _ in 0..<2 { #expect(try await tool.run(["run", "--rerun"] + line.dropFirst()).output == "ran\n") }
        #expect(try await tool.run(line).output == "")
    }

    @Test func `--hold-at-least is for work: neither for a command that cannot start, nor for a slot that is done`()
        async throws
    {
        #expect(try await tool.run("run", "--hold-at-least", "10m", "a", "--", "no-such-command").exitCode == 127)
        #expect(try await tool.status("a").held == false)
        let first = try tool.start("run", "--slot", "a", "--at-least-once", "b", "--", "sh", "-c", "read line")
        try await tool.waitUntil("b", holders: 1)
        let late = ["run", "--slot", "a", "--at-least-once", "--hold-at-least", "10m", "b", "--", "echo", "ran"]
        let waiter = try tool.start(late)
        try await tool.waitUntil("b", waiters: 1)
        first.send()
        #expect(try await first.finished().exitCode == 0)
        #expect(try await waiter.finished().output == "")
        #expect(try await tool.status("b").held == false)
    }

    @Test func `status shows the last run`() async throws {
        #expect(
            try await tool.run("run", "--slot", "v1", "--label", "job", "db", "--", "sh", "-c", "exit 3").exitCode == 3
        )
        let lines = try await tool.run("status", "db").output.split(separator: "\n")
        #expect(lines.count == 2 && lines.first == "db: free")
        #expect(
            lines.last?.hasPrefix("  last run for v1, by ") == true
                && lines.last?.contains("; exit code 3 after ") == true
        )
        let status = try await tool.run("status", "--json", "db").json()
        let run = try #require(status["last_run"] as? Finished.Members)
        #expect(["slot", "state", "label"].map { run[$0] as? String } == ["v1", "ended", "job"])
        #expect(run["exit_code"] as? Int == 3)
        #expect(try #require(run["began"] as? String) <= #require(run["ended"] as? String))
    }

    @Test func `A command that fails is repeated only if that is asked for`() async throws {
        for (options, count) in [([], 1), (["--at-least-once"], 3)] {
            let line = ["run", "--slot", "a\(count)"] + options + ["nightly", "--", "sh", "-c", "echo ran; exit 3"]
            var outputs = ""
            for _ in 0..<3 { outputs += try await tool.run(line).output }
            #expect(outputs == String(repeating: "ran\n", count: count))
        }
        let done = ["run", "--slot", "b", "--at-least-once", "nightly", "--", "echo", "ran"]
        #expect(try await tool.run(done).output == "ran\n")
        #expect(try await tool.run(done).output == "")
    }

    @Test func `At least once, an interrupted command runs again, even if it ended well`() async throws {
        let script = "trap 'exit 0' TERM; echo up; while :; do sleep 0.05; done"
        let run = try tool.start("run", "--slot", "a", "--at-least-once", "nightly", "--", "sh", "-c", script)
        try await run.waitForOutput("up")
        run.signal(SIGTERM)
        #expect(try await run.finished().exitCode == 80)
        let next = try await tool.run("run", "--slot", "a", "--at-least-once", "nightly", "--", "echo", "ran")
        #expect(next.output == "ran\n")
    }

    @Test func `A store that is away is waited for, as without a slot`() async throws {
        let port = try Descriptors.freePort()
        let store = "redis://127.0.0.1:\(port)"
        let run = try tool.start("run", "--store", store, "--once-per", "1000d", "nightly", "--", "echo", "ran")
        try await run.waitForErrors("cannot be reached")
        try await TestRedisServer.with(.system, .init(port: port)) { _ in
            let finished = try await run.finished()
            #expect(finished.output == "ran\n")
        }
    }

    @Test func `A command that cannot be executed has had no run`() async throws {
        #expect(
            try await tool.run("run", "--slot", "a", "--record", "nightly", "--", "no-such-command").exitCode == 127
        )
        #expect(try await tool.run("status", "nightly").output.contains("exit code 127"))
        #expect(try await tool.run("run", "--slot", "a", "nightly", "--", "echo", "ran").output == "ran\n")
    }

    /// A paused `dlock` stands for a killed pod: nothing releases its lock, which Redis shows until the lease ends.
    @Test func `On Redis, a start exits with 0 beside a live holder, and with 80 after a dead one`() async throws {
        try await TestedStore.redis.with { tool in
            let job = ["run", "--once-per", "1000d", "--ttl", "9s", "nightly", "--"]
            let run = try tool.start(job + ["sh", "-c", "echo up; exec sleep 900"])
            try await run.waitForOutput("up")
            let beside = try await tool.run(job + ["echo", "ran"])
            #expect(beside.exitCode == 0 && beside.output == "" && beside.errors.contains("still running"), "\(beside)")
            run.signal(SIGSTOP)
            try await waitUntil("the pause") { processState(run.processID) == "T" }
            let retry = try await tool.run(job + ["echo", "ran"])
            #expect(retry.exitCode == 80 && retry.output == "", "\(retry)")
            run.signal(SIGKILL)
            _ = try await run.finished()
        }
    }

    @Test func `Options that contradict each other are refused`() async throws {
        for options in [
            ["--once-per", "1d", "--slot", "a"], ["--at-least-once"], ["--once-per", "1d", "--shared"],
            ["--slot", ""], ["--once-per", "0"], ["--slot", "a", "--permits", "2"], ["--rerun"], ["--wait-for-end"],
            ["--slot", "a", "--wait-for-end", "--no-wait"], ["--slot", "a", "--wait-for-end", "--rerun"],
            ["--period", "2024-01-01"], ["--slot", "a", "--period", "2024-01-01"],
            ["--once-each", "day", "--period", "monday"], ["--once-each", "hour", "--period", "2024-01-01"],
        ] {
            let refused = try await tool.run(["run"] + options + ["nightly", "--", "echo", "ran"])
            #expect(refused.exitCode == 64 && refused.output == "", "\(options)")
        }
    }
}
