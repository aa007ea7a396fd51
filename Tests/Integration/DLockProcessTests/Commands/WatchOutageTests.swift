import Foundation
import SystemCLibrary
import Testing

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct WatchOutageTests {
    @Test func `An outage of the store is shown, and survived`() async throws {
        let port = try Descriptors.freePort()
        var watcher: RunningProcess?
        try await TestRedisServer.with(.system, .init(port: port)) { server in
            let watching = try server.tool.start("watch", "--json", "--interval", "20ms", "x")
            watcher = watching
            try await server.command(["SET", "x", "one"])
            try await watching.waitForOutput("acquired")
        }
        let watching = try #require(watcher)
        try await watching.waitForErrors("; retrying\n")
        #expect(watching.errors.hasPrefix("dlock: redis://127.0.0.1:\(port) cannot be reached: "))
        try await TestRedisServer.with(.system, .init(port: port)) { server in
            try await watching.waitForErrors("dlock: the store answers again\n")
            try await watching.waitForOutput("released")
            try await server.command(["SET", "x", "two"])
            try await watching.waitForLines(3)
            #expect(watching.output.split(separator: "\n").count == 3)
            watching.signal(SIGTERM)
            #expect(try await watching.finished().exitCode == 128 + SIGTERM)
        }
    }

    @Test func `The first look has to succeed`() async throws {
        let url = "redis://127.0.0.1:\(try Descriptors.freePort())"
        let finished = try await CommandLineTool().run("watch", "--store", url)
        #expect(finished.exitCode == 69)
    }

    /// A script of python that runs dlock on a terminal of its own, in the background or not, and prints what is shown.
    private func onTerminal(_ tool: CommandLineTool, isBackground: Bool) async throws -> String {
        let script = """
            import os, pty, select, signal, sys, time
            pid, fd = pty.fork()
            if pid == 0:
                os.environ['TERM'] = 'xterm'
                if \(isBackground ? "True" : "False"):
                    child = os.fork()
                    if child: os.waitpid(child, 0); os._exit(0)
                    os.setpgid(0, 0)
                os.execv(sys.argv[1], [sys.argv[1], 'watch', '--interval', '20ms', '--changes', '1', 'x'])
            text, end = b'', time.time() + \(waitTimeoutSeconds)
            while time.time() < end and b'x' not in text:
                if select.select([fd], [], [], 0.1)[0]:
                    try: text += os.read(fd, 65536)
                    except OSError: break
            os.close(fd)
            sys.stdout.buffer.write(text)
            """
        let file = tool.scratch.create("script.py", script)
        return try await tool.shell("python3 '\(file)' '\(CommandLineTool.path)'").output
    }

    @Test func `On a terminal the picture is drawn over itself, but not in the background`() async throws {
        let tool = CommandLineTool()
        let holder = try await tool.hold("x")
        #expect(try await onTerminal(tool, isBackground: false).contains("\u{1B}[2J"))
        let background = try await onTerminal(tool, isBackground: true)
        #expect(background.contains("x: held by "))
        #expect(!background.contains("\u{1B}"))
        try await holder.release()
    }
}
