import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// What `dlock lead` reports on systemd's `NOTIFY_SOCKET`.
@Suite(.timeLimit(.minutes(10))) struct NotifyTests {
    /// Prints each message, and a line after each 0.3 s of silence.
    private static let manager = """
        import os, select, socket
        manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        manager.bind(os.environ["ADDRESS"].replace("@", chr(0)))
        print("listening", flush=True)
        for _ in range(10000):
            is_readable = select.select([manager], [], [], 0.3)[0]
            print(manager.recv(4096).decode() if is_readable else "silence", flush=True)
        """
    private let tool = CommandLineTool()

    @Test(arguments: [false, true])
    func `A standby is ready and names the leader, and only a standby feeds the watchdog`(isAbstract: Bool) async throws
    {
        let address = (isAbstract ? "@" : "") + tool.scratch.file("notify")
        let manager = try tool.startShell("exec python3 -c '\(Self.manager)'", environment: ["ADDRESS": address])
        try await manager.waitForOutput("listening")
        let first = try await tool.hold("e", "--label", "first")
        let second = try tool.request("e", ["--label", "second"])
        try await tool.waitUntil("e", holders: 1, waiters: 1)

        let service = ["NOTIFY_SOCKET": address, "WATCHDOG_USEC": "1500000"]
        let standby = try tool.start(["lead", "e", "--", "sleep", "300"], environment: service)
        try await manager.waitForOutput("READY=1\nSTATUS=Standing by for \"e\"")
        try await manager.waitForOutput("first) leads")
        try await manager.waitForOutput("WATCHDOG=1")
        first.signal(SIGTERM)
        try await manager.waitForOutput("second) leads")

        second.signal(SIGTERM)
        try await standby.waitForErrors("now leading \"e\" in term ")
        try await manager.waitForOutput("STATUS=Leading \"e\" in term ")
        try await manager.waitForOutput(String(repeating: "silence\n", count: 5))

        standby.signal(SIGTERM)
        #expect(try await standby.finished().diedOfSignal)
        manager.signal(SIGKILL)
        for process in [first, second, manager] { _ = try await process.finished() }
    }
}
