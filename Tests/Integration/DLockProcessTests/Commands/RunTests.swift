import Foundation
import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

@Suite(.serialized, .timeLimit(.minutes(10))) struct RunTests {
    private let tool = CommandLineTool()

    @Test func `The command has its own standard streams and the DLOCK variables`() async throws {
        let script = "head -n 1; echo err >&2; echo $DLOCK_NAME; echo $DLOCK_HELD_STORE; test \"$DLOCK_TOKEN\" -gt 0"
        let process = try tool.start("run", "a name", "--", "sh", "-c", script)
        process.send("in")
        let finished = try await process.finished()
        #expect(finished.output == "in\na name\nfile://\(tool.store)\n")
        #expect(finished.errors == "err\n")
        #expect(finished.exitCode == 0)
    }

    @Test func `Eight processes that increment a counter lose no update`() async throws {
        let rounds = sized(15, soak: 200)
        let counter = tool.scratch.create("counter", "0\n")
        let increment = "read n < '\(counter)'; echo $((n + 1)) > '\(counter)'"
        let loop = """
            i=0; while [ $i -lt \(rounds) ]; do
            '\(CommandLineTool.path)' run --store '\(tool.store)' counter -- sh -c "$0" || exit 1; i=$((i + 1)); done
            """
        let processes = try (0..<8).map { _ in try RunningProcess(["/bin/sh", "-c", loop, increment]) }
        // A limit for each step: the whole takes as long as the machine needs to start so many processes.
        for count in stride(from: 40, through: 8 * rounds, by: 40) {
            try await waitUntil("\(count) increments") {
                Int(tool.scratch.text("counter").dropLast()) ?? 0 >= count
            }
        }
        for process in processes { #expect(try await process.finished().exitCode == 0) }
        #expect(tool.scratch.text("counter") == "\(8 * rounds)\n")
    }

    @Test func `Waiters are served in their order, shared ones together, permits to their number`() async throws {
        let holder = try await tool.hold("x")
        var waiters: [RunningProcess] = []
        for number in 1...4 {
            let log = "echo \(number) >> '\(tool.scratch.file("log"))'"
            waiters.append(try tool.start("run", "x", "--", "sh", "-c", log))
            try await tool.waitUntil("x", waiters: number)
        }
        holder.send()
        for waiter in waiters { #expect(try await waiter.finished().exitCode == 0) }
        #expect(tool.scratch.text("log") == "1\n2\n3\n4\n")
    }

    @Test func `Shared locks are held together, permits up to their number`() async throws {
        let readers = try (0..<3).map { _ in try tool.request("catalog", ["--shared"]) }
        try await tool.waitUntil("catalog", holders: 3)
        #expect(try await tool.run("run", "--no-wait", "catalog", "--", "true").exitCode == 75)
        for reader in readers { try await reader.release() }
        let users = try (0..<3).map { _ in try tool.request("gpu", ["--permits", "2"]) }
        try await tool.waitUntil("gpu", holders: 2, waiters: 1)
        for user in users { user.send() }
        for user in users { #expect(try await user.finished().exitCode == 0) }
    }

    @Test func `A holder that is killed frees the lock at once`() async throws {
        let holder = try tool.start("run", "x", "--", "sleep", "900")
        try await tool.waitUntil("x", holders: 1)
        let waiter = try tool.start("run", "x", "--", "echo", "mine")
        try await tool.waitUntil("x", waiters: 1)
        // Past the checks at the start of a wait. Unless it is woken, the waiter then sleeps for five minutes.
        try await Task.sleep(for: .milliseconds(500))
        holder.signal(SIGKILL)
        try await waiter.waitForOutput("mine")
        #expect(try await waiter.finished().exitCode == 0)
    }

    @Test func `A killed dlock's command has ended before another process gets the lock`() async throws {
        let log = tool.scratch.file("beats")
        // A grandchild that ignores everything it can, and shows that it is alive by growing a file.
        let beat = "trap '' TERM HUP INT; while :; do echo >> '\(log)'; done"
        let holder = try tool.start("run", "x", "--", "sh", "-c", "sh -c \"\(beat)\" & wait")
        try await tool.waitUntil("x", holders: 1)
        let look = "a=$(wc -c < '\(log)'); sleep 0.3; b=$(wc -c < '\(log)'); test \"$a\" = \"$b\""
        let waiter = try tool.start("run", "x", "--", "sh", "-c", look)
        try await tool.waitUntil("x", waiters: 1)
        holder.signal(SIGKILL)
        let finished = try await waiter.finished()
        #expect(finished.exitCode == 0)
        _ = try await holder.finished()
    }

    @Test(arguments: [TestedStore.folder, .zookeeper], [SIGINT, SIGTERM, SIGHUP])
    func `A signal ends the wait, without a command or a place in the queue`(_ store: TestedStore, _ signal: Int32)
        async throws
    {
        try await store.with { tool in
            let holder = try await tool.hold("x")
            let waiter = try tool.start("run", "x", "--", "echo", "started")
            try await tool.waitUntil("x", holders: 1, waiters: 1)
            waiter.signal(signal)
            let finished = try await waiter.finished()
            #expect(finished.exitCode == 128 + signal)
            #expect(finished.output == "")
            #expect(try await tool.status("x").waiters.isEmpty)
            try await holder.release()
        }
    }

    @Test(arguments: [SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2])
    func `Signals to dlock reach the command`(_ signal: Int32) async throws {
        let script = "trap 'echo got; exit 9' \(signal); echo ready; while :; do sleep 0.05; done"
        let process = try tool.start("run", "x", "--", "sh", "-c", script)
        try await process.waitForOutput("ready")
        process.signal(signal)
        let finished = try await process.finished()
        #expect(finished.output == "ready\ngot\n")
        #expect(finished.exitCode == 9)
    }

    @Test(arguments: [TestedStore.folder, .redis])
    func `--hold-at-least is kept by the store, without a process`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let first = try await tool.run("run", "--hold-at-least", "15m", "x", "--", "echo", "done")
            #expect(first.exitCode == 0 && first.output == "done\n")
            #expect(try await tool.status("x").held)
            #expect(try await tool.run("run", "--no-wait", "x", "--", "true").exitCode == 75)
            // Ended by a signal, it is kept as well: the job has begun.
            let script = "echo up; exec sleep 900"
            let second = try tool.start("run", "--hold-at-least", "15m", "y", "--", "sh", "-c", script)
            try await second.waitForOutput("up")
            second.signal(SIGTERM)
            #expect(try await second.finished().exitCode == 143)
            #expect(try await tool.run("run", "--no-wait", "y", "--", "true").exitCode == 75)
            // It ends by itself, and a waiter is served then.
            #expect(try await tool.run("run", "--hold-at-least", "1s", "z", "--", "true").exitCode == 0)
            #expect(try await tool.run("run", "z", "--", "true").exitCode == 0)
        }
    }

    @Test(.enabled(if: Namespaces.ofTimeAreAllowed, "needs root, and a kernel that lets it make time namespaces"))
    func `--hold-at-least lasts equally long for containers with a clock of their own`() async throws {
        let script = """
            elsewhere="unshare --time --boottime 100000 --fork"
            $elsewhere dlock run --hold-at-least 1s a -- true; dlock run --wait \(waitTimeoutSeconds) a -- true; echo $?
            dlock run --hold-at-least 15m b -- true; $elsewhere dlock run -n b -- true; echo $?
            """
        #expect(try await tool.shell(script).output == "0\n75\n")
    }

    @Test func `--hold-at-most ends the command in time`() async throws {
        let polite = try await tool.run("run", "--hold-at-most", "600ms", "x", "--", "sleep", "900")
        #expect(polite.exitCode == 80)
        #expect(polite.errors.contains("--hold-at-most"))
        let script = "trap '' TERM; sleep 900"
        let stubborn = try await tool.run("run", "--hold-at-most", "600ms", "x", "--", "sh", "-c", script)
        #expect(stubborn.exitCode == 80)
        #expect(try await tool.status("x").held == false)
    }

    @Test func `--yield-signal refuses a signal that cannot be handled`() async throws {
        let wrong = try await tool.run("run", "--yield-signal", "KILL", "x", "--", "echo", "ran")
        #expect(wrong.exitCode == 64 && wrong.output == "" && wrong.errors.contains("USR1"))
    }

    @Test func `Options after the name, and contradictions, are pointed out`() async throws {
        let misplaced = try await tool.run("run", "x", "--wait", "1s", "--", "true")
        #expect(misplaced.exitCode == 64)
        #expect(misplaced.errors.contains("before the name"))
        let absurd = try await tool.run("run", "--hold-at-least", "2s", "--hold-at-most", "1s", "x", "--", "true")
        #expect(absurd.exitCode == 64)
        #expect(absurd.errors.contains("--hold-at-least"))
    }

    @Test func `Labels of other holders are made printable for the terminal`() async throws {
        let holder = try await tool.hold("x", "--label", "\u{1B}]0;title\u{7}")
        let busy = try await tool.run("run", "--no-wait", "x", "--", "true")
        #expect(busy.errors.contains("\\u{1b}]0;title\\u{7}"))
        #expect(!busy.errors.contains("\u{1B}"))
        try await holder.release()
    }

    @Test func `A waiting dlock uses hardly any processor time`() async throws {
        let holder = try await tool.hold("x")
        let waiter = try tool.start("run", "x", "--", "true")
        try await tool.waitUntil("x", waiters: 1)
        let before = try processorTicks(waiter.processID)
        try await Task.sleep(for: .seconds(3))
        let used = try processorTicks(waiter.processID) - before
        // A hundred ticks make a second: less than 1 % of a core.
        #expect(used < 3)
        holder.send()
        #expect(try await waiter.finished().exitCode == 0)
    }

    private func processorTicks(_ processID: Int32) throws -> Int {
        let stat = try String(contentsOfFile: "/proc/\(processID)/stat", encoding: .utf8)
        let fields = stat.split(separator: ")").last?.split(separator: " ").map(String.init) ?? []
        return try #require(Int(fields[11])) + #require(Int(fields[12]))
    }

    @Test func `Fencing tokens go on above those of another store`() async throws {
        let offset = ["DLOCK_TOKEN_OFFSET": "4000000000000000000"]
        let run = try await tool.run("run", "x", "--", "sh", "-c", "echo $DLOCK_TOKEN", environment: offset)
        #expect(run.output.count == 20 && run.output.hasPrefix("40"))
        let wrong = try await tool.run("run", "x", "--", "true", environment: ["DLOCK_TOKEN_OFFSET": "1e9"])
        #expect(wrong.exitCode == 64)
        #expect(wrong.errors == "dlock: DLOCK_TOKEN_OFFSET is \"1e9\"; it must be a number below 2^62\n")
    }
}
