import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

@testable import RedisLocks

/// What `dlock doctor` advises about Redis replicas, sentinels and the length of leases. Advice must work: following a
/// finding's remedy has to remove the finding. `replicas=` in the URL is how many replicas must confirm a write, so a
/// group needs one more than that to grant locks after a failover.
@Suite struct FailoverRulesTests {
    private static let url = "redis+sentinel://s1,s2,s3/main"

    private func findings(replicas count: Int, required: Int, lacksConfig: Bool = false) throws
        -> [Finding]
    {
        var facts = ServerFacts()
        facts.fields = ["connected_slaves": "\(count)"]
        if lacksConfig { facts.configRefusal = RESPError(text: "ERR unknown command 'CONFIG'") }
        let configuration = try RedisConfiguration(url: "\(Self.url)?replicas=\(required)")
        return FailoverRules(primary: facts, configuration: configuration).findings
    }

    @Test(arguments: 0...4, 0...4)
    func `Each advice on replicas leads to a group that grants locks after a failover`(_ count: Int, _ required: Int)
        throws
    {
        let first = try findings(replicas: count, required: required)
        #expect(first.problems.isEmpty == (count > required))
        for finding in first where finding.verdict != .ok {
            let remedy = try #require(finding.remedy)
            let ways = remedy.split(separator: ", or ").filter { !$0.contains("remove replicas=") }
            for way in ways {
                let newCount = way.firstMatch(of: /Give the primary (\d+|a)/).map { Int($0.1) ?? 1 } ?? count
                let newRequired = way.firstMatch(of: /replicas=(\d+)/).flatMap { Int($0.1) } ?? required
                #expect(try findings(replicas: newCount, required: newRequired).problems == [], "\(way)")
            }
        }
    }

    @Test func `A diagnosis reports that sentinels need CONFIG`() throws {
        try findings(replicas: 2, required: 1, lacksConfig: true).expect(.warning, "failover", saying: "CONFIG")
    }

    /// `silence` is the sentinels' `down-after-milliseconds`.
    @Test(arguments: [1_010, 30_000, 100_000] as [Int64])
    func `The lease that is advised outlasts a failover`(_ silence: Int64) throws {
        func finding(_ seconds: Int) throws -> Finding {
            LeaseRules(try RedisConfiguration(url: Self.url + "?restart-grace=\(seconds)s"), ttl: .seconds(seconds))
                .failover(after: silence, setting: "down-after-milliseconds", right: "")
        }
        let advised = try #require(try finding(1).remedy?.firstMatch(of: /of (\d+) s or more/).flatMap { Int($0.1) })
        #expect(try finding(advised).verdict == .ok && finding(advised - 1).verdict == .warning)
    }

    /// `restart-grace` is the time for which a restarted server grants no locks, and the longest outage that a holder outlasts.
    @Test(arguments: [("30s", true), ("60s", false)])
    func `The advice of a lease beyond restart-grace says to raise the grace`(_ grace: String, _ isShort: Bool)
        throws
    {
        let configuration = try RedisConfiguration(url: "\(Self.url)?restart-grace=\(grace)")
        let finding = LeaseRules(configuration, ttl: .seconds(30))
            .failover(after: 30_000, setting: "down-after-milliseconds", right: "")
        #expect(try #require(finding.remedy).contains("restart-grace") == isShort)
    }

    /// The findings about three sentinels, the first of which sees something else.
    private func sentinels(_ change: (inout SentinelView) -> Void) throws -> [Finding] {
        let configuration = try RedisConfiguration(url: Self.url)
        var views = configuration.serverNames.map { name in
            let report = SentinelReport(id: "\(name)", primary: HostAddress(host: "db1", port: 6379))
            let replica = SentinelView.Member(name: .host(HostAddress(host: "db2", port: 6379)), priority: 100)
            return SentinelView(sentinel: name, report: report, downAfter: 5_000, quorum: 2, replicas: [replica])
        }
        change(&views[0])
        return SentinelRules(configuration: configuration, ttl: .seconds(30), views: views, silent: [], listed: 3)
            .findings
    }

    @Test func `One sentinel that could not lead a failover gets a warning`() throws {
        #expect(try sentinels { _ in }.problems == [])
        try sentinels { $0.quorum = 3 }.expect(.warning, "sentinels", saying: "no failover while one is down")
        try sentinels { $0.lacksQuorum = true }.expect(.warning, "sentinels", saying: "from s1:26379: too few")
        try sentinels { $0.peers = [.init(name: .host(HostAddress(host: "s2", port: 26_379)), isDown: true)] }
            .expect(.warning, "sentinels", saying: "cannot be reached from s1:26379")
        try sentinels { $0.callsPrimaryDown = true }.expect(.warning, "sentinels", saying: "cannot be used from s1")
        try sentinels { $0.replicas = [] }.expect(.warning, "failover", saying: "no replica can be used from s1")
        try sentinels { $0.replicas?[0].priority = 0 }.expect(.warning, "failover", saying: "replica-priority 0")
    }
}
