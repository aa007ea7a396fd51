import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

/// `--yield-signal` with running once, and with commands that it cannot reach.
@Suite(.timeLimit(.minutes(10))) struct YieldTests {
    private static let yielding = "trap 'exit 0' USR1; echo up; for i in $(seq 4500); do sleep 0.2; done"
    private static let once = ["run", "--yield-signal=USR1", "--slot=a"]
    private static let warning = """
        dlock: warning: others wait, but the command does not handle USR1 (--yield-signal); \
        only its first process gets the signal, so in a script or with -c, start the program with exec

        """

    @Test(arguments: TestedStore.allCases)
    func `An at-least-once job that has yielded is run again`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let job = Self.once + ["--at-least-once", "--ttl=9s", "index", "--"]
            let first = try tool.start(job + ["sh", "-c", Self.yielding])
            try await first.waitForOutput("up")
            #expect(try await tool.run(job + ["echo", "ran"]).output == "ran\n")
            let end = try await first.finished()
            #expect(end.exitCode == 80 && end.errors.contains("is not marked as done"), "\(end)")
            #expect(try await tool.run(job + ["echo", "ran"]).output == "")
        }
    }

    @Test func `An at-most-once job that has yielded keeps its slot and its exit code`() async throws {
        let tool = CommandLineTool()
        let first = try tool.start(Self.once + ["index", "sh", "-c", Self.yielding])
        try await first.waitForOutput("up")
        let second = try await tool.run(Self.once + ["--wait-for-end", "index", "echo", "ran"])
        #expect(second.exitCode == 0 && second.output == "", "\(second)")
        #expect(try await first.finished().errors == "")
    }

    @Test(arguments: [["--slot=a", "--at-least-once"], ["--one-of=a"]])
    func `A shell without a handler gets one warning, and finishes its work`(_ options: [String]) async throws {
        let tool = CommandLineTool()
        let job = ["run", "--yield-signal=USR1"] + options + ["index", "-c"]
        let holder = try tool.start(job + ["echo up; read line"], environment: ["SHELL": "/bin/sh"])
        try await holder.waitForOutput("up")
        let waiter = try tool.start(job + ["echo ran"])
        try await holder.waitForErrors(Self.warning)
        try await holder.release()
        #expect(holder.errors == Self.warning)
        #expect(try await waiter.finished().output == (options.contains("--at-least-once") ? "" : "ran\n"))
    }

    @Test(.enabled(if: geteuid() == 0, "needs root"))
    func `A wrapper that blocks the signal gets the warning too, and its job counts as done`() async throws {
        let tool = CommandLineTool()
        let command = "runuser -u nobody -- sh -c 'echo up; read line'"
        let holder = try tool.startShell(
            "exec dlock run --yield-signal USR1 --slot=a --at-least-once index -- \(command)"
        )
        try await holder.waitForOutput("up")
        let waiter = try tool.start("run", "index", "true")
        try await holder.waitForErrors(Self.warning)
        try await holder.release()
        #expect(try await waiter.finished().exitCode == 0)
        #expect(try await tool.run(Self.once + ["--at-least-once", "index", "echo", "ran"]).output == "")
    }
}
