import Foundation
import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct ZooKeeperTests {
    private let server: TestZooKeeperServer
    private let folder = SharedZooKeeper.freshPath()

    init() async throws {
        server = try await SharedZooKeeper.server()
    }

    @Test func `The exit code, the streams and the environment are the command's own`() async throws {
        let dlock = server.tool(folder: folder)
        let script = "echo $DLOCK_NAME; echo $DLOCK_HELD_STORE; echo err >&2; exit 9"
        let finished = try await dlock.run("run", "orders/42", "--", "sh", "-c", script)
        #expect(finished.output == "orders/42\n\(dlock.store)\n")
        #expect(finished.errors == "err\n")
        #expect(finished.exitCode == 9)
        #expect(try await dlock.run("run", "x", "--", "sh", "-c", "kill -9 $$").exitCode == 128 + SIGKILL)
    }

    /// The arguments say how kazoo is configured to see our nodes, and the other way round.
    @Test(arguments: [("curator", ["--pattern=-lock-"]), ("kazoo", []), ("both", [])])
    func `A program with kazoo and dlock take turns`(_ recipe: String, _ options: [String]) async throws {
        let dlock = server.tool(folder: folder, "recipe=\(recipe)")
        func kazoo() throws -> RunningProcess { try server.kazoo("\(folder)/orders%2F42", options) }
        let first = try kazoo()
        try await first.waitForOutput("held")
        #expect(try await dlock.run("status", "orders/42").output.contains("another program's lock"))
        let busy = try await dlock.run("run", "--no-wait", "orders/42", "--", "echo", "ran")
        #expect(busy.exitCode == 75)
        #expect(busy.output == "")
        #expect(busy.errors.contains("another program's lock"))
        // The time to connect counts, too.
        let late = try await dlock.run("run", "--wait", "5s", "orders/42", "--", "echo", "ran")
        #expect(late.exitCode == 75)
        #expect(late.output == "")

        let second = try dlock.request("orders/42")
        try await dlock.waitUntil("orders/42", holders: 1, waiters: 1)
        let third = try kazoo()
        try await dlock.waitUntil("orders/42", holders: 1, waiters: 2)
        let fourth = try dlock.request("orders/42")
        try await dlock.waitUntil("orders/42", holders: 1, waiters: 3)
        #expect(second.output == "")
        first.send()
        try await second.waitForOutput("\n")
        #expect(third.output == "" && fourth.output == "")
        second.send()
        try await third.waitForOutput("held")
        #expect(fourth.output == "")
        third.send()
        try await fourth.waitForOutput("\n")
        fourth.send()
        var tokens: [UInt64] = []
        for process in [first, second, third, fourth] {
            let finished = try await process.finished()
            #expect(finished.exitCode == 0)
            let word = finished.output.split(whereSeparator: \.isWhitespace).first { UInt64($0) != nil }
            tokens.append(try #require(word.flatMap { UInt64($0) }))
        }
        #expect(tokens == Set(tokens).sorted())
        #expect(try await dlock.run("list").output == "")
    }

    @Test func `A forced release says whom it cut off, and the next one goes on`() async throws {
        let dlock = server.tool(folder: folder)
        #expect(try await dlock.run("release", "--force", "x").exitCode == 1)
        let holder = try dlock.start("run", "x", "--", "sleep", "900")
        try await dlock.waitUntil("x", holders: 1, waiters: 0)
        let stranger = try server.kazoo("\(folder)/x")
        try await dlock.waitUntil("x", holders: 1, waiters: 1)
        let waiter = try dlock.start("run", "x", "--", "echo", "mine")
        try await dlock.waitUntil("x", holders: 1, waiters: 2)
        let answer = try await dlock.run("release", "--force", "--json", "x").json()
        let released = try #require(answer["released"] as? [[String: Any]])
        #expect(released.map { $0["pid"] as? Int32 } == [holder.processID])
        let cutOff = try await holder.finished()
        #expect(cutOff.exitCode == 80)
        #expect(cutOff.errors.contains("released by force"))
        try await stranger.waitForOutput("held")
        #expect(waiter.output == "")
        #expect(try await dlock.run("release", "--force", "x").output.contains("another program's lock"))
        #expect(try await waiter.finished().output == "mine\n")
        #expect(try await dlock.run("list").output == "")
    }

    @Test(arguments: [true, false])
    func `80: the server dies, or stands still, while the command runs`(isKilled: Bool) async throws {
        try await TestZooKeeperServer.with { server in
            // The time between TERM and KILL is a part of the session.
            let dlock = server.tool(session: "10s")
            let script = "trap 'echo asked; exit 1' TERM; echo up; sleep 900 & wait"
            let holder = try dlock.start("run", "x", "--", "sh", "-c", script)
            try await holder.waitForOutput("up")
            if isKilled { try await server.kill() } else { try await server.pause() }
            let finished = try await holder.finished()
            #expect(finished.exitCode == 80)
            #expect(finished.output == "up\nasked\n")
        }
    }

    @Test func `When dlock is killed its command has ended before another process gets the lock`() async throws {
        let dlock = server.tool()
        let stubborn = "echo $$ $DLOCK_TOKEN; trap '' TERM HUP; sleep 900"
        let holder = try dlock.start("run", "x", "--", "sh", "-c", stubborn)
        try await holder.waitForOutput("\n")
        let words = holder.output.split(whereSeparator: \.isWhitespace)
        let (pid, token) = (try #require(Int32(words[0])), try #require(UInt64(words[1])))
        // A zombie, which has not been reaped yet, no longer runs.
        let script = "case $(ps -o stat= -p \(pid)) in ''|Z*) ;; *) echo alive ;; esac; echo $DLOCK_TOKEN"
        let waiter = try dlock.start("run", "x", "--", "sh", "-c", script)
        try await dlock.waitUntil("x", holders: 1, waiters: 1)
        holder.signal(SIGKILL)
        // The guard has killed the command, and then ended the claim.
        let finished = try await waiter.finished()
        #expect(finished.exitCode == 0)
        #expect(token < (try #require(UInt64(finished.output.dropLast()))))
        #expect(try await holder.finished().diedOfSignal)
    }
}
