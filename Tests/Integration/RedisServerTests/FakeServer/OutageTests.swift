import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks

/// The Redis client through failovers, stalls, refusals and very long leases. A waiter must get its lock soon after a
/// passing outage, and an error with the reason if waiting is of no use.
///
/// A `Scenario` runs client processes against fake servers in simulated time. `want` has the process `by` request a
/// lock ("a" by default) `at` a time, and hold it `for` a time. Each request is a "user", numbered from 0 in the order
/// of their start. `grant(of:)` and `denial(of:)` give the time at which a user got the lock or an error. `troubles`
/// tells the simulation's checker which faults to expect.
@Suite(.ownThread) struct OutageTests {
    @Test func `A wait survives a failover after which no replica can confirm the grant for a while`() {
        let scenario = Scenario(processes: 2, lasting: .seconds(20), replicas: 1, troubles: [.requests, .failovers])
        scenario.want(by: 0, at: .zero, for: .seconds(3))
        scenario.want(by: 1, at: .milliseconds(500))
        scenario.at(.milliseconds(1_500)) {
            scenario.simulation.checker.orderIsLost()
            scenario.redis.stop(0)
        }
        scenario.at(.milliseconds(1_600)) { scenario.redis.promote(1) }
        scenario.at(.seconds(8)) {
            scenario.redis.instances[0].primary = 1
            scenario.redis.start(0, keepingData: false)
            scenario.redis.follow(0, 1)
        }
        scenario.run()
        #expect(scenario.grant(of: 1) != nil, "\(scenario.denials)")
    }

