import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Checks docs/operating/sentinel-failover.sh when something is wrong. `MaintenanceTests` runs it under load.
@Suite struct FailoverScriptTests {
    static let incomplete = "The sentinel has not completed the failover."

    /// A pause would outlast the wait for this reply.
    func expectWrites(on primary: TestRedisServer) async throws {
        try await primary.must("SET", "written", "1")
    }

    private func forbidRoleChanges(on server: TestRedisServer) async throws {
        try await server.must("ACL", "SETUSER", "default", "-slaveof", "-replicaof")
    }

    private func makeReplica(_ server: TestRedisServer, of primary: TestRedisServer) async throws {
        try await server.must("ACL", "SETUSER", "default", "+@all")
        try await server.must("REPLICAOF", primary.host, "\(primary.port)")
    }

    /// Starts a failover that stays in progress, since the replicas refuse their promotion.
    func startStalledFailover(_ group: TestSentinels) async throws -> FailoverScript {
        try await group.sentinels[0].must("SENTINEL", "SET", TestSentinels.name, "failover-timeout", "600000")
        for replica in group.servers.dropFirst() { try await forbidRoleChanges(on: replica) }
        return try await FailoverScript.held(group, after: "SENTINEL FAILOVER")
    }

    @Test func `The script does not pause while a replica is missing`() async throws {
        try await TestSentinels.with { group in
            try await group.servers[2].kill()
            try await waitUntil("a missing replica") { try await group.servers[0].info("connected_slaves") == "1" }
            let script = try FailoverScript(group)
            try await script.expectFailure(saying: "Not all 2 replicas are connected.")
            #expect(!script.hasSent("CLIENT PAUSE"))
        }
    }

    @Test func `The script does not pause while any sentinel takes a replica for a primary`() async throws {
        try await TestSentinels.with { group in
            let (primary, replica, stale) = (group.servers[0], group.servers[1], group.sentinels[2])
            // Only one sentinel sees the replica as a primary, and then asks for no role until the test lets it.
            for sentinel in group.sentinels { try await sentinel.must("SENTINEL", "DEBUG", "INFO-PERIOD", "600000") }
            try await replica.must("REPLICAOF", "NO", "ONE")
            try await forbidRoleChanges(on: replica)
            try await stale.must("SENTINEL", "DEBUG", "INFO-PERIOD", "100")
            try await waitUntil("a stray primary") {
                let replicas = try await stale.command(["SENTINEL", "REPLICAS", TestSentinels.name])
                return replicas.items.contains { $0["role-reported"] == "master" }
            }
            try await stale.must("SENTINEL", "DEBUG", "INFO-PERIOD", "600000")
            try await makeReplica(replica, of: primary)
            try await replica.waitForPrimary()

            let script = try FailoverScript(group)
            try await script.waitUntilItSays("\(stale.address) takes the replica \(replica.address) for a primary")
            #expect(!script.hasSent("CLIENT PAUSE"))
            try await stale.must("SENTINEL", "DEBUG", "INFO-PERIOD", "100")
            try await waitUntil("the pause", details: { script.errors }) { script.hasSent("CLIENT PAUSE") }
        }
    }

    @Test func `A sentinel that has stopped does not prevent a failover`() async throws {
        try await TestSentinels.with { group in
            try await group.sentinels[2].kill()
            try await waitUntil("a disconnected sentinel") {
                let peers = try await group.sentinels[0].command(["SENTINEL", "SENTINELS", TestSentinels.name])
                return peers.items.contains { $0["flags"]?.contains("disconnected") == true }
            }
            try await FailoverScript.failOver(group)
            #expect(try await group.servers[0].info("role") == "slave")
        }
    }

    @Test func `Ctrl-C cancels the script before the promotion, and not after it`() async throws {
        try await TestSentinels.with { group in
            let early = try await FailoverScript.held(group, after: "CLIENT PAUSE")
            early.pressControlC()
            early.resume()
            try await early.expectFailure(saying: "Interrupted.")
            try await expectWrites(on: group.servers[0])

            try await group.useStockTimes()
            let late = try await FailoverScript.held(group, after: "SENTINEL FAILOVER")
            late.pressControlC()
            late.resume()
            try await late.process.finished()
            #expect(try await group.servers[0].info("role") == "slave")
        }
    }

