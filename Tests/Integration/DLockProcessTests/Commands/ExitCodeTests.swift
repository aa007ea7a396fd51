import Foundation
import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct ExitCodeTests {
    private let tool = CommandLineTool()

    @Test(arguments: [0, 1, 2, 3, 64, 75, 77, 80, 126, 127, 128, 200, 255] as [Int32])
    func `The exit code is the command's own`(_ code: Int32) async throws {
        let finished = try await tool.run("run", "x", "--", "sh", "-c", "exit \(code)")
        #expect(finished.exitCode == code)
        #expect(finished.errors == "")
    }

    @Test(arguments: [SIGTERM, SIGKILL, SIGHUP, SIGUSR1, SIGABRT])
    func `The exit code is 128 + n for a command that signal n killed`(_ signal: Int32) async throws {
        let finished = try await tool.run("run", "x", "--", "sh", "-c", "kill -\(signal) $$")
        #expect(finished.exitCode == 128 + signal)
        #expect(finished.diedOfSignal == (signal == SIGTERM))
    }

    @Test func `A command that died of Ctrl-C makes dlock die of it, so that a shell's loop ends`() async throws {
        let finished = try await tool.run("run", "x", "--", "sh", "-c", "kill -INT $$")
        #expect(finished.exitCode == 128 + SIGINT)
        #expect(finished.diedOfSignal)
    }

    @Test func `The exit code is 64 for wrong usage`() async throws {
        #expect(try await tool.run("run", "x").exitCode == 64)
        #expect(try await tool.run("run", "--wait", "soon", "x", "--", "true").exitCode == 64)
        #expect(try await tool.run("run", "--store", "nonsense://x", "x", "--", "true").exitCode == 64)
        #expect(try await tool.run("run", "--store", "memory:", "x", "--", "true").exitCode == 64)
        #expect(try await tool.run("release", "x").exitCode == 64)
    }

    @Test func `The exit code is 69 if the store does not work`() async throws {
        let finished = try await tool.run("run", "--store", "/nonexistent/parent/store", "x", "--", "true")
        #expect(finished.exitCode == 69)
        #expect(finished.errors.contains("/nonexistent/parent"))
    }

    @Test func `The exit code is 75 or that of --conflict-exit-code for a busy lock or a timeout`() async throws {
        let holder = try await tool.hold("x", "--label", "the holder")
        let busy = try await tool.run("run", "--no-wait", "x", "--", "echo", "ran")
        #expect(busy.exitCode == 75)
        #expect(busy.output == "")
        #expect(busy.errors.contains("is busy"))
        #expect(busy.errors.contains("the holder"))
        #expect(busy.errors.contains("pid \(holder.processID)"))
        let late = try await tool.run("run", "--wait", "100ms", "x", "--", "echo", "ran")
        #expect(late.exitCode == 75)
        #expect(late.output == "")
        #expect(late.errors.contains("timed out after"))
        let quiet = ["run", "--no-wait", "--conflict-exit-code", "0", "--quiet", "x", "--", "echo", "ran"]
        let changed = try await tool.run(quiet)
        #expect(changed.exitCode == 0)
        #expect(changed.output == "")
        #expect(changed.errors == "")
        try await tool.waitUntil("x", holders: 1, waiters: 0)
        try await holder.release()
    }

    @Test func `The exit code is 77 if other users can write to the store's folder`() async throws {
        try FileManager.default.createDirectory(atPath: tool.store, withIntermediateDirectories: false)
        try FileManager.default.setAttributes([.posixPermissions: 0o777], ofItemAtPath: tool.store)
        let finished = try await tool.run("run", "x", "--", "true")
        #expect(finished.exitCode == 77)
        #expect(finished.errors.contains(tool.store))
    }

    @Test func `The exit code is 80 for a lost lock, and the whole process group is ended`() async throws {
        let holder = try tool.start("run", "x", "--", "sh", "-c", "trap '' TERM; echo up; sleep 900 & wait; sleep 900")
        try await holder.waitForOutput("up")
        let release = try await tool.run("release", "--force", "x")
        #expect(release.output.contains("pid \(holder.processID)"))
        let finished = try await holder.finished()
        #expect(finished.exitCode == 80)
        #expect(finished.errors.contains("released by force"))
    }

    @Test func `The exit code is 126 or 127 if the command cannot be executed, and the lock is free`() async throws {
        for file in ["/etc/passwd", "/etc"] { #expect(try await tool.run("run", "x", "--", file).exitCode == 126) }
        #expect(try await tool.run("run", "x", "--", "no-such-command-at-all").exitCode == 127)
        #expect(try await tool.status("x").held == false)
    }
}
