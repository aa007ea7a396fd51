import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks `dlock run --replaceable`: a client that waits for the lock ends the running command, with TERM and after
/// `--kill-after` (`-k`) with KILL. The waiter must start only when that command has gone. A run with `--no-wait` ends
/// nothing, and finds the lock busy (exit code 75).
///
/// If the holder has a `--sequence` number, only a waiter with an equal or higher number replaces it.
@Suite(.timeLimit(.minutes(10))) struct ReplaceableTests {
    private func start(_ tool: CommandLineTool, _ script: String, _ options: String...) throws -> RunningProcess {
        try tool.start(["run", "--replaceable"] + options + ["preview", "sh", "-c", script])
    }

    @Test(arguments: TestedStore.allCases)
    func `A new run ends the former one, and starts after that has gone`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let script = "trap 'echo stopping; read line; exit 3' TERM; echo up; while :; do sleep 0.2; done"
            let former = try start(tool, script, "--kill-after=never")
            try await former.waitForOutput("up")
            #expect(try await tool.run("run", "--no-wait", "preview", "true").exitCode == 75)
            #expect(try await tool.status("preview").held)
            #expect(former.output == "up\n")

            let new = try start(tool, "echo up; read line")
            try await former.waitForOutput("stopping")
            #expect(try await tool.status("preview").waiters.count == 1)
            former.send()
            let end = try await former.finished()
            #expect(end.exitCode == 3 && end.errors.contains("another client waits"), "\(end)")
            try await new.waitForOutput("up")
            try await new.release()
        }
    }

    @Test(arguments: TestedStore.representative)
    func `A higher number replaces a run, also from behind a waiter without one`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let current = try start(tool, "echo up; read line", "--sequence=412")
            try await current.waitForOutput("up")
            let plain = try tool.start("run", "preview", "true")
            try await tool.waitUntil("preview", waiters: 1)
            let older = try await start(tool, "echo ran", "--sequence=411").finished()
            #expect(older.exitCode == 75 && older.output == "", "\(older)")
            #expect(try await tool.run("run", "--wait=500ms", "preview", "echo", "ran").output == "")

            #expect(try await start(tool, "echo ran", "--sequence=413").finished().output == "ran\n")
            #expect(try await current.finished().errors.contains("an equal or higher --sequence waits"))
            #expect(try await plain.finished().exitCode == 0)
        }
    }

    /// `--also=a` takes a second lock, so the new run may wait for "a" and not for "preview".
    @Test func `An equal number replaces a run, also while it waits for a lock of --also`() async throws {
        let tool = CommandLineTool()
        let current = try start(tool, "echo up; read line", "--sequence=7", "--also=a")
        try await current.waitForOutput("up")
        #expect(try await start(tool, "echo ran", "--sequence=7", "--also=a").finished().output == "ran\n")
        _ = try await current.finished()
    }

    @Test(arguments: ["--exclusive", "--shared", "--one-of=a"], ["", "trap '' TERM;"])
    func `A command without a handler ends, and one that ignores TERM is killed`(option: String, trap: String)
        async throws
    {
        let tool = CommandLineTool()
        let former = try start(tool, "\(trap) echo $$; exec sleep 300", option, "-k", trap.isEmpty ? "never" : "100ms")
        try await former.waitForOutput("\n")
        // The new run asks for a mode that conflicts with the holder. Its command succeeds only if the former pid is
        // gone.
        let wish = option == "--shared" ? "--exclusive" : option
        #expect(try await tool.run("run", wish, "preview", "sh", "-c", "! kill -0 \(former.output)").exitCode == 0)
        _ = try await former.finished()
    }

    @Test(arguments: ["--permits=2", "--slot=v1", "--yield-signal=USR1", "--hold-at-least=1s"])
    func `--replaceable is refused with options that let the wrong waiter end the command`(_ option: String)
        async throws
    {
        let finished = try await start(CommandLineTool(), "true", option).finished()
        #expect(finished.exitCode == 64 && finished.errors.contains("--replaceable"), "\(finished)")
    }

    @Test func `The history shows that a run was replaced, even if it exits with 0`() async throws {
        let tool = CommandLineTool()
        let former = try start(tool, "trap 'exit 0' TERM; echo up; while :; do sleep 0.2; done", "--record", "-knever")
        try await former.waitForOutput("up")
        _ = try await tool.run("run", "preview", "true")
        #expect(try await former.finished().exitCode == 0)
        #expect(try await tool.run("history", "preview").output.contains("exit code 0, replaced"))
        let records = try await tool.run("history", "--json", "preview").json(as: [Finished.Members].self)
        #expect(records.map { $0["replaced"] as? Bool } == [true])
    }
}
