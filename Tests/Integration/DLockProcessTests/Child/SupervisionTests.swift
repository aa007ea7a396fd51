import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

/// Supervision by a program of its own, as its parent process sees it.
@Suite("Supervision from outside", .timeLimit(.minutes(10))) struct SupervisionTests {
    private let scratch = TemporaryFolder()
    private let tool = CommandLineTool()

    @Test func `Closed streams stay closed, and ignored signals ignored`() async throws {
        let dlock = tool.supervising.joined(separator: " ")
        let closed = "\(dlock) python3 -c 'import os; os.fstat(1); os.fstat(0)' <&- 2>&1"
        #expect(try await runProgram(["sh", "-c", closed]).output.contains("Bad file descriptor"))
        let ignoring = "trap '' HUP; \(dlock) sh -c 'kill -HUP $$; exit 8'"
        #expect(try await runProgram(["sh", "-c", ignoring]).exitCode == 8)
        let pipe = "\(dlock) sh -c 'kill -PIPE $$; exit 8'"
        #expect(try await runProgram(["sh", "-c", pipe]).exitCode == 128 + SIGPIPE)
    }

    @Test func `Killing the program ends the child, its descendants in the group and the guard`() async throws {
        let script = """
            echo $$ > \(scratch.file("child"))
            trap '' TERM HUP INT
            (sleep 1000 & echo $! > \(scratch.file("descendant")); wait) &
            wait
            """
        var guardian: Int32?
        let result = try await runProgram(tool.supervising + ["sh", "-c", script]) { pid in
            _ = await eventually { scratch.number("descendant") != nil && scratch.number("child") != nil }
            guardian = children(of: pid).first { $0 != scratch.number("child") }
            sendSignal(SIGKILL, to: pid)
        }
        #expect(result.exitCode == 128 + SIGKILL)
        let processes = [scratch.number("child"), scratch.number("descendant"), guardian].compactMap { $0 }
        #expect(processes.count == 3)
        #expect(await eventually { areGone(processes) })
    }

    @Test func `No process remains when the child has ended`() async throws {
        var guardian: Int32?
        let script = "touch \(scratch.file("ready")); while ! test -e \(scratch.file("go")); do sleep 0.02; done"
        _ = try await runProgram(tool.supervising + ["sh", "-c", script]) { pid in
            _ = await eventually { scratch.contains("ready") }
            guardian = children(of: pid).max()
            scratch.create("go")
        }
        #expect(processState(try #require(guardian)).isEmpty)
    }
}
