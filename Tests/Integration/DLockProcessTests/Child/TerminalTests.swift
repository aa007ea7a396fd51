import SystemCLibrary
import Testing

@testable import ServerSupport

/// Supervision as the user of a terminal sees it: the same as without it.
@Suite("Supervision in a terminal", .timeLimit(.minutes(10))) struct TerminalTests {
    private static let controlC = TerminalSession.controlC
    private static let controlZ = TerminalSession.controlZ
    private let tool = CommandLineTool()

    /// Runs `dlock` with a command as the leader of a session, and expects an exit code.
    private func run(_ command: [String], _ moves: [TerminalSession.Move], endsWith code: Int32) async throws {
        let result = try await TerminalSession.run(tool.supervising + command, moves)
        #expect(result.exitCode == code, "\(result.output)")
    }

    /// Makes moves in an interactive shell, in which the alias `S` runs a command under a lock; returns what was shown.
    @discardableResult
    private func shell(_ moves: [TerminalSession.Move]) async throws -> String {
        let bash = ["env", "PS1=P> ", "TERM=xterm", "bash", "--noprofile", "--norc", "-i"]
        let alias = "alias S='\(tool.supervising.joined(separator: " "))'\n"
        let first: [TerminalSession.Move] = [.expect("P> "), .type(alias), .expect("P> ")]
        let result = try await TerminalSession.run(bash, first + moves + [.type("exit 0\n")])
        #expect(result.exitCode == 0, "\(result.output)")
        return result.output
    }

    @Test func `Help has the width of the terminal`() async throws {
        let shell = "stty cols 50; exec '\(CommandLineTool.path)' run --help"
        let lines = try await TerminalSession.run(["sh", "-c", shell], []).output.split(whereSeparator: \.isNewline)
        #expect(lines.count > 50 && lines.filter { $0.count > 50 && !$0.contains("dlock ") } == [])
        #expect(lines.contains { $0.count > 45 })
    }

    @Test func `A child of the leader of a session reads from the terminal`() async throws {
        let command = ["python3", "-c", "import sys; sys.exit(int(input('code? ')))"]
        try await run(command, [.expect("code"), .type("42\n")], endsWith: 42)
    }

    @Test func `Ctrl-C kills the child, and the program dies of the same signal`() async throws {
        let command = ["sh", "-c", "echo ready; exec sleep 900"]
        try await run(command, [.expect("ready"), .type(Self.controlC)], endsWith: 130)
    }

    @Test func `Ctrl-Z has no effect where no shell could continue the child`() async throws {
        let command = ["sh", "-c", "echo ready; read word; test $word = word && exit 7"]
        try await run(command, [.expect("ready"), .type(Self.controlZ), .expect("\\^Z"), .type("word\n")], endsWith: 7)
    }

    @Test func `Ctrl-C breaks the loop of a shell`() async throws {
        try await shell([
            .type("for i in 1 2 3; do S sh -c 'echo re\"\"ady; exec sleep 900'; done\n"),
            .expect("ready"), .type(Self.controlC), .expect("P> "),
            .type("echo rc=$?\n"), .expect("rc=130"),
        ])
    }

    @Test func `Ctrl-Z stops the job, and fg gives the terminal back to it`() async throws {
        try await shell([
            .type("S python3 -c \"print('got', input('as''k: '))\"\n"), .expect("ask: "),
            .type(Self.controlZ), .expect("Stopped"), .expect("P> "),
            .type("fg\n"), .expect("python3"), .type("abc\n"), .expect("got abc"), .expect("P> "),
        ])
    }

    @Test(.enabled(if: geteuid() == 0, "needs root"))
    func `Job control works under a wrapper that stops itself after its child`() async throws {
        let reader = "S /sbin/runuser -u nobody -- sh -c 'echo re\"\"ady; read word <&2; echo got-$word; read word <&2'"
        try await shell([
            .type("\(reader)\n"), .expect("ready"), .type("abc\n"), .expect("got-abc"),
            .type(Self.controlZ), .expect("Stopped"), .expect("P> "),
            .type("fg\n"), .expect("runuser"), .type("\n"), .expect("P> "),
            .type("true | \(reader)\n"), .expect("ready"), .type("def\n"), .expect("got-def"),
            .type("\n"), .expect("P> "),
        ])
    }

    @Test func `A background job stops when it reads from the terminal, and goes on in the foreground`() async throws {
        try await shell([
            .type("set -b\n"), .expect("P> "),
            .type("S sh -c 'read word; echo got-$word' &\n"), .expect("Stopped"),
            .type("fg\n"), .expect("echo got"), .type("abc\n"), .expect("got-abc"), .expect("P> "),
        ])
    }

    @Test func `A child in a pipeline borrows the terminal that it needs`() async throws {
        try await shell([
            .type("seq 3 | S sh -c 'read word </dev/tty; echo got-$word; cat'; echo rc=${PIPESTATUS[*]}\n"),
            .expect("cat'"), .type("abc\n"), .expect("got-abc"), .expect("3"), .expect("rc=0 0"),
            .type("S seq 100 | tail -n 1 | sed s/^/last-/\n"), .expect("last-100"), .expect("P> "),
        ])
    }

    @Test func `A script and the child in it both get Ctrl-C`() async throws {
        let shown = try await shell([
            .type("(S sh -c 'echo re\"\"ady; exec sleep 900'; echo went-$((6 * 7)))\n"),
            .expect("ready"), .type(Self.controlC), .expect("P> "),
        ])
        #expect(!shown.contains("went-42"))
    }

    @Test func `A change of the size of the terminal reaches the child`() async throws {
        let script = """
            import os, signal
            # Blocked, so that it cannot come between the word and the waiting for it.
            signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGWINCH})
            signal.signal(signal.SIGWINCH, lambda *_: None)
            print("ready", flush=True)
            signal.sigwait({signal.SIGWINCH})
            print("columns", os.get_terminal_size().columns, flush=True)
            input()
            """
        let command = ["python3", "-c", script]
        let moves: [TerminalSession.Move] = [
            .expect("ready"), .resize(columns: 57), .expect("columns 57"), .type("\n"),
        ]
        try await run(command, moves, endsWith: 0)
    }

    @Test func `The modes of the terminal are restored when the child is killed`() async throws {
        try await shell([
            .type("S sh -c 'stty -echo; kill -9 $$'; stty -a\n"), .expect("Killed|speed"), .expect(" echo "),
            .expect("P> "),
        ])
    }
}
