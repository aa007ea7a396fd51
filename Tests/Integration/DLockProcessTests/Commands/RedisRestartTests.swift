import TestSupport
import Testing

@testable import ServerSupport

/// What `dlock` says about a Redis that can lose data.
@Suite(.timeLimit(.minutes(10))) struct RedisRestartTests {
    private func url(of server: TestRedisServer, grace: String) -> String {
        server.url + TestRedisServer.longTimeoutsWithGrace + "&restart-grace=\(grace)"
    }

    private static let kinds: [[String]] = [
        [], ["--shared"], ["--permits", "2"], ["--one-of", "a,b"], ["--also", "y"], ["--once-each", "day"],
        ["--sequence", "1"],
    ]

    /// The pause is longer than `timeout` and `connect-wait`.
    @Test func `A command that waits for no holder still waits for a pause, and says once why`() async throws {
        try await TestRedisServer.with { server in
            try await server.must("FLUSHALL")
            let store = server.url + "?timeout=10s&connect-timeout=1m&connect-wait=1s&restart-grace=12s"
            let commands = try Self.kinds.enumerated().map { number, kind in
                let kind = kind.map { $0 == "y" ? "y\(number)" : $0 }
                return try server.tool.start(
                    ["run", "--store", store, "-n", "-E", "0"] + kind + ["x\(number)", "--", "echo", "ran"]
                )
            }
            var reasons = 0
            for (kind, command) in zip(Self.kinds, commands) {
                let finished = try await command.finished()
                #expect(finished.exitCode == 0 && finished.output == "ran\n", "\(kind): \(finished.errors)")
                let count = finished.errors.ranges(of: "it has been emptied").count
                #expect(count <= 1, "\(kind)")
                reasons += count
            }
            #expect(reasons > 0)
        }
    }

    @Test func `A wait that ends before a pause is no conflict, despite --quiet and -E`() async throws {
        try await TestRedisServer.with(.system, .init(isNew: true)) { server in
            let options = ["--store", url(of: server, grace: "1h"), "--quiet", "--wait", "10m", "-E", "0"]
            var commands = Self.kinds.filter { $0.first != "--once-each" }.map {
                ["run"] + options + $0 + ["x", "--", "true"]
            }
            commands.append(["acquire", "--ttl", "1m"] + options + ["x"])
            for command in commands {
                let finished = try await server.tool.start(command).finished()
                #expect(finished.exitCode == 69, "\(command)")
                #expect(finished.errors.contains("restart-grace=off"), "\(command): \(finished.errors)")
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

    @Test func `The doctor says that a server without a disk refuses jobs`() async throws {
        try await TestRedisServer.with(.system, .init(persistence: .off)) { server in
            let output = try await server.tool.run("doctor", "--json", "--store", url(of: server, grace: "30s")).output
            #expect(output.contains("are refused: it writes nothing to disk"))
            #expect(output.contains("appendonly yes"))
        }
    }
}
