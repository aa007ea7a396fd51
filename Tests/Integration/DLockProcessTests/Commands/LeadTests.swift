import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// `dlock lead`: a command on the leader.
@Suite(.timeLimit(.minutes(10))) struct LeadTests {
    private static let announcing = ["--", "sh", "-c", "echo leads $DLOCK_TOKEN; exec sleep 900"]
    private let tool = CommandLineTool()

    @Test func `The next candidate leads when the leader gets a signal to end`() async throws {
        let first = try tool.start(["lead", "--label", "one", "e"] + Self.announcing)
        try await first.waitForOutput("leads")
        let second = try tool.start(["lead", "--label", "two", "e"] + Self.announcing)
        try await tool.waitUntil("e", holders: 1, waiters: 1)
        #expect(try await tool.status("e").holders.map(\.label) == ["one"])
        first.signal(SIGTERM)
        #expect(try await first.finished().exitCode == 128 + SIGTERM)
        try await second.waitForOutput("leads")
        #expect(try await tool.status("e").holders.map(\.label) == ["two"])
        second.signal(SIGTERM)
        _ = try await second.finished()
    }

    @Test func `After a loss the command is ended, and runs again in a later term`() async throws {
        let leader = try tool.start(["lead", "e"] + Self.announcing)
        try await leader.waitForOutput("leads")
        #expect(try await tool.run("release", "--force", "e").exitCode == 0)
        try await leader.waitForErrors("lost the lock \"e\": it was released by force")
        try await leader.waitForLines(2)
        leader.signal(SIGTERM)
        let terms = try await leader.finished().output.split(separator: "\n").compactMap { UInt64($0.dropFirst(6)) }
        #expect(terms.count == 2 && terms[0] < terms[1])
    }

    @Test func `A command that reads its configuration again on HUP does not end the campaign`() async throws {
        let script = "trap 'echo again' HUP; echo leads; while :; do sleep 0.05; done"
        let leader = try tool.start("lead", "e", "--", "sh", "-c", script)
        try await leader.waitForOutput("leads")
        leader.signal(SIGHUP)
        try await leader.waitForOutput("again")
        #expect(try await tool.run("release", "--force", "e").exitCode == 0)
        try await leader.waitForOutput("leads\nagain\nleads")
        leader.signal(SIGTERM)
        #expect(try await leader.finished().exitCode == 128 + SIGTERM)
    }

    @Test func `What the command leaves behind ends before the next one leads`() async throws {
        let finished = try await tool.run("lead", "e", "--", "sh", "-c", "sleep 300 >/dev/null 2>&1 & echo $!; exit 4")
        #expect(finished.exitCode == 4)
        let left = try #require(Int32(finished.output.trimmingCharacters(in: .newlines)))
        // It stays in the list of processes until it has been reaped.
        try await waitUntil("the end of the background process") { kill(left, 0) == -1 }
    }

    @Test func `With never, a loss ends it`() async throws {
        let leader = try tool.start(["lead", "--restart", "never", "e"] + Self.announcing)
        try await leader.waitForOutput("leads")
        #expect(try await tool.run("release", "--force", "e").exitCode == 0)
        #expect(try await leader.finished().exitCode == 80)
    }

    @Test func `It ends as its command does; with always, the command runs again`() async throws {
        #expect(try await tool.run("lead", "e", "--", "sh", "-c", "exit 7").exitCode == 7)
        let leader = try tool.start("lead", "--restart=always", "e", "-c", "echo again; exit 7")
        try await leader.waitForLines(2)
        leader.signal(SIGTERM)
        let finished = try await leader.finished()
        #expect(finished.output.hasPrefix("again\nagain\n"))
        #expect(finished.exitCode == 7 || finished.exitCode == 128 + SIGTERM)
        #expect(try await tool.status("e").held == false)
    }

    @Test func `The campaign goes on while the store cannot be reached`() async throws {
        let port = try Descriptors.freePort()
        let leader = try tool.start("lead", "--store", "redis://127.0.0.1:\(port)", "e", "--", "echo", "leads")
        try await leader.waitForErrors("cannot be reached")
        try await TestRedisServer.with(.system, .init(port: port)) { _ in
            let finished = try await leader.finished()
            #expect(finished.exitCode == 0 && finished.output == "leads\n")
        }
    }

    @Test func `Options of run that make no sense for a leader are refused`() async throws {
        for option in ["--shared", "--no-wait", "--permits=2", "--also=x"] {
            let refused = try await tool.run("lead", option, "e", "--", "true")
            #expect(refused.exitCode == 64)
            #expect(refused.errors.contains("nknown option"))
        }
        #expect(try await tool.run("run", "--restart=always", "e", "--", "true").exitCode == 64)
        #expect(try await tool.run("lead", "e").exitCode == 64)
    }
}
