import TestSupport
import Testing

@testable import RedisTestSupport
@testable import ServerSupport

/// With a silent first name server, glibc answers each lookup after 5 s: just after a default timeout of ours. Jobs
/// must still run, and holders must keep their locks. All clients here have the default settings, unless they say so.
@Suite(.timeLimit(.minutes(10))) struct NameServerTests {
    @Test(arguments: Scenario.silentNameServer.stores)
    func `A silent name server costs no job and no lock`(_ store: TestedStore) async throws {
        try await store.withServer { target in
            try await FaultProxy<ProxiedBytes>.with(ports: [target.port]) { proxy in
                try await NameServers.with { servers in
                    let direct = try target.tool(.patient)
                    let revoked = try await direct.hold("other")
                    let proxied = try target.tool(ClientOptions(hosts: "localhost:\(proxy.port)"))
                    let holder = try servers.start("run held -- sh -c 'echo began; read line'", of: proxied)
                    let tool = try target.tool(ClientOptions(hosts: "localhost:\(target.port)"))
                    let expected = Self.requestsWithoutWait + (store == .postgres ? [("schema --apply", 0)] : [])
                    let requests = try expected.map { try servers.start($0.arguments, of: tool) }

                    async let timeouts: Void = expectExplicitTimeouts(on: target, servers)
                    try await holder.waitForOutput("began")
                    try await expectReconnect(of: holder, through: proxy)
                    for ((arguments, exitCode), process) in zip(expected, requests) {
                        let finished = try await process.finished()
                        #expect(finished.exitCode == exitCode, "\(arguments): \(finished.errors)")
                    }
                    try await timeouts
                    #expect(try await revoked.finished().exitCode == 80)
                    #expect(try await direct.status("held").holders.isEmpty)
                }
            }
        }
    }

    private static let requestsWithoutWait: [(arguments: String, exitCode: Int32)] = [
        ("run --no-wait try -- true", 0), ("run --no-wait --one-of a,b pool -- true", 0), ("status idle", 0),
        ("status --held-here idle", 1), ("list", 0), ("release --force other", 0),
    ]

    /// The answer comes after 12 s here: long after these timeouts, but soon enough for a default try.
    private func expectExplicitTimeouts(on target: any ServerUnderTest, _ servers: NameServers) async throws {
        let usual = ClientOptions(hosts: "localhost:\(target.port)")
        let explicit = ClientOptions(hosts: usual.hosts, requestTimeout: .seconds(5))
        let processes = [
            try servers.start("run --no-wait explicit -- true", of: target.tool(explicit), delay: 12),
            try servers.start("run --wait 5s waiter -- true", of: target.tool(usual), delay: 12),
        ]
        for process in processes {
            let finished = try await process.finished()
            #expect(finished.exitCode == 69)
            #expect(finished.errors.contains("the DNS lookup took longer than"), "\(finished.errors)")
        }
    }

    /// Cuts the holder's connections. Its command must run until it has a new one; under `--soak`, for a whole lease.
    private func expectReconnect(of holder: RunningProcess, through proxy: FaultProxy<ProxiedBytes>) async throws {
        let before = proxy.acceptedCount
        proxy.cut()
        try await waitUntil("a new connection", details: { holder.errors }) { proxy.acceptedCount > before }
        try await Task.sleep(for: sized(.zero, soak: .seconds(30)))
        holder.send()
        let finished = try await holder.finished()
        #expect(finished.exitCode == 0, "\(finished.errors)")
    }

    /// Both need two lookups in a row: one for the URL's host, and one for the host that this names.
    @Test func `A try outlasts the lookups of a sentinel and its primary, and of two cluster nodes`() async throws {
        let node = TestRedisServer.Options(
            role: .node,
            arguments: ["--cluster-announce-hostname", "node.test", "--cluster-preferred-endpoint-type", "hostname"]
        )
        try await TestRedisServer.with(.system, node) { node in
            try await node.must("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
            try await waitUntil("the cluster") {
                try await node.command(["CLUSTER", "INFO"]).text?.contains("cluster_state:ok") == true
            }
            try await TestRedisServer.with { primary in
                let lines = [
                    "resolve-hostnames yes", "announce-hostnames yes", "monitor main localhost \(primary.port) 1",
                ]
                try await TestRedisServer.withSentinels([lines]) { sentinels in
                    try await expectTries(on: [
                        "redis+cluster://seed.test:\(node.port)",
                        "redis+sentinel://sentinel.test:\(sentinels[0].port)/main",
                    ])
                }
            }
        }
    }

    private func expectTries(on urls: [String]) async throws {
        try await NameServers.with { servers in
            let tries = try urls.map { try servers.start("run --no-wait job -- true", of: CommandLineTool(store: $0)) }
            for process in tries {
                let finished = try await process.finished()
                #expect(finished.exitCode == 0, "\(finished.errors)")
            }
        }
    }
}
