import Foundation
import TestSupport
import Testing

@testable import DLockTestSupport

/// What holds on each kind of server.
@Suite(.timeLimit(.minutes(3))) struct ServerTests {
    @Test(arguments: TestedStore.servers)
    func `Commands run one after the other, with growing tokens`(_ store: TestedStore) async throws {
        try await store.with { tool in
            #expect(try await tool.run("status", "x").output == "x: free\n")
            #expect(try await tool.run("list").output == "")
            let first = try await tool.hold("x", "--store", tool.store)
            let second = try tool.start("run", "x", "--", "sh", "-c", "echo $DLOCK_TOKEN")
            try await tool.waitUntil("x", holders: 1, waiters: 1)
            let status = try await tool.status("x")
            #expect(status.holders.first?.pid == first.processID)
            #expect(status.waiters.first?.pid == second.processID)
            #expect(try await tool.run("list").output.contains("x: locked, 1 waiting"))
            let list = try await tool.run("list", "--json").json(as: [Finished.Members].self)
            #expect(list.map { $0["name"] as? String } == ["x"])
            #expect(second.output == "")
            first.send()
            let (one, two) = (try await first.finished(), try await second.finished())
            #expect(one.exitCode == 0 && two.exitCode == 0)
            if store == .zookeeper { #expect(one.errors == "") }
            let tokens = try [one, two].map { try #require(UInt64($0.output.dropLast())) }
            #expect(tokens[0] < tokens[1])
            #expect(status.holders.first?.token == tokens[0])
            #expect(try await tool.run("list").output == "")
        }
    }

    @Test(arguments: [(TestedStore.redis, ["x"]), (.zookeeper, [])])
    func `A watcher sees holders come and go, also of another program`(_ store: TestedStore, _ name: [String])
        async throws
    {
        try await store.with { tool in
            let watcher = try tool.start(["watch", "--json", "--interval", "20ms", "--changes", "4"] + name)
            let holder = try await tool.hold("x")
            try await watcher.waitForOutput("acquired")
            try await holder.release()
            try await watcher.waitForOutput("released")
            let release = try #require(tool.stranger).lock("x")
            try await watcher.waitForOutput("another program's lock")
            try await release()
            let finished = try await watcher.finished()
            #expect(finished.exitCode == 0)
            let events = try finished.jsonLines()
            #expect(events.map { $0["event"] as? String } == ["acquired", "released", "acquired", "released"])
            #expect(events.allSatisfy { $0["name"] as? String == "x" })
        }
    }

    @Test(arguments: [TestedStore.redis, .zookeeper])
    func `The exit code is 80 if another program deletes the lock under a command`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let script = "trap 'echo asked; exit 1' TERM; echo up; sleep 60 & wait"
            let holder = try tool.start("run", "x", "--", "sh", "-c", script)
            try await holder.waitForOutput("up")
            try await tool.stranger?.delete("x")
            let finished = try await holder.finished()
            #expect(finished.exitCode == 80)
            #expect(finished.output == "up\nasked\n")
            #expect(finished.errors.contains("removed or replaced"))
            #expect(try await tool.run("run", "--no-wait", "x", "--", "echo", "mine").output == "mine\n")
        }
    }
}
