import Foundation
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite(.timeLimit(.minutes(10))) struct RedisTests {
    private func with(_ body: (TestRedisServer, CommandLineTool) async throws -> Void) async throws {
        try await TestRedisServer.with { server in try await body(server, server.tool) }
    }

    @Test func `--yield-signal tells the command, and it alone, that others wait`() async throws {
        try await with { server, dlock in
            // A signal to the whole group would end the sleep, which the shell would report.
            let script = "trap 'echo yields; exit 3' USR1; echo ready; while :; do sleep 0.05; done"
            let first = try dlock.start("run", "--yield-signal", "USR1", "x", "--", "sh", "-c", script)
            try await first.waitForOutput("ready")
            let second = try await dlock.run("run", "x", "--", "echo", "mine")
            #expect(second.exitCode == 0 && second.output == "mine\n")
            let finished = try await first.finished()
            #expect(finished.exitCode == 3 && finished.output == "ready\nyields\n" && finished.errors == "")
            #expect(try await server.command(["EXISTS", "x"]).number == 0)
        }
    }

    @Test func `A lock of another program is seen, waited for, and released by force`() async throws {
        try await with { server, dlock in
            #expect(try await server.command(["SET", "x", "token", "PX", "900000"]).text == "OK")
            #expect(try await dlock.run("status", "x").output.contains("another program's lock"))
            let busy = try await dlock.run("run", "--no-wait", "x", "--", "echo", "ran")
            #expect(busy.exitCode == 75)
            #expect(busy.output == "")
            #expect(busy.errors.contains("another program's lock"))
            // The time to connect counts, too.
            let late = try await dlock.run("run", "--wait", "5s", "x", "--", "echo", "ran")
            #expect(late.exitCode == 75)
            #expect(late.output == "")
            let waiter = try dlock.start("run", "x", "--", "echo", "mine")
            try await dlock.waitUntil("x", holders: 1, waiters: 1)
            #expect(try await dlock.run("list").output.contains("x: locked, 1 waiting"))
            #expect(try await dlock.run("release", "--force", "x").output.contains("another program's lock"))
            let finished = try await waiter.finished()
            #expect(finished.exitCode == 0)
            #expect(finished.output == "mine\n")
        }
    }

    @Test func `Two servers in one URL that are no replication group are refused, and the command does not run`()
        async throws
    {
        try await with { server, dlock in
            try await TestRedisServer.with { other in
                let url = "\(server.url),\(other.url.dropFirst("redis://".count))"
                let refused = try await dlock.run(
                    "run",
                    "--store",
                    url,
                    "--wait",
                    "\(waitTimeoutSeconds)",
                    "x",
                    "--",
                    "echo",
                    "ran"
                )
                #expect(refused.exitCode == 64)
                #expect(refused.output == "")
                #expect(refused.errors.hasPrefix("dlock: "))
                #expect(refused.errors.contains("two different replication groups"), "\(refused.errors)")
                for server in [server, other] { #expect(try await server.keys() == []) }
            }
        }
    }

    @Test func `The exit code is 80 if another program replaces the key, which is left alone`() async throws {
        try await with { server, dlock in
            let holder = try dlock.start("run", "x", "--", "sh", "-c", "echo up; sleep 900")
            try await holder.waitForOutput("up")
            try await server.command(["SET", "x", "token"])
            #expect(try await holder.finished().exitCode == 80)
            #expect(try await server.command(["STRLEN", "x"]).number == 5)
            #expect(try await dlock.run("run", "--no-wait", "x", "--", "true").exitCode == 75)
        }
    }
}
