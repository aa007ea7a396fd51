import DistributedLocks
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Follows the steps for Redis in docs/operating/maintenance.md.
@Suite struct MaintenanceTests {
    static let kinds = sized([ServerKind.system], soak: ServerKind.allCases)

    @Test(arguments: kinds, sized(["?replicas=1"], soak: ["?replicas=1", ""]))
    func `A planned Sentinel failover loses no lock`(_ kind: ServerKind, query: String) async throws {
        try await TestSentinels.with(kind) { group in
            try await group.useStockTimes()
            let former = try await group.primary(of: "")
            try await MaintenanceLoad.run(on: group.url + query) {
                // On a busy machine the script may find a replica late, and cancel.
                try await waitUntil("a failover", details: { group.logs }) {
                    let script = try startFailoverScript(group)
                    if try await script.status() == 0 { return true }
                    try #require(script.errors.contains("Nothing has changed"), "\(script.errors)")
                    return false
                }
                #expect(try await former.info("role") == "slave")
                try await group.successor(of: former, for: "")
            }
        }
    }

    @Test func `The failover script changes nothing while a replica is missing`() async throws {
        try await TestSentinels.with { group in
            let primary = try await group.primary(of: "")
            try await group.servers[2].kill()
            try await waitUntil("a missing replica") { try await primary.info("connected_slaves") == "1" }
            let script = try startFailoverScript(group)
            #expect(try await script.status() != 0)
            #expect(script.errors.contains("Not all 2 replicas"), "\(script.errors)")
            #expect(try await group.primary(of: "") === primary)
            // A pause would outlast the wait for this reply.
            try await primary.must("SET", "written", "1")
        }
    }

    @Test func `A signal cancels the failover script before the promotion, and not after it`() async throws {
        try await TestSentinels.with { group in
            let former = try await group.primary(of: "")
            let early = try startFailoverScript(group, interruptedAt: "ROLE")
            #expect(try await early.status() != 0)
            #expect(early.errors.contains("Interrupted. Nothing has changed."), "\(early.errors)")
            // A pause would outlast the wait for this reply.
            try await former.must("SET", "written", "1")

            try await waitUntil("a failover", details: { group.logs }) {
                let late = try startFailoverScript(group, interruptedAt: "GET-MASTER-ADDR-BY-NAME")
                if try await late.status() == 0 { return true }
                try #require(late.errors.contains("Nothing has changed"), "\(late.errors)")
                try #require(!late.errors.contains("Interrupted"), "\(late.errors)")
                return false
            }
            #expect(try await former.info("role") == "slave")
        }
    }

    @Test func `A manual failover in a cluster loses no lock`() async throws {
        try await TestRedisCluster.with { cluster in
            try await MaintenanceLoad.run(on: cluster.url) { try await cluster.failOver("contended-0") }
        }
    }

    @Test(arguments: kinds)
    func `FAILOVER between several hosts loses no lock`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind) { primary in
            try await primary.withReplica { replica in
                try await MaintenanceLoad.run(on: "redis://\(primary.address),\(replica.address)") {
                    try await waitForSuccess(of: "an online replica") { try await primary.must("FAILOVER") }
                    try await waitUntil("the promotion") { try await replica.info("role") == "master" }
                }
            }
        }
    }

    @Test(arguments: kinds)
    func `A clean restart of a server with snapshots loses no lock`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind, .init(persistence: .snapshots)) { server in
            try await MaintenanceLoad.run(on: server.url) { try await server.restart(keepingData: true) }
        }
    }

    private func startFailoverScript(_ group: TestSentinels) throws -> PeerProcess {
        try PeerProcess(failoverCommand(group))
    }

    /// The script gets TERM whenever it sends this command.
    private func startFailoverScript(_ group: TestSentinels, interruptedAt command: String) throws -> PeerProcess {
        let line = """
            redis-cli() { [[ $* != *\(command)* ]] || kill -TERM $$; command redis-cli "$@"; }
            source "$0"
            """
        return try PeerProcess(["env", "--default-signal", "bash", "-c", line] + failoverCommand(group))
    }

    private func failoverCommand(_ group: TestSentinels) -> [String] {
        let sentinel = group.sentinels[0]
        let script = "\(PackageRoot.path)/docs/operating/sentinel-failover.sh"
        return [script, TestSentinels.name, sentinel.host, "\(sentinel.port)"]
    }
}
