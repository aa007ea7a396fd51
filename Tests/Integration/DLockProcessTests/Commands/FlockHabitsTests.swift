import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// The command lines of users of flock(1), as docs/guides/migrating.md promises them.
@Suite(.timeLimit(.minutes(10))) struct FlockHabitsTests {
    private let tool = CommandLineTool()

    @Test func `A line for the shell`() async throws {
        #expect(try await tool.run("run", "x", "-c", "echo $((1 + 1)) | tr 2 3").output == "3\n")
        #expect(try await tool.run("run", "-c", "exit 5", "x").exitCode == 5)
        let shell = try await tool.run("run", "x", "-c", "line", environment: ["SHELL": "/bin/echo"])
        #expect(shell.output == "-c line\n")
    }

    @Test func `The letters of flock`() async throws {
        let holder = try await tool.hold("x")
        #expect(try await tool.run("run", "-n", "x", "true").exitCode == 75)
        #expect(try await tool.run("run", "-w", "0.1", "x", "true").exitCode == 75)
        #expect(try await tool.run("run", "-nE", "3", "x", "true").exitCode == 3)
        #expect(try await tool.run("run", "-w0", "-E0", "x", "true").exitCode == 0)
        try await holder.release()
        let reader = try await tool.hold("x", "-s")
        #expect(try await tool.run("run", "-sn", "x", "echo", "too").output == "too\n")
        #expect(try await tool.run("run", "-xn", "x", "true").exitCode == 75)
        #expect(try await tool.run("run", "-en", "x", "true").exitCode == 75)
        try await reader.release()
    }

    @Test func `A script locks the rest of itself`() async throws {
        let script = """
            #!/bin/sh
            dlock status --inside -x backup || exec dlock run -n backup -- sh "$0" "$@"
            echo "$DLOCK_NAME $1"
            dlock run -n backup -- true
            echo $?
            """
        let file = tool.scratch.file("script")
        // Written by another process: a fork of this one, for another test, would keep the file open for writing, and a
        // file that is open for writing cannot be executed.
        let writing = #"printf '%s\n' "$TEXT" > "$FILE" && chmod 700 "$FILE""#
        #expect(try await tool.shell(writing, environment: ["TEXT": script, "FILE": file]).exitCode == 0)
        let finished = try await tool.shell("'\(file)' 'an argument'")
        #expect(finished.errors.hasPrefix("dlock: \"backup\" is busy: held by "), "\(finished.errors)")
        #expect(finished.output == "backup an argument\n75\n")
        for option in ["--shared", "--permits=2", "--one-of=0,1"] {
            let inside = "dlock status --inside backup; echo $?; dlock status --inside -x backup; echo $?"
            #expect(try await tool.shell("dlock run \(option) backup sh -c '\(inside)'").output == "0\n1\n")
        }
    }

    @Test func `A mistake is named, and what would be right`() async throws {
        let table: [([String], String)] = [
            (["run", "-y", "--", "true"], "dlock: unknown option '-y'\n"),
            (["run", "-x", "--", "true"], "dlock: no command was given: dlock run true -- COMMAND\n"),
            (["run", "-n", "9"], "use dlock hold --fd 9 NAME"),
            (["run", "--wait", "soon", "x", "true"], "a duration is written 500ms, 30s, 5m, 2h or 1d"),
            (["run", "x", "-c", "a", "b"], "dlock: -c takes one argument, the whole line for the shell in quotes\n"),
            (["run", "-c", "a", "x", "b"], "dlock: -c already has the command, \"a\"; remove \"b\""),
            (["run", "x", "-n", "--", "true"], "dlock: -n: options go before the name"),
            (["run"], "dlock: "), (["nonsense"], "dlock: "), (["status"], "dlock: "),
            (["bench", "--clients", "0"], "dlock: "),
            (["bench", "--scenario", "cycle", "--clients", "50"], "dlock: the scenario cycle has one task, not 50; "),
        ]
        for (arguments, text) in table {
            let finished = try await tool.run(arguments)
            #expect(finished.exitCode == 64)
            #expect(finished.output == "")
            #expect(finished.errors.hasPrefix("dlock: "))
            #expect(finished.errors.contains(text), "\(finished.errors)")
        }
    }

    @Test func `Acquire has the letters for the modes too`() async throws {
        try await TestedStore.redis.with { tool in
            for (letter, code) in [("-s", 0), ("-s", 0), ("-x", 75), ("-sx", 64)] as [(String, Int32)] {
                let finished = try await tool.run("acquire", letter, "-n", "--ttl=1h", "x")
                #expect(finished.exitCode == code, "\(letter)")
            }
        }
    }

    @Test(arguments: [("/bin/sh", true), ("./sh", true), ("../bin/sh", true), ("./no such file", false)])
    func `A name that is the path of a file gets a warning`(name: String, warns: Bool) async throws {
        let finished = try await tool.shell("cd /bin && dlock run '\(name)' -- true")
        #expect(finished.exitCode == 0 && finished.errors.contains("is only a name") == warns, "\(finished)")
    }
}
