import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// What holds on each kind of server.
@Suite(.timeLimit(.minutes(10))) struct ServerTests {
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

    @Test(arguments: TestedStore.allCases, [["x"], []])
    func `A watcher sees holders come and go`(_ store: TestedStore, _ name: [String]) async throws {
        try await store.with { tool in
            let watcher = try tool.start(["watch", "--json", "--interval", "20ms", "--changes", "2"] + name)
            let holder = try await tool.hold("x")
            try await watcher.waitForOutput("acquired")
            try await holder.release()
            let finished = try await watcher.finished()
            #expect(finished.exitCode == 0)
            let events = try finished.jsonLines()
            #expect(events.map { $0["event"] as? String } == ["acquired", "released"])
            #expect(events.allSatisfy { $0["name"] as? String == "x" })
        }
    }

    /// Watches while another program takes the lock `x`; `take` returns how to release it.
    private func watchStranger(
        _ tool: CommandLineTool,
        _ name: [String],
        _ take: () async throws -> () async throws -> Void
    ) async throws {
        let watcher = try tool.start(["watch", "--json", "--interval", "20ms", "--changes", "2"] + name)
        let release = try await take()
        try await watcher.waitForOutput("another program's lock")
        try await release()
        let events = try await watcher.finished().jsonLines()
        #expect(events.map { $0["event"] as? String } == ["acquired", "released"])
        #expect(events.allSatisfy { $0["name"] as? String == "x" })
    }

    @Test func `A watcher sees the key of another program`() async throws {
        try await TestRedisServer.with { server in
            try await watchStranger(server.tool, ["x"]) {
                try await server.command(["SET", "x", "token"])
                return { try await server.command(["DEL", "x"]) }
            }
        }
    }

    @Test func `A watcher sees the node of another program`() async throws {
        try await ZooKeeperUnderTest.with(ServerNeeds()) { target in
            try await watchStranger(target.tool(), []) {
                let kazoo = try target.server.kazoo(target.directory(of: "x"))
                return { try await kazoo.release() }
            }
        }
    }

    @Test(arguments: TestedStore.servers)
    func `The exit code is 80 if another program deletes the lock under a command`(_ store: TestedStore) async throws {
        try await store.withServer { target in
            let tool = try target.tool()
            let script = "trap 'echo asked; exit 1' TERM; echo up; sleep 900 & wait"
            // PostgreSQL does not report it, so the next renewal has to.
            let lease = store == .postgres ? ["--ttl", "9s"] : []
            let holder = try tool.start(["run"] + lease + ["x", "--", "sh", "-c", script])
            try await holder.waitForOutput("up")
            try await target.delete("x")
            let finished = try await holder.finished()
            #expect(finished.exitCode == 80)
            #expect(finished.output == "up\nasked\n")
            #expect(finished.errors.contains("removed or replaced"))
            #expect(try await tool.run("run", "--no-wait", "x", "--", "echo", "mine").output == "mine\n")
        }
    }
}
