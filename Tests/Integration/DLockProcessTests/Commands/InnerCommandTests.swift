import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// The environment of a command, and of a `dlock` in it.
@Suite(.timeLimit(.minutes(10))) struct InnerCommandTests {
    private let tool = CommandLineTool()

    @Test func `A dlock in the command means what it would mean alone`() async throws {
        let (outer, inner) = (tool, CommandLineTool())
        let script = """
            dlock run --store '\(outer.store)' x -- sh -c 'echo $DLOCK_STORE $DLOCK_HELD_STORE; dlock run x -c "echo \\$DLOCK_HELD_STORE"'
            """
        let finished = try await inner.shell(script)
        #expect(
            finished.output == "\(inner.store) file://\(outer.store)\nfile://\(inner.store)\n"
        )
        #expect(finished.errors == "")
        let none = try await inner.shell(
            "unset DLOCK_STORE; dlock run --store '\(outer.store)' x -- sh -c 'echo ${DLOCK_STORE-unset}'"
        )
        #expect(none.output == "unset\n")
    }

    @Test func `The password for the store is not passed on, in whatever variable it was`() async throws {
        try await TestRedisServer.with(.system, .init(password: "sesame")) { server in
            let passwords = ["DLOCK_REDIS_PASSWORD": "sesame", "DLOCK_ZOOKEEPER_PASSWORD": "other"]
            let plain = try await tool.run("run", "--store", server.url, "x", "--", "env", environment: passwords)
            #expect(plain.exitCode == 0, "\(plain.errors)")
            #expect(!plain.output.contains("sesame"))
            #expect(plain.output.contains("DLOCK_ZOOKEEPER_PASSWORD=other"))
            let url = "redis://:sesame@127.0.0.1:\(server.port)"
            let written = try await tool.run("run", "x", "--", "env", environment: ["DLOCK_STORE": url])
            #expect(written.exitCode == 0, "\(written.errors)")
            #expect(!written.output.contains("sesame"))
            #expect(written.output.contains("DLOCK_STORE=\(server.url)"))
            let nested = try await tool.shell("dlock run x dlock run y true", environment: ["DLOCK_STORE": url])
            #expect(nested.exitCode == 77 && nested.errors.contains("dlock removes its password"), "\(nested)")
            let other = try await tool.run("run", "--store", tool.store, "x", "--", "env", environment: passwords)
            #expect(other.output.contains("DLOCK_REDIS_PASSWORD=sesame"))
        }
    }

    @Test func `Passwords leave the command line of dlock, and still reach the store and the command`() async throws {
        try await TestRedisServer.with(.system, .init(password: "sesame")) { server in
            let url = "redis://:sesame@127.0.0.1:\(server.port)"
            let harmless = ["redis://db?password-file=f", "http://host:8080/backup ops@example.org"]
            let secret = ["postgres://db?password=letmein", "host=db password = letmein", "a://b/ c://:letmein@d"]
            let others = harmless + secret
            let script = #"printf '%s\n' "$@"; echo ready; read line"#
            let holder = try tool.start(
                ["run", "--store=\(url)", "x", "--", "sh", "-c", script, "sh"] + others + [url]
            )
            try await holder.waitForOutput("ready")
            let shown = try await runProgram(["ps", "-ww", "-o", "args=", "-p", "\(holder.processID)"]).output
            #expect(!shown.contains("sesame") && !shown.contains("letmein"), "\(shown)")
            #expect(
                shown.contains("run --store=redis://:xxx") && harmless.allSatisfy { shown.contains($0) },
                "\(shown)"
            )
            holder.send()
            let finished = try await holder.finished()
            #expect(finished.output == (others + [url, "ready\n"]).joined(separator: "\n"))
            #expect(finished.exitCode == 0 && finished.errors == "")
        }
    }

    @Test func `Without a terminal a waiter names the holder once`() async throws {
        let holder = try await tool.hold("x", "--label", "me")
        let waiter = try tool.start("run", "x", "--", "true")
        let quiet = try tool.start("run", "-q", "x", "--", "true")
        try await waiter.waitForErrors("\n")
        try await tool.waitUntil("x", waiters: 2)
        holder.send()
        let line = try await waiter.finished().errors
        #expect(line.hasPrefix("dlock: waiting for \"x\": held by "))
        #expect(line.contains("(pid \(holder.processID), me)"))
        #expect(line.split(separator: "\n").count == 1)
        #expect(try await quiet.finished().errors == "")
    }

    @Test func `A dlock says that it waits for itself, also with a name of --also, and two levels out`() async throws {
        for (outer, name) in [("x", "x"), ("--also m a", "m"), ("a -- dlock run b", "a")] {
            let nested = try await tool.shell("dlock run \(outer) -- dlock run --wait 100ms \(name) -- true")
            #expect(nested.exitCode == 75)
            #expect(nested.errors.contains("an enclosing dlock holds it"), "\(outer)")
        }
    }

    @Test(arguments: [
        ("--permits 1 x", "--permits 1"),
        ("--permits 2 x -- dlock run --permits 2 x", "--permits 2"),
        ("x", "--shared"),
    ])
    func `A nested run says that it waits for itself if its parents leave it no permit`(outer: String, inner: String)
        async throws
    {
        let nested = try await tool.shell("dlock run \(outer) -- dlock run \(inner) --wait 100ms x -- true")
        #expect(nested.exitCode == 75)
        #expect(nested.errors.contains("an enclosing dlock holds it, so take the lock only once"))
    }

    @Test func `A nested run does not blame its parent if another process has the last permit`() async throws {
        let other = try await tool.hold("x", "--permits", "2")
        let nested = try await tool.shell("dlock run --permits 2 x -- dlock run --permits 2 --wait 100ms x -- true")
        #expect(nested.exitCode == 75)
        #expect(!nested.errors.contains("enclosing"), "\(nested.errors)")
        try await other.release()
    }

    /// The variables of the command are still there, but its lock has ended.
    @Test func `What a command has left behind does not take the lock for its own`() async throws {
        let script = """
            mkfifo "$DLOCK_STORE.go" "$DLOCK_STORE.out"
            dlock run b -- sh -c '
                { read line < "$DLOCK_STORE.go"; { dlock status --inside b; echo $?; dlock run b -- echo alone; } > "$DLOCK_STORE.out" 2>&1; } &
                dlock status --inside b; echo $?; dlock status --inside c; echo $?'
            echo > "$DLOCK_STORE.go"
            cat "$DLOCK_STORE.out"
            rm "$DLOCK_STORE.go" "$DLOCK_STORE.out"
            """
        let finished = try await tool.shell(script)
        #expect(finished.output == "0\n1\n1\nalone\n" && finished.errors == "")
    }

    @Test func `Commands that wait for each other with a timeout report it`() async throws {
        let folder = tool.scratch.path
        // Waits until the other one holds its lock, too.
        let nested = "touch $0/$1; until [ -e $0/$2 ]; do sleep 0.01; done; dlock run --wait 1h $3 -- true"
        func nest(_ outer: String, _ other: String, _ inner: String, _ options: String = "") throws -> RunningProcess {
            let command = "dlock run \(options) \(outer) -- sh -c '\(nested)' \(folder) \(outer) \(other) \(inner)"
            return try tool.startShell("exec \(command)")
        }
        let first = try nest("a", "b", "b")
        let second = try nest("b", "a", "a")
        let withSeveral = try nest("d", "c", "c", "--also e")
        let withOne = try nest("c", "d", "e")
        let text = "dlock: a deadlock: this dlock waits for"
        for run in [first, second] { try await run.waitForErrors(text) }
        // The lock that is wanted comes from --also: one of the two notices it.
        try await waitUntil("the report of a deadlock") { (withSeveral.errors + withOne.errors).contains(text) }
        for run in [first, withSeveral] { run.signal(SIGTERM) }
        for run in [first, second, withSeveral, withOne] { _ = try await run.finished() }
    }
}
