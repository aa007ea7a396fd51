import DistributedLocks
import DistributedLocksTesting
import HistoryChecking
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks

/// Waiters whose clients have crashed or stopped must not delay the living ones, however long their leases are. Redis
/// takes a waiter for alive while its client listens (is subscribed to its channel) and sends heartbeats.
///
/// A `Scenario` runs client processes against fake servers in simulated time. `want` has the process `by` request a
/// lock ("a" by default) `at` a time, and hold it `for` a time. Each request is a "user", numbered from 0 in the order
/// of their start. `grant(of:)` is the time of a user's grant, and `longestScript` counts the commands of the longest
/// Lua script.
@Suite(.ownThread) struct QueueCrashTests {
    private static let day = Duration.seconds(86_400)

    @Test func `A writer that has crashed keeps no reader out, whatever its lease`() throws {
        let scenario = Scenario(processes: 4, lasting: .seconds(10))
        scenario.want("a", .shared, by: 0, at: .zero, for: .seconds(8))
        scenario.want(by: 1, at: .milliseconds(200), ttl: Self.day)
        scenario.kill(1, at: .seconds(1))
        scenario.want("a", .shared, by: 2, at: .milliseconds(1_100), waitLimit: .zero)
        scenario.want("a", .shared, by: 3, at: .milliseconds(1_200))
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 2, 3])
        #expect(try #require(scenario.grant(of: 3)) < .milliseconds(1_300))
    }

    /// A program with the holder and 120 waiters crashes after a second. Another client wants the lock, before it is
    /// free or after.
    private func crowd(wantedAt time: Duration, waitLimit: Duration? = nil, isForced: Bool = false) -> Scenario {
        let scenario = Scenario(processes: 3, lasting: .seconds(20), troubles: [.requests, .operators])
        scenario.want(by: 0, at: .zero, for: .seconds(15), ttl: isForced ? Self.day : .seconds(4))
        for _ in 0..<120 { scenario.want(by: 0, at: .milliseconds(200), ttl: Self.day) }
        scenario.kill(0, at: .seconds(1))
        scenario.want(by: 1, at: time, waitLimit: waitLimit)
        if isForced { scenario.act(2, at: .seconds(2)) { $0.inspect("a", isForced: true) } }
        scenario.run()
        #expect(scenario.redis.work.longestScript < 1_000)
        return scenario
    }

    @Test func `A crowd that has crashed does not hold up the next client`() throws {
        // The lease of the holder began anew at the latest when it crashed.
        let afterLease = crowd(wantedAt: .milliseconds(1_500))
        #expect(try #require(afterLease.grant(of: 121)) < .milliseconds(5_100))
        let afterForce = crowd(wantedAt: .milliseconds(1_500), isForced: true)
        #expect(try #require(afterForce.grant(of: 121)) < .milliseconds(2_100))
        let withoutWaiting = crowd(wantedAt: .seconds(6), waitLimit: .zero)
        #expect(withoutWaiting.grant(of: 121) != nil, "\(withoutWaiting.denials[121] ?? "")")
    }

    @Test func `A waiter that has crashed does not decide on the number of permits`() {
        let scenario = Scenario(processes: 3, lasting: .seconds(20))
        scenario.want("a", .permit(of: 1), by: 0, at: .zero, for: .seconds(15), ttl: .seconds(1))
        scenario.want("a", .permit(of: 1), by: 1, at: .milliseconds(200), ttl: Self.day)
        scenario.kill(1, at: .seconds(1))
        scenario.kill(0, at: .seconds(1))
        scenario.want("a", .permit(of: 2), by: 2, at: .seconds(3))
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 2], "\(scenario.denials)")
    }

    @Test func `Behind a first waiter that has crashed, the second one watches another program's lock`() throws {
        let scenario = Scenario(processes: 2, lasting: .seconds(20), troubles: [.requests, .operators])
        scenario.send(["SET", "a", "token of another program"], at: .milliseconds(100))
        scenario.want(by: 0, at: .milliseconds(200), ttl: Self.day)
        scenario.want(by: 1, at: .milliseconds(400), ttl: Self.day)
        scenario.kill(0, at: .seconds(1))
        scenario.send(["DEL", "a"], at: .milliseconds(1_500))
        scenario.run()
        #expect(try #require(scenario.grant(of: 1)) < .milliseconds(1_600))
    }

    @Test func `A waiter that has crashed is not shown`() throws {
        let scenario = Scenario(processes: 4, lasting: .seconds(10))
        scenario.want(by: 0, at: .zero, for: .seconds(8))
        scenario.want(by: 1, at: .milliseconds(200), ttl: Self.day)
        scenario.want(by: 2, at: .milliseconds(400), ttl: Self.day)
        scenario.kill(1, at: .seconds(1))
        let status = scenario.status(of: "a", by: 3, at: .milliseconds(1_100))
        var living: OwnerID?
        scenario.at(.seconds(9)) { living = scenario.simulation.users[2].owner }
        scenario.run()
        #expect(try #require(status.withLock { $0 }).waiters.map(\.owner) == [living])
    }

    @Test func `Waiters that have been stopped for fifteen seconds cost the next one nothing`() throws {
        let scenario = Scenario(processes: 7, lasting: .seconds(60))
        scenario.want(by: 0, at: .zero, for: .seconds(25))
        for process in 1...5 {
            scenario.want(by: process, at: .milliseconds(200 * process), ttl: Self.day)
            scenario.act(process, at: .seconds(9)) { $0.pause(for: .seconds(30)) }
        }
        scenario.want(by: 6, at: .seconds(2), ttl: Self.day)
        scenario.run()
        #expect(try #require(scenario.grant(of: 6)) < .milliseconds(25_200))
        #expect(
            scenario.grants.map(\.user).starts(with: [0, 6]) && scenario.grants.count == 7,
            "those that go on wait again"
        )
    }

    /// Eight waiters are killed while the server believes that they listen. The next one waits behind them.
    private func silentCrowd(changes: [(String, String)] = []) -> Scenario {
        let scenario = Scenario(processes: 10, lasting: .seconds(60), changes: changes)
        scenario.want(by: 0, at: .zero, for: .seconds(3))
        for process in 1...8 {
            scenario.want(by: process, at: .milliseconds(100 * process))
            scenario.killUnnoticed(process, at: .seconds(2))
        }
        scenario.want(by: 9, at: .seconds(1))
        scenario.at(.seconds(2)) { scenario.simulation.checker.record(.faultsEnded) }
        return scenario
    }

    @Test func `Silently dead waiters cost one lease in total, and the checker detects one lease for each`()
        throws
    {
        let scenario = silentCrowd()
        scenario.run()
        #expect(try #require(scenario.grant(of: 9)) < .milliseconds(7_200))
        // Patches the Lua scripts so that a silent waiter counts as alive for a day. The checker must notice the delay.
        let flawed = silentCrowd(changes: [("math.min(math.max(ttl, 300), 15000)", "86400000")])
        flawed.simulation.run()
        #expect(flawed.simulation.violation?.contains("#9 waits for a, which has had no holder for") == true)
    }

    @Test func `A waiter that listens, and sends a heartbeat every five seconds, is not passed over`() {
        let scenario = Scenario(processes: 4, lasting: .seconds(60))
        scenario.want(by: 0, at: .zero, for: .seconds(40))
        for process in 1...3 { scenario.want(by: process, at: .milliseconds(200 * process), ttl: Self.day) }
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 1, 2, 3])
    }
}
