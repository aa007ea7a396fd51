import Foundation
import SystemCLibrary
import Testing

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct WaitTests {
    private let tool = CommandLineTool()

    @Test func `A free lock is not waited for, nor taken, nor is its folder made`() async throws {
        let finished = try await tool.run("wait", "x")
        #expect(finished.exitCode == 0)
        #expect(finished.output == "" && finished.errors == "")
        #expect(!FileManager.default.fileExists(atPath: tool.store))
    }

    @Test func `It ends when the lock is free, and has not been in the queue`() async throws {
        let holder = try await tool.hold("x", "--label", "me")
        let waiter = try tool.start("wait", "x")
        try await waiter.waitForErrors("dlock: waiting for \"x\": held by ")
        #expect(waiter.errors.contains("(pid \(holder.processID), me)"))
        #expect(try await tool.status("x").waiters.isEmpty)
        holder.send()
        #expect(try await waiter.finished().exitCode == 0)
        #expect(try await tool.run("run", "-n", "x", "true").exitCode == 0)
    }

    @Test(arguments: [SIGTERM, SIGKILL])
    func `It ends at once when the holder does, also if that is killed`(_ signal: Int32) async throws {
        let holder = try await tool.hold("x")
        let waiter = try tool.start("wait", "x")
        try await waiter.waitForErrors("waiting for")
        // By then it waits for a signal of the store. Without one it would read again after 30 s.
        try await Task.sleep(for: .milliseconds(500))
        holder.signal(signal)
        let start = ContinuousClock.now
        #expect(try await waiter.finished().exitCode == 0)
        // A bound on real time, since no option delays that read.
        #expect(ContinuousClock.now - start < .seconds(25))
    }

    @Test func `The exit code after a timeout is 75, or that of --conflict-exit-code`() async throws {
        let holder = try await tool.hold("x", "--label", "me")
        let late = try await tool.run("wait", "-w", "200ms", "x")
        #expect(late.exitCode == 75)
        #expect(late.errors.contains("dlock: timed out after 200 ms waiting for \"x\": held by "))
        let busy = try await tool.run("wait", "--no-wait", "x")
        #expect(busy.exitCode == 75)
        #expect(busy.errors.contains("dlock: \"x\" is busy: held by "))
        let quiet = try await tool.run("wait", "-q", "-n", "-E", "0", "x")
        #expect(quiet.exitCode == 0)
        #expect(quiet.errors == "")
        try await holder.release()
    }

    @Test(arguments: [SIGTERM, SIGINT])
    func `A signal ends it`(_ signal: Int32) async throws {
        let holder = try await tool.hold("x")
        let waiter = try tool.start("wait", "x")
        try await waiter.waitForErrors("waiting for")
        waiter.signal(signal)
        #expect(try await waiter.finished().exitCode == 128 + signal)
        try await holder.release()
    }
}
