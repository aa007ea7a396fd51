import DistributedLocks
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks

/// Waiters that come, wait and leave, on a simulated server.
@Suite(.ownThread) struct QueueTests {
    /// Counts the commands of a waiter in thirty seconds; perhaps after another one with a short lease has been there
    /// for a moment.
    private func commandsOfWaiter(besideShortLease: Bool) -> Int {
        let scenario = Scenario(processes: 3, lasting: .seconds(60))
        scenario.want(by: 0, at: .zero, for: .seconds(50), ttl: .seconds(30))
        scenario.want(by: 1, at: .milliseconds(200), ttl: .seconds(30))
        if besideShortLease {
            scenario.want(by: 2, at: .milliseconds(500), ttl: .milliseconds(300), waitLimit: .milliseconds(300))
        }
        let commands = scenario.count(from: .seconds(12), to: .seconds(42)) { scenario.commands(of: 1) }
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 1])
        #expect(commands.value > 0)
        return commands.value
    }

    @Test func `A waiter sends heartbeats at the pace of its own lease`() {
        // A heartbeat every five seconds, or a little earlier.
        let commands = commandsOfWaiter(besideShortLease: false)
        #expect(commands <= 7)
        #expect(abs(commandsOfWaiter(besideShortLease: true) - commands) <= 1)
    }

    /// For how many milliseconds a lock is free whose holder has died; perhaps after the first of two waiters has left.
    private func freeTime(secondWaiterAt start: Duration, firstLeaves: Bool) -> Int {
        let scenario = Scenario(processes: 3, lasting: .seconds(20))
        scenario.want(by: 0, at: .zero, for: .seconds(20), ttl: .seconds(10))
        scenario.want(by: 1, at: .milliseconds(200), ttl: .seconds(10))
        scenario.want(by: 2, at: start, ttl: .seconds(10))
        scenario.kill(0, at: .milliseconds(2_900))
        if firstLeaves { scenario.cancel(1, at: .milliseconds(9_900)) }
        let freeTime = scenario.countFreeTime(of: "a")
        scenario.run()
        #expect(scenario.grants.map(\.user) == (firstLeaves ? [0, 2] : [0, 1, 2]))
        return freeTime.value
    }

    @Test func `A lock whose holder has died is granted when its lease ends, also if the first waiter leaves before`() {
        // Heartbeats of the second waiter come every three seconds: after one of these beginnings the next one is far
        // away.
        let starts = [400, 1_200, 2_000, 2_800].map { Duration.milliseconds($0) }
        #expect(starts.map { freeTime(secondWaiterAt: $0, firstLeaves: false) }.max() ?? 0 < 300)
        let longest = starts.map { freeTime(secondWaiterAt: $0, firstLeaves: true) }.max() ?? 0
        #expect(longest < 300)
    }

    /// When a lock that is released after three seconds is granted to the second waiter, whose predecessor was killed.
    private func grantBehindDeadWaiter(besidePattern: Bool) throws -> Duration {
        let scenario = Scenario(processes: 3, lasting: .seconds(20))
        scenario.want(by: 0, at: .zero, for: .seconds(3), ttl: .seconds(10))
        scenario.want(by: 1, at: .milliseconds(200), ttl: .seconds(10))
        scenario.want(by: 2, at: .milliseconds(400), ttl: .seconds(10))
        if besidePattern { scenario.send(["PSUBSCRIBE", "*"], at: .seconds(1)) }
        scenario.kill(1, at: .seconds(2))
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 2])
        return try #require(scenario.grant(of: 2))
    }

    @Test func `A waiter whose client is gone is passed over, whatever patterns another client listens to`() throws {
        #expect(try grantBehindDeadWaiter(besidePattern: false) < .milliseconds(3_300))
        let grant = try grantBehindDeadWaiter(besidePattern: true)
        #expect(grant < .milliseconds(3_300))
    }

    @Test
    func `A lock stays known when the hash beside its readers is evicted, and goes to the writer after the last one`()
        throws
    {
        let scenario = Scenario(processes: 3, lasting: .seconds(20), troubles: [.requests, .evictions])
        for process in 0...1 {
            scenario.want(
                "a",
                .shared,
                by: process,
                at: .milliseconds(200 * process),
                for: .seconds(4),
                ttl: .seconds(60)
            )
        }
        scenario.at(.seconds(1)) { scenario.redis.instances[0].evict(.init(word: "{a}:dlock:clients")) }
        let status = scenario.status(of: "a", by: 2, at: .milliseconds(1_500))
        scenario.want(by: 2, at: .seconds(2))
        scenario.run()
        #expect(status.withLock { $0 }?.holders.count == 2)
        #expect(scenario.losses.isEmpty)
        #expect(try #require(scenario.grant(of: 2)) < .milliseconds(4_400))
    }

    /// The server loses the queue of a lock after a second, with the waiters of one client.
    ///
    /// - Parameters:
    ///   - waiters: How many waiters there are.
    ///   - ttl: The lease of the waiters.
    ///   - release: When the holder releases the lock.
    /// - Returns: How many waiters were granted the lock after one that was behind them in the queue, and how many
    ///   commands the client sends from the loss of the queue until the release.
    private func rejoin(_ waiters: Int, ttl: Duration, release: Duration) -> (overtaken: Int, commands: Int) {
        let scenario = Scenario(
            processes: 2,
            lasting: .seconds(30),
            latency: .milliseconds(16),
            troubles: [.requests, .evictions]
        )
        scenario.want(by: 0, at: .zero, for: release, ttl: .seconds(10))
        for _ in 0..<waiters { scenario.want(by: 1, at: .milliseconds(300), ttl: ttl) }
        var queue: [String] = []
        scenario.at(.seconds(1)) {
            let server = scenario.redis.instances[0]
            if case .sortedSet(let set)? = server.keyspace.peek(.init(word: "{a}:dlock:queue"))?.value {
                queue = set.members.map(\.name.wordText)
            }
            for key in ["{a}:dlock:queue", "{a}:dlock:clients"] { server.evict(.init(word: key)) }
            scenario.simulation.checker.orderIsLost()
        }
        var users: [SimulatedUser] = []
        scenario.at(.seconds(29)) { users = scenario.simulation.users }
        let commands = scenario.count(from: .seconds(1), to: release) { scenario.commands(of: 1) }
        scenario.run()
        #expect(scenario.grants.count == waiters + 1)
        #expect(queue.count == waiters)
        let owners = scenario.grants.compactMap { users[$0.user].owner?.description }
        let order = owners.compactMap { queue.firstIndex(of: $0) }
        let overtaken = order.indices.count { index in order[..<index].contains { $0 > order[index] } }
        return (overtaken, commands.value)
    }

    @Test func `Waiters whose queue was lost rejoin together`() {
        let (overtaken, commands) = rejoin(60, ttl: .seconds(6), release: .seconds(5))
        #expect(commands < 20, "\(overtaken) waiters were overtaken")
    }

    @Test func `Waiters whose queue was lost keep their order`() {
        let (overtaken, _) = rejoin(100, ttl: .milliseconds(600), release: .milliseconds(2_200))
        #expect(overtaken == 0)
    }
}
