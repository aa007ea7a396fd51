import TestSupport
import Testing

@testable import ServerSupport

/// What `dlock` says about a Redis that can lose data.
@Suite(.timeLimit(.minutes(10))) struct RedisRestartTests {
    private func url(of server: TestRedisServer, grace: String) -> String {
        server.url + TestRedisServer.longTimeouts + "&restart-grace=\(grace)"
    }

    @Test func `A job that the grace skips says so despite --quiet, and keeps its exit code`() async throws {
        try await TestRedisServer.with { server in
            let options = ["--store", url(of: server, grace: "1h"), "--quiet", "--no-wait", "-E", "0"]
            let kinds: [[String]] = [
                [], ["--shared"], ["--permits", "2"], ["--one-of", "a,b"], ["--also", "y"], ["--once-each", "day"],
                ["--sequence", "1"], ["--alert-after", "3h"],
            ]
            let job = ["x", "--", "echo", "ran"]
            var commands = kinds.map { kind -> [String] in ["run"] + options + kind + job }
            commands.append(["acquire", "--ttl", "1m"] + options + ["x"])
            for command in commands {
                let finished = try await server.tool.start(command).finished()
                #expect(finished.exitCode == 0, "\(command)")
                #expect(finished.output == "", "\(command)")
                #expect(finished.errors.contains("the restart grace, which ends in"), "\(command)")
            }
        }
    }

    @Test(arguments: [true, false])
    func `A loss names a restart only on a new connection`(restarts: Bool) async throws {
        try await TestRedisServer.with { server in
            let holder = try server.tool.start("run", "--ttl", "10m", "x", "--", "sh", "-c", "echo up; exec sleep 900")
            try await holder.waitForOutput("up")
            if restarts {
                try await server.restart(keepingData: false)
            } else {
                try await server.must("DEL", "x")
            }
            let finished = try await holder.finished()
            #expect(finished.exitCode == 80)
            #expect(finished.errors.contains("lost data in a restart") == restarts)
        }
    }

    @Test func `The doctor names what a crash loses, also with a grace`() async throws {
        try await TestRedisServer.with { server in
            for store in [server.url + TestRedisServer.longTimeouts, url(of: server, grace: "1h")] {
                let output = try await server.tool.run("doctor", "--json", "--store", store).output
                #expect(output.contains("detached leases, job marks and sequences"))
                #expect(output.contains("appendonly yes"))
            }
        }
    }

    @Test func `A benchmark uses a lease within the grace`() async throws {
        try await TestRedisServer.with { server in
            let store = url(of: server, grace: "10s")
            let finished = try await server.tool.run("bench", "--store", store, "--scenario=cycle", "--duration=50ms")
            #expect(finished.exitCode == 0, "\(finished.errors)")
        }
    }
}
