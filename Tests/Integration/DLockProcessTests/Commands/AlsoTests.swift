import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// `--also`: several locks for one command, all of them or none.
@Suite(.timeLimit(.minutes(10))) struct AlsoTests {
    private let tool = CommandLineTool()

    @Test func `The command holds all locks, and finds their tokens`() async throws {
        let script = "echo $DLOCK_NAME $DLOCK_TOKEN $DLOCK_ALSO_TOKENS; read line"
        let holder = try tool.start("run", "--also", "c", "--also", "a", "b", "--", "sh", "-c", script)
        var tokens: [String] = []
        for name in ["b", "c", "a"] {
            try await tool.waitUntil(name, holders: 1)
            tokens.append("\(try #require(try await tool.status(name).holders.first?.token))")
        }
        // What an outer dlock has said is not passed on.
        let outer = ["DLOCK_ALSO_TOKENS": "7"]
        let inner = try await tool.run("run", "x", "--", "sh", "-c", "echo $DLOCK_ALSO_TOKENS", environment: outer)
        #expect(inner.output == "\n")
        holder.send()
        #expect(try await holder.finished().output == (["b"] + tokens).joined(separator: " ") + "\n")
        #expect(try await tool.run("list").output == "")
    }

    @Test func `Without one of the locks there is none, and the command does not run`() async throws {
        let holder = try await tool.hold("b")
        let busy = try await tool.run("run", "--no-wait", "--also", "b", "a", "--", "echo", "ran")
        #expect(busy.exitCode == 75)
        #expect(busy.output == "")
        #expect(busy.errors.hasPrefix("dlock: \"b\" is busy: held by "))
        let waiter = try tool.start("run", "--also", "b", "a", "--", "echo", "ran")
        try await tool.waitUntil("b", holders: 1, waiters: 1)
        try await tool.waitUntil("a", holders: 1)
        holder.send()
        let finished = try await waiter.finished()
        #expect(finished.output == "ran\n")
        #expect(finished.errors.hasPrefix("dlock: waiting for \"b\": held by "))
    }

    @Test func `The order of the names does not matter`() async throws {
        let loop =
            "i=0; while [ $i -lt 30 ]; do dlock run -w \(waitTimeoutSeconds) --also $1 $0 -- true || exit; i=$((i + 1)); done"
        let script = "sh -c '\(loop)' a b & one=$!; sh -c '\(loop)' b a && wait $one"
        #expect(try await tool.shell(script).exitCode == 0)
    }

    @Test func `The loss of one lock ends the command, and frees the other`() async throws {
        let holder = try tool.start("run", "--also", "b", "a", "--", "sleep", "900")
        try await tool.waitUntil("b", holders: 1)
        #expect(try await tool.run("release", "--force", "b").exitCode == 0)
        let finished = try await holder.finished()
        #expect(finished.exitCode == 80)
        #expect(finished.errors.contains("lost the lock \"b\": it was released by force"))
        #expect(try await tool.status("a").held == false)
    }

    @Test func `If dlock is killed, a server gives all locks to the next ones`() async throws {
        try await TestedStore.redis.with { tool in
            let command = ["sh", "-c", "echo up; sleep 900"]
            let holder = try tool.start(["run", "--ttl", "10m", "--also", "b", "a", "--"] + command)
            try await holder.waitForOutput("up")
            kill(holder.processID, SIGKILL)
            for name in ["a", "b"] {
                #expect(try await tool.run("run", name, "--", "echo", "ran").output == "ran\n")
            }
        }
    }

    @Test func `If dlock is killed while it waits for one of the locks, the others are free at once`() async throws {
        try await TestedStore.redis.with { tool in
            let holder = try await tool.hold("b")
            let waiter = try tool.start("run", "--ttl", "10m", "--also", "a", "b", "--", "true")
            try await tool.waitUntil("b", waiters: 1)
            waiter.signal(SIGKILL)
            #expect(try await tool.run("run", "a", "--", "echo", "ran").output == "ran\n")
            try await holder.release()
        }
    }

    @Test func `Several names are released together, each with its owner`() async throws {
        let holders = try ["a", "b"].map { try tool.start("run", $0, "--", "sleep", "900") }
        var owners: [String] = []
        for name in ["a", "b"] {
            try await tool.waitUntil(name, holders: 1)
            owners.append(try #require(try await tool.status(name).holders.first?.owner))
        }
        let few = try await tool.run("release", "--force", "--owner", owners[0], "a", "b")
        #expect(few.exitCode == 64)
        #expect(few.errors.hasPrefix("dlock: give one --owner for each name, or none\n"))
        let swapped = try await tool.run("release", "--force", "--owner", owners[1], "--owner", owners[1], "a", "b")
        #expect(swapped.exitCode == 0 || swapped.exitCode == 75)
        #expect(swapped.errors.contains("\"a\" was left alone"))
        #expect(swapped.output.hasPrefix("took \"b\" from "))
        #expect(try await holders[1].finished().exitCode == 80)
        #expect(try await tool.run("release", "--force", "a", "c").exitCode == 1)
        #expect(try await holders[0].finished().exitCode == 80)
    }
}
