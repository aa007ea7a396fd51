import Foundation
import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

/// What the guard and the heir do on macOS, run on Linux.
@Suite(.timeLimit(.minutes(10))) struct GuardFallbackTests {
    private let system: NoLinuxExtras

    init() async throws {
        system = try await blocking { try NoLinuxExtras() }
    }

    /// Whether a process has its executable open, as `dlock` has where the system offers that.
    private func hasExecutableOpen(_ pid: Int32) throws -> Bool {
        let files = FileManager.default
        let executable = try files.destinationOfSymbolicLink(atPath: "/proc/\(pid)/exe")
        return try files.contentsOfDirectory(atPath: "/proc/\(pid)/fd").contains {
            (try? files.destinationOfSymbolicLink(atPath: "/proc/\(pid)/fd/\($0)")) == executable
        }
    }

    @Test(arguments: TestedStore.servers)
    func `After kill -9 the guard finds dlock by its path, and releases the lock`(_ store: TestedStore) async throws {
        try await store.withServer(.direct) { target in
            let tool = try target.tool(ClientOptions(lease: longLease))
            // By a relative path, which has to be resolved.
            let folder = URL(fileURLWithPath: CommandLineTool.path).deletingLastPathComponent().path
            let script = "cd '\(folder)' && exec ./dlock run --ttl 10m name -- sh -c 'echo up; sleep 600'"
            let holder = try tool.startShell(script, environment: system.environment)
            try await holder.waitForOutput("up")
            #expect(try !hasExecutableOpen(holder.processID))
            holder.signal(SIGKILL)
            #expect(try await tool.run("run", "name", "--", "echo", "ran").output == "ran\n")
        }
    }

    @Test func `After kill -9 during a wait for several locks, the heir releases those that were held`() async throws {
        try await TestedStore.redis.with { tool in
            let holder = try await tool.hold("b")
            let arguments = ["run", "--ttl", "10m", "--also", "a", "b", "--", "true"]
            let waiter = try tool.start(arguments, environment: system.environment)
            try await tool.waitUntil("b", waiters: 1)
            #expect(try !hasExecutableOpen(waiter.processID))
            waiter.signal(SIGKILL)
            #expect(try await tool.run("run", "a", "--", "echo", "ran").output == "ran\n")
            try await holder.release()
        }
    }

    @Test func `After a suspension the guard ends a command whose time has passed`() async throws {
        let tool = CommandLineTool()
        let script = "echo $$ > \(tool.scratch.file("command")); exec sleep 600"
        let arguments = ["run", "--hold-at-most", "30m", "name", "--", "sh", "-c", script]
        let holder = try tool.start(arguments, environment: system.environment)
        let command = try await tool.scratch.awaitNumber("command")
        defer { holder.signal(SIGKILL) }
        // Only the guard can act now. It has to be asleep with its timeout before the time jumps.
        holder.signal(SIGSTOP)
        let guardian = try #require(children(of: holder.processID).first { $0 != command })
        try await waitUntil("the guard sleeps") { processState(guardian) == "S" }
        #expect(!isGone(command))
        try system.wake(after: .seconds(3_600))
        #expect(await eventually { isGone(command) })
    }
}
