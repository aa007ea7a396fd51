import Foundation
import SystemCLibrary
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// What the commands do while the store is away, or refuses.
@Suite(.timeLimit(.minutes(10))) struct OutageTests {
    /// Gives the body a command that reaches the store directly, and one that passes a proxy. Leases and sessions
    /// outlast every wait.
    private func with(
        _ store: TestedStore,
        _ body: (_ direct: CommandLineTool, _ proxied: CommandLineTool, any Network) async throws -> Void
    ) async throws {
        try await store.withServer(ServerNeeds()) { target in
            try await FaultProxy<ProxiedBytes>.with(ports: [target.port]) { proxy in
                let direct = try target.tool(ClientOptions(lease: longLease))
                let proxied = try target.tool(ClientOptions(hosts: proxy.address, lease: longLease))
                try await body(direct, proxied, proxy)
            }
        }
    }

    @Test(arguments: TestedStore.servers)
    func `A job that ends in an outage is recorded and released when the store is back`(_ store: TestedStore)
        async throws
    {
        try await with(store) { direct, proxied, proxy in
            let once = ["--slot", "a", "--at-least-once"]
            let jobs = try [proxied.request("x", ["--ttl", "5m"] + once), proxied.request("y", ["--ttl", "5m"])]
            for job in jobs { try await job.waitForOutput("\n") }
            proxy.beginOutage()
            for job in jobs { job.send() }
            try await jobs[0].waitForErrors("waiting for the store to record the run of \"x\"; a signal ends the wait")
            try await jobs[1].waitForErrors("waiting for the store to release \"y\"; a signal ends the wait")
            try proxy.accept()
            for job in jobs { #expect(try await job.finished().exitCode == 0) }
            #expect(try await direct.run("list").output == "")
            let again = try await direct.run(["run"] + once + ["x", "--", "echo", "ran"])
            #expect(again.exitCode == 0 && again.output == "")
        }
    }

    /// The lease has to run out, but not before the outage on a busy machine.
    @Test(arguments: TestedStore.servers)
    func `A finished job keeps its exit code if the store then stays away for the whole lease`(_ store: TestedStore)
        async throws
    {
        try await store.withServer(ServerNeeds()) { target in
            try await FaultProxy<ProxiedBytes>.with(ports: [target.port]) { proxy in
                let tool = try target.tool(ClientOptions(hosts: proxy.address, lease: .seconds(10)))
                let words = ["run", "--ttl", "10s", "--slot", "a", "x", "--", "sh", "-c", "echo up; read line; exit 3"]
                let job = try tool.start(words)
                try await job.waitForOutput("up")
                proxy.beginOutage()
                job.send()
                let finished = try await job.finished()
                #expect(finished.exitCode == 3, "\(finished)")
                #expect(finished.errors.contains("the end of the run of \"x\" may not be recorded"), "\(finished)")
            }
        }
    }

    @Test func `The reason for ending a command does not wait for the release`() async throws {
        try await with(.redis) { _, proxied, proxy in
            let job = try await proxied.hold("x", "--ttl", "5m", "--hold-at-most", "15s")
            proxy.beginOutage()
            try await job.waitForErrors("waiting for the store to release")
            try await job.waitForErrors("ended the command")
            try proxy.accept()
            let finished = try await job.finished()
            #expect(finished.exitCode == 80)
            #expect(finished.errors.ranges(of: "ended the command").count == 1)
        }
    }

    @Test func `A signal ends the wait for a release, and the exit code is that of the command`() async throws {
        try await with(.redis) { _, proxied, proxy in
            let job = try await proxied.hold("x", "--ttl", "5m")
            proxy.beginOutage()
            job.send()
            try await job.waitForErrors("a signal ends the wait")
            job.signal(SIGTERM)
            let finished = try await job.finished()
            #expect(finished.exitCode == 0)
            #expect(finished.errors.contains("\"x\" may stay locked until its lease ends"))
        }
    }

    @Test(arguments: TestedStore.servers)
    func `wait outlasts an outage, and so does the guard of a killed dlock`(_ store: TestedStore) async throws {
        try await with(store) { _, proxied, proxy in
            let job = try await proxied.hold("x", "--ttl", "5m")
            proxy.beginOutage()
            job.signal(SIGKILL)
            let waiter = try proxied.start("wait", "--wait", "\(waitTimeoutSeconds)", "x")
            try await waiter.waitForErrors("waiting for the store: ")
            // The guard has no output. If it is slower than this, the test proves less.
            try await Task.sleep(for: .seconds(1))
            try proxy.accept()
            #expect(try await waiter.finished().exitCode == 0)
        }
    }

    @Test func `renew, check and release wait for the store, and a refused connection has released nothing`()
        async throws
    {
        try await with(.redis) { direct, proxied, proxy in
            var leases: [String] = []
            for name in ["kept", "released", "gone"] {
                leases.append(try await direct.run("acquire", "--ttl", "5m", name).output)
            }
            try await direct.run("release", leases[2])
            proxy.beginOutage()
            let commands = try [("renew", 0), ("check", 0), ("release", 1), ("release", 2)].map {
                try proxied.start($0, leases[$1])
            }
            for command in commands { try await command.waitForErrors("waiting for the store: ") }
            let impatient = try await proxied.run("renew", "--store", proxied.store + "&connect-wait=100ms", leases[0])
            #expect(impatient.exitCode == 69)
            try proxy.accept()
            for (command, code) in zip(commands, [0, 0, 0, 80] as [Int32]) {
                #expect(try await command.finished().exitCode == code)
            }
        }
    }

    @Test func `A forced release goes on after an error, and names the lock that may still be held`() async throws {
        try await TestRedisServer.with { server in
            let tool = server.tool
            for name in ["a", "b"] { try await tool.run("acquire", "--ttl", "5m", name) }
            try await server.command(["ACL", "SETUSER", "default", "resetkeys", "~b", "~{b}*"])
            let finished = try await tool.run("release", "--force", "a", "b")
            #expect(finished.exitCode == 77 && finished.errors.contains("\"a\" may still be held: "), "\(finished)")
            #expect(try await server.command(["EXISTS", "b"]).number == 0)
        }
    }

    @Test(arguments: [("-del", "5m", 0 as Int32), ("-pexpire", "10s", 80)])
    func `A refused release or renewal is reported with the reason of the server`(
        _ rule: String,
        _ ttl: String,
        _ code: Int32
    ) async throws {
        try await TestRedisServer.with { server in
            let job = try await server.tool.hold("x", "--quiet", "--ttl", ttl)
            try await server.command(["ACL", "SETUSER", "default", rule])
            if code == 0 { job.send() }
            let finished = try await job.finished()
            #expect(finished.exitCode == code && finished.errors.contains("denies access"), "\(finished)")
        }
    }
}
