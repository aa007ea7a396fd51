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
                    let named = ClientOptions(hosts: "localhost:\(target.port)")
                    let proxied = try target.tool(ClientOptions(hosts: "localhost:\(proxy.port)"))
                    let revoked = try await target.tool(.patient).hold("other")
                    let holder = try servers.start("run held -- sh -c 'echo began; read line'", of: proxied)
                    let tool = try target.tool(named)
                    let requests = try Self.requestsWithoutWait.map { try servers.start($0, of: tool) }

                    var impatient = named
                    impatient.requestTimeout = .seconds(3)
                    let explicit = try servers.start("run --no-wait explicit -- true", of: target.tool(impatient))
                    let waiter = try servers.start("run --wait 3s waiter -- true", of: tool)
                    for process in [explicit, waiter] {
                        let finished = try await process.finished()
                        #expect(finished.exitCode == 69)
                        #expect(finished.errors.contains("the DNS lookup took longer than"), "\(finished.errors)")
                    }

                    try await holder.waitForOutput("began")
                    try await expectReconnect(of: holder, through: proxy)
                    for (request, process) in zip(Self.requestsWithoutWait, requests) {
                        let finished = try await process.finished()
                        #expect(finished.exitCode == 0, "\(request): \(finished.errors)")
                    }
                    #expect(try await revoked.finished().exitCode == 80)
                    #expect(try await target.tool(.patient).status("held").holders.isEmpty)
                }
            }
        }
    }

    private static let requestsWithoutWait = [
        "run --no-wait try -- true", "run --no-wait --one-of a,b pool -- true", "status idle", "list",
        "release --force other",
    ]

    /// Cuts the holder's connections. Its release needs a new one, and fails if the lock has been lost by then.
    private func expectReconnect(of holder: RunningProcess, through proxy: FaultProxy<ProxiedBytes>) async throws {
        let before = proxy.acceptedCount
        proxy.cut()
        holder.send()
        let finished = try await holder.finished()
        #expect(finished.exitCode == 0, "\(finished.errors)")
        #expect(!finished.errors.contains("may stay locked"), "\(finished.errors)")
        #expect(proxy.acceptedCount > before)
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