    /// User 1 is away from 0.9 s to 1.9 s, so user 2 gets the lock at 1 s, and releases it at 3 s. User 1 must follow
    /// at once, without the pause in grants that comes after an outage of the server.
    @Test func `A waiter that was cut off alone regains its place without a pause`() throws {
        let scenario = Scenario(processes: 4, lasting: .seconds(10))
        for (number, hold) in [1, 1, 2, 1].enumerated() {
            scenario.want(by: number, at: .milliseconds(100) * number, for: .seconds(hold))
        }
        scenario.act(1, at: .milliseconds(900)) { process in
            process.pause(for: .seconds(1))
            for connection in process.links.compactMap(\.connection) {
                _ = scenario.redis.instances[0].kill(connection)
            }
        }
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 2, 1, 3])
        #expect(try #require(scenario.grant(of: 1)) < .milliseconds(3_500))
    }

    /// The primary stops or freezes at 1 s, and user 1 waits for a new one. The second of the three sentinels names
    /// that at `agreement`, which makes a majority.
    private func failover(isFrozen: Bool, agreedAt agreement: Duration) -> Scenario {
        let scenario = Scenario(processes: 1, lasting: .seconds(10), topology: .sentinel, troubles: [.failovers])
        scenario.want(by: 0, at: .zero)
        scenario.at(.seconds(1)) { isFrozen ? scenario.redis.stall(0, true) : scenario.redis.stop(0) }
        scenario.want(by: 0, at: .milliseconds(1_100))
        scenario.at(.seconds(2)) {
            scenario.redis.onPromotion = nil
            scenario.redis.promote(1)
        }
        scenario.at(agreement - .milliseconds(100)) { scenario.redis.sentinels[0].learnPrimary() }
        scenario.at(agreement) { scenario.redis.sentinels[1].learnPrimary() }
        return scenario
    }

    @Test(arguments: [false, true])
    func `A request is granted some round trips after most sentinels have reported the failover`(isFrozen: Bool) throws
    {
        let delays = try (0..<9).map { step -> Duration in
            let agreement = Duration.milliseconds(3_000 + 30 * step)
            let scenario = failover(isFrozen: isFrozen, agreedAt: agreement)
            scenario.run()
            return try #require(scenario.grant(of: 1)) - agreement
        }.sorted()
        #expect(delays[0] > .zero, "one sentinel is no majority")
        // Checks the median, since some simulated tasks are 40 ms late. A client that waited for its next attempt to
        // connect would take up to 250 ms.
        #expect(delays[4] < .milliseconds(50), "\(delays)")
    }

    @Test(arguments: [false, true])
    func `A request that is cancelled on its way to the new primary leaves the lock free`(isFrozen: Bool) throws {
        let agreement = Duration.seconds(3)
        let undisturbed = failover(isFrozen: isFrozen, agreedAt: agreement)
        undisturbed.run()
        let grant = try #require(undisturbed.grant(of: 1))
        // The steps are closest just before the grant, when the script is under way.
        for step in 1...16 {
            let scenario = failover(isFrozen: isFrozen, agreedAt: agreement)
            scenario.cancel(1, at: grant - (grant - agreement) * step * step / 256)
            scenario.want(by: 0, at: .seconds(4), waitLimit: .zero)
            scenario.run()
            #expect(scenario.grants.map(\.user) == [0, 2], "step \(step): \(scenario.denials)")
        }
    }

    @Test func `A cancellation ends the pause of a request whose cluster is down`() throws {
        let delays = try (0..<9).map { step -> Duration in
            let scenario = Scenario(processes: 1, lasting: .seconds(10), topology: .cluster, troubles: [.refusals])
            let cancellation = Duration.milliseconds(2_000 + 30 * step)
            scenario.want(by: 0, at: .zero)
            scenario.at(.seconds(1)) { scenario.redis.cluster.down = Set(scenario.redis.instances.indices) }
            scenario.want(by: 0, at: .milliseconds(1_100))
            scenario.cancel(1, at: cancellation)
            scenario.at(.seconds(4)) { scenario.redis.cluster.down = [] }
            scenario.run()
            return try #require(scenario.denial(of: 1)) - cancellation
        }.sorted()
        // The cluster also refuses to remove the cancelled request, and the caller waits `cleanupTimeout` for that.
        let limit = LockConfiguration().cleanupTimeout + .milliseconds(20)
        #expect(delays[0] >= .zero && delays[4] < limit, "\(delays)")
    }

    @Test func `Tokens follow the server's clock, whatever the last token was`() throws {
        let scenario = Scenario(processes: 1, lasting: .seconds(10))
        for time in [0, 2, 5] { scenario.want(by: 0, at: .seconds(time)) }
        scenario.want(by: 0, at: .milliseconds(5_100))
        scenario.want("b", by: 0, at: .milliseconds(5_200))
        scenario.run()
        let tokens = scenario.tokens.map { Int($0 - (scenario.tokens.first ?? 0)) }
        try #require(tokens.count == 5)
        // Tokens are microseconds. Counting on from the last one would be unsafe: between two grants another server may
        // have taken over, issued tokens, and been replaced by this one.
        #expect(tokens[1] > 1_900_000 && tokens[2] > 4_900_000)
        #expect(tokens[3] > tokens[2] + 90_000)
        #expect(tokens[4] > tokens[3])
    }

    @Test func `A holder whose lease has ended before its release arrived learns that the lease has expired`() {
        let scenario = Scenario(processes: 1, lasting: .seconds(10), troubles: [.requests, .refusals]) {
            $0.requestTimeout = .seconds(5)
        }
        scenario.want(by: 0, at: .zero, for: .seconds(3))
        scenario.at(.seconds(1)) { scenario.redis.stall(0, true) }
        scenario.at(.milliseconds(4_500)) { scenario.redis.stall(0, false) }
        scenario.run()
        let end = scenario.simulation.trace?.last { $0.contains("is given back") } ?? ""
        #expect(end.contains("expired"))
    }

    @Test func `A waiter whose connection was dropped in silence learns of its grant within some seconds`() throws {
        let scenario = Scenario(processes: 2, lasting: .seconds(60))
        scenario.want(by: 0, at: .zero, for: .seconds(2), ttl: .seconds(60))
        scenario.want(by: 1, at: .milliseconds(500), ttl: .seconds(60))
        scenario.at(.seconds(1)) {
            for link in scenario.simulation.storeProcesses[1].links { link.isCut = (true, true) }
        }
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 1])
        let grant = try #require(scenario.grant(of: 1))
        #expect(grant < .seconds(12))
    }

    @Test
    func
        `A waiter whose heartbeats are refused ends with the reason, instead of waiting for a lock that it cannot get`()
        throws
    {
        let scenario = Scenario(processes: 2, lasting: .seconds(20), troubles: [.requests, .refusals])
        scenario.want(by: 0, at: .zero, for: .seconds(8))
        scenario.want(by: 1, at: .milliseconds(500))
        scenario.at(.seconds(1)) { scenario.redis.instances[0].troubles.isFull = true }
        scenario.at(.seconds(15)) { scenario.redis.instances[0].troubles.isFull = false }
        scenario.run()
        #expect(try #require(scenario.denials[1]).contains("out of memory"))
    }

    @Test(arguments: [false, true])
    func `A write refusal for too few replicas is waited out only by requests with a wait limit`(
        _ isLimited: Bool
    ) throws {
        let scenario = Scenario(processes: 2, lasting: .seconds(60), troubles: [.requests, .refusals])
        scenario.want(by: 0, at: .zero, for: .seconds(1))
        // One claim waits in the queue when the replica disappears, the other one comes later.
        for time in [500, 5_000] {
            scenario.want(by: 1, at: .milliseconds(time), waitLimit: isLimited ? .seconds(50) : nil)
        }
        let refusal = "NOREPLICAS Not enough good replicas to write."
        scenario.at(.milliseconds(700)) { scenario.redis.instances[0].troubles.writeRefusal = refusal }
        scenario.at(.seconds(30)) { scenario.redis.instances[0].troubles.writeRefusal = nil }
        scenario.run()
        #expect(Set(scenario.grants.map(\.user)) == (isLimited ? [0, 1, 2] : [0]))
        #expect(scenario.denials.values.filter { $0.contains("too few replicas") }.count == (isLimited ? 0 : 2))
    }

    @Test func `The token of a lease of a day is known for as long as the lease lasts`() throws {
        let scenario = Scenario(processes: 2, lasting: .seconds(3 * 3_600))
        scenario.want(by: 0, at: .zero, for: .seconds(3 * 3_600), ttl: .seconds(24 * 3_600))
        let early = scenario.status(of: "a", by: 1, at: .seconds(10))
        let late = scenario.status(of: "a", by: 1, at: .seconds(2 * 3_600))
        scenario.run()
        #expect(early.withLock { $0 }?.holders.first?.token != nil)
        let holder = try #require(late.withLock { $0 }?.holders.first)
        #expect(holder.token != nil)
    }

    @Test func `The out-of-memory error does not advise eviction`() {
        let refusal = RESPError(text: "OOM command not allowed when used memory > 'maxmemory'.")
        let error = refusal.lockError(store: "redis://s", doing: "a script")
        #expect("\(error)".contains("out of memory"))
        #expect(!"\(error)".contains("evict"))
    }
}