    @Test func `After a failed promotion the pause ends when no failover runs and no replica is a primary`()
        async throws
    {
        try await TestSentinels.with { group in
            let (primary, leader) = (group.servers[0], group.sentinels[0])
            let script = try await startStalledFailover(group)
            script.resume()
            try await script.waitUntilItSays("The sentinel \(leader.address) has a failover in progress.")
            script.pressControlC()

            let replicas = try await leader.command(["SENTINEL", "REPLICAS", TestSentinels.name]).items
            let unchosen = try #require(replicas.first { $0["flags"]?.contains("promoted") == false })
            let stray = try #require(group.servers.first { "\($0.port)" == unchosen["port"] })
            try await stray.must("ACL", "SETUSER", "default", "+replicaof")
            try await stray.must("REPLICAOF", "NO", "ONE")
            try await forbidRoleChanges(on: stray)
            try await leader.must("SENTINEL", "SET", TestSentinels.name, "failover-timeout", "1")
            try await script.waitUntilItSays("The replica \(stray.address) is a primary.")
            #expect(!script.hasSent("CLIENT UNPAUSE"))

            try await makeReplica(stray, of: primary)
            try await script.expectFailure(saying: Self.incomplete)
            try await expectWrites(on: primary)
        }
    }

    @Test func `The pause ends if the sentinel stops during the failover`() async throws {
        try await TestSentinels.with { group in
            let script = try await startStalledFailover(group)
            try await group.sentinels[0].kill()
            script.resume()
            try await script.expectFailure(saying: Self.incomplete)
            try await expectWrites(on: group.servers[0])
        }
    }

    @Test func `The pause lasts until an old primary that refuses REPLICAOF has been demoted`() async throws {
        try await TestSentinels.with { group in
            let former = group.servers[0]
            try await group.useStockTimes()
            try await forbidRoleChanges(on: former)
            let script = try await FailoverScript.held(group, after: "SENTINEL FAILOVER")
            script.resume()
            let successor = try await group.successor(of: former, for: "")
            try await script.waitUntilItSays("It must become a replica of \(successor.address).")
            #expect(!script.hasSent("CLIENT UNPAUSE"))
            try await makeReplica(former, of: successor)
            try await script.process.finished()
            #expect(script.hasSent("CLIENT UNPAUSE"))
        }
    }

    /// The test's own connections have no password, so this comes last.
    private func requirePasswords(_ group: TestSentinels, servers: String, sentinels: String?) async throws {
        for server in group.servers { try await server.must("CONFIG", "SET", "masterauth", servers) }
        for server in group.servers { try await server.must("CONFIG", "SET", "requirepass", servers) }
        for sentinel in group.sentinels {
            try await sentinel.must("SENTINEL", "SET", TestSentinels.name, "auth-pass", servers)
        }
        guard let sentinels else { return }
        for sentinel in group.sentinels {
            try await sentinel.must("SENTINEL", "CONFIG", "SET", "sentinel-pass", sentinels)
            try await sentinel.must("ACL", "SETUSER", "default", ">\(sentinels)")
        }
    }

    @Test(arguments: [nil, "s3cret"])
    func `REDISCLI_AUTH suffices if the sentinels have the same password, or none`(_ password: String?) async throws {
        try await TestSentinels.with { group in
            try await requirePasswords(group, servers: "s3cret", sentinels: password)
            let script = try await FailoverScript.failOver(group, variables: ["REDISCLI_AUTH=s3cret"])
            #expect(!script.errors.contains("AUTH"), "\(script.errors)")
        }
    }

    @Test func `The sentinels can have their own password, and a missing password is named`() async throws {
        try await TestSentinels.with { group in
            try await requirePasswords(group, servers: "s3cret", sentinels: "0ther")
            let (servers, sentinels) = ("REDISCLI_AUTH=s3cret", "SENTINEL_PASSWORD=0ther")
            try await FailoverScript(group, variables: [servers])
                .expectFailure(saying: "needs a password. Set SENTINEL_PASSWORD to the right one.")
            try await waitUntil("a healthy primary") {
                let script = try FailoverScript(group, variables: [sentinels])
                _ = try await script.process.status()
                return script.errors.contains("needs a password. Set REDISCLI_AUTH to the right one.")
            }
            let script = try await FailoverScript.failOver(group, variables: [servers, sentinels])
            #expect(!script.hasSent("s3cret") && !script.hasSent("0ther"))
        }
    }
}
