import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

/// An operator pauses a command, or a `dlock` that waits, and lets it go on: nothing else stops.
@Suite(.timeLimit(.minutes(10))) struct PauseTests {
    private let scratch = TemporaryFolder()
    private let tool = CommandLineTool()

    @Test func `A paused command does not stop the script around dlock`() async throws {
        let command = "echo $$ > \(scratch.file("command")); until [ -e \(scratch.file("go")) ]; do sleep 0.01; done"
        let run = "\(CommandLineTool.path) run --store \(tool.store) name -- sh -c '\(command)'"
        // The shell has a process group of its own, which is not orphaned, as the jobs of a CI runner have.
        let result = try await runProgram(["sh", "-c", "\(run); echo after"]) { _ in
            guard let pid = try? await scratch.awaitNumber("command") else {
                Issue.record("the command has not started")
                return
            }
            for _ in 0..<3 {
                sendSignal(SIGSTOP, to: pid)
                _ = await eventually { processState(pid) == "T" }
                sendSignal(SIGCONT, to: pid)
            }
            scratch.create("go")
        }
        #expect(result.output == "after\n")
    }

    @Test func `A command that is stopped before it has its own process group still starts`() async throws {
        let stop = try await blocking { try StopAtLaunch() }
        let result = try await tool.run(["run", "name", "--", "echo", "started"], environment: stop.environment)
        withExtendedLifetime(stop) { #expect(result.output == "started\n") }
    }

    @Test func `A waiter that is asked to stop stops alone`() async throws {
        let holder = try await tool.hold("name")
        let run = "\(CommandLineTool.path) run --store \(tool.store) name -- true"
        let script = "\(run) & echo $! > \(scratch.file("waiter")); wait $!; echo $?"
        let result = try await runProgram(["sh", "-c", script]) { shell in
            guard (try? await tool.waitUntil("name", waiters: 1)) != nil, let pid = scratch.number("waiter") else {
                return
            }
            sendSignal(SIGTSTP, to: pid)
            #expect(await eventually { processState(pid) == "T" })
            #expect(processState(shell) != "T")
            sendSignal(SIGCONT, to: pid)
            holder.send()
        }
        #expect(result.output == "0\n")
        _ = try await holder.finished()
    }

    @Test(arguments: ["", "--one-of 0"])
    func `A paused waiter in a folder lets others pass, and runs when it resumes`(_ options: String) async throws {
        let holder = try await tool.hold("name")
        let run = "\(CommandLineTool.path) run --store \(tool.store) \(options) name -- echo"
        let result = try await runProgram(["sh", "-c", "\(run) resumed & echo $! > \(scratch.file("waiter")); wait"]) {
            _ in
            guard (try? await tool.waitUntil("name", waiters: 1)) != nil,
                let pid = try? await scratch.awaitNumber("waiter")
            else { return }
            sendSignal(SIGTSTP, to: pid)
            #expect(await eventually { processState(pid) == "T" })
            holder.send()
            #expect(await (try? tool.shell("\(run) passed"))?.output == "passed\n")
            sendSignal(SIGCONT, to: pid)
        }
        #expect(result.output == "resumed\n")
    }

    @Test func `A paused script that waits in dlock hold lets others pass`() async throws {
        let holder = try await tool.hold("name")
        let script = try tool.startShell(
            "exec 9>>\(scratch.file("handle")); dlock hold --quiet --fd 9 name; echo resumed"
        )
        try await tool.waitUntil("name", waiters: 1)
        let front = try #require(children(of: script.processID).first)
        sendSignal(SIGSTOP, to: front)
        #expect(await eventually { processState(front) == "T" })
        try await holder.release()
        #expect(try await tool.run("run", "--quiet", "name", "--", "echo", "passed").output == "passed\n")
        sendSignal(SIGCONT, to: front)
        #expect(try await script.finished().output == "resumed\n")
    }
}
