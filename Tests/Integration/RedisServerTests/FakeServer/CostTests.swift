import DistributedLocks
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks

/// Bounds on the work that lock requests cause in Redis: commands, bytes, and steps (commands that Lua scripts run).
/// The cost must not grow with earlier requests, dead waiters, or the size of another program's value.
///
/// A `Scenario` runs client processes against fake servers in simulated time. `want` has the process `by` request a
/// lock ("a" by default) `at` a time, and hold it `for` a time. Each request is a "user", numbered from 0 in the order
/// of their start. `count` measures by how much a counter grows between two times, and `send` is a command of another
/// program.
@Suite(.ownThread) struct CostTests {
    /// Lets requests time out during a stall of the server. The client withdraws (releases) them after the stall.
    ///
    /// - Returns: How many bytes of replies scripts read for the withdrawals, and for a lock that is taken and released
    ///   afterwards.
    private func outage(of requests: Int) -> (withdrawals: Int, cycle: Int) {
        let scenario = Scenario(processes: 2, lasting: .seconds(16), troubles: [.requests, .refusals])
        scenario.want("b", by: 1, at: .zero)
        scenario.at(.seconds(1)) { scenario.redis.stall(0, true) }
        for _ in 0..<requests { scenario.want(by: 1, at: .seconds(2), waitLimit: .milliseconds(500)) }
        scenario.at(.seconds(5)) { scenario.redis.stall(0, false) }
        scenario.want(by: 0, at: .seconds(13))
        let withdrawals = scenario.count(from: .seconds(4), to: .seconds(12)) { scenario.redis.work.readBytes }
        let cycle = scenario.count(from: .seconds(12), to: .seconds(15)) { scenario.redis.work.readBytes }
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, requests + 1])
        return (withdrawals.value, cycle.value)
    }

    @Test func `A withdrawal costs the same whatever the number of withdrawals before`() {
        let (few, many) = (outage(of: 40), outage(of: 80))
        // Twice the requests may cost twice as much. Quadratic growth would cost four times as much.
        #expect(many.withdrawals < few.withdrawals * 3)
        #expect(many.cycle < few.cycle * 3 / 2)
    }

    /// What a client does with a lock whose key holds a large string of another program. `ask` does not wait.
    enum Operation: String, CaseIterable {
        case ask, wait, read, takeByForce
    }

    @Test(arguments: Operation.allCases)
    func `Of a name that is a large string, a client is sent no more than it needs`(_ operation: Operation) {
        let scenario = Scenario(processes: 1, lasting: .seconds(6), troubles: [.requests, .operators])
        scenario.send(["SET", "a", String(repeating: "x", count: 100_000)], at: .milliseconds(100))
        switch operation {
        case .ask: scenario.want(by: 0, at: .seconds(1), waitLimit: .zero)
        case .wait: scenario.want(by: 0, at: .seconds(1), waitLimit: .seconds(1))
        case .read: scenario.act(0, at: .seconds(1)) { $0.inspect("a", isForced: false) }
        case .takeByForce: scenario.act(0, at: .seconds(1)) { $0.inspect("a", isForced: true) }
        }
        let bytes = scenario.count(from: .milliseconds(900), to: .seconds(3)) { scenario.redis.work.sentBytes }
        scenario.send(["DEL", "a"], at: .milliseconds(3_100))
        scenario.want(by: 0, at: .milliseconds(3_500))
        scenario.run()
        #expect(scenario.grants.count == 1)
        #expect(bytes.value < 10_000)
    }

    @Test func `A name whose value is larger than a reply may be does not end the connection`() {
        let scenario = Scenario(processes: 1, lasting: .seconds(15), troubles: [.requests, .operators]) {
            $0.limits.replyBytes = 50_000
        }
        scenario.send(["SET", "a", String(repeating: "x", count: 100_000)], at: .milliseconds(100))
        scenario.want("b", by: 0, at: .milliseconds(200), for: .seconds(12))
        scenario.want(by: 0, at: .seconds(1), waitLimit: .seconds(8))
        // One connection is that of the program which has set the value. A reconnection would add a third.
        var connections: Set<Int> = []
        for second in 1...10 {
            scenario.at(.seconds(second)) { connections.formUnion(scenario.redis.instances[0].connections.keys) }
        }
        scenario.send(["DEL", "a"], at: .seconds(13))
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0])
        #expect(scenario.losses.isEmpty)
        #expect(connections.count <= 2)
    }

    @Test func `The length of a hand-over is bounded, whatever the number of dead waiters`() throws {
        let scenario = Scenario(processes: 3, lasting: .seconds(10))
        scenario.want(by: 0, at: .zero, for: .seconds(3), ttl: .seconds(30))
        for _ in 0..<300 { scenario.want(by: 1, at: .milliseconds(200), ttl: .seconds(30)) }
        scenario.kill(1, at: .seconds(2))
        scenario.want(by: 2, at: .milliseconds(2_500), ttl: .seconds(30))
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 301])
        #expect(try #require(scenario.grant(of: 301)) < .milliseconds(3_500))
        #expect(scenario.redis.work.longestScript < 1_000)
    }

    @Test func `A holder reads its lock once a second, however often the key changes`() {
        let scenario = Scenario(processes: 1, lasting: .seconds(8), troubles: [.requests, .operators])
        scenario.want(by: 0, at: .zero, for: .seconds(7), ttl: .seconds(60))
        for step in 0..<150 { scenario.send(["PEXPIRE", "a", "60000"], at: .milliseconds(1_000 + 20 * step)) }
        let commands = scenario.count(from: .seconds(1), to: .seconds(4)) { scenario.commands(of: 0) }
        scenario.run()
        #expect(scenario.losses.isEmpty)
        // Each read of the lock takes two commands.
        #expect((2...8).contains(commands.value))
    }

    @Test(arguments: [false, true])
    func `A renewal is one request and a few steps of the server, also while others wait`(_ isAwaited: Bool) {
        let scenario = Scenario(processes: 2, lasting: .seconds(10))
        scenario.want(by: 0, at: .zero, for: .seconds(9), ttl: .seconds(9))
        if isAwaited { scenario.want(by: 1, at: .milliseconds(200), ttl: .seconds(60)) }
        // One renewal, and no heartbeat.
        let commands = scenario.count(from: .milliseconds(2_500), to: .milliseconds(4_500)) { scenario.commands(of: 0) }
        let steps = scenario.count(from: .milliseconds(2_500), to: .milliseconds(4_500)) { scenario.redis.work.steps }
        scenario.run()
        // The second command, `CLIENT CACHING`, has the server report the next change of the lock.
        #expect(commands.value == 2)
        #expect((1...4).contains(steps.value))
    }

    /// Lets waiters with this lease join a queue and be served. `changes` are text replacements in the Lua scripts.
    ///
    /// - Returns: The grants, all that the keys have held, and the steps of the server for one join and one hand-over.
    private func queue(_ ttl: Duration, changes: [(String, String)]) -> (story: [String], steps: [Int]) {
        let scenario = Scenario(processes: 4, lasting: .seconds(5), changes: changes)
        for user in 0..<4 {
            scenario.want(
                by: user,
                at: .milliseconds(200 * user),
                for: .milliseconds(700),
                ttl: user == 2 ? .seconds(60) : ttl
            )
        }
        var story: [String] = []
        for step in 1..<100 {
            scenario.at(.milliseconds(30 * step)) {
                let keyspace = scenario.redis.instances[0].keyspace
                story += keyspace.keys.map { "\($0.wordText): \(String(describing: keyspace.peek($0)))" }
            }
        }
        let steps = [590, 690].map { start in
            scenario.count(from: .milliseconds(start), to: .milliseconds(start + 50)) { scenario.redis.work.steps }
        }
        scenario.run()
        #expect(scenario.grants.map(\.user) == [0, 1, 2, 3])
        return (story + scenario.grants.map { "\($0)" }, steps.map(\.value))
    }

    @Test(arguments: [Duration.seconds(3), .seconds(30), .seconds(7_200)])
    func `The fast paths for a join and a hand-over behave like the general paths`(_ ttl: Duration) {
        let usual = queue(ttl, changes: [])
        // These replacements turn the fast paths off.
        let general = queue(
            ttl,
            changes: [("not grace_left and join() or ", ""), ("local head = found", "local head = false and found")]
        )
        #expect(usual.story == general.story)
        if ttl == .seconds(30) { #expect(usual.steps == [11, 11] && general.steps[0] > 11) }
    }

    @Test func `Heartbeats take a few steps of the server`() {
        let scenario = Scenario(processes: 3, lasting: .seconds(20))
        scenario.want(by: 0, at: .zero, for: .seconds(19), ttl: .seconds(90))
        scenario.want(by: 1, at: .milliseconds(200), ttl: .seconds(60))
        let first = scenario.count(from: .seconds(3), to: .milliseconds(5_300)) { scenario.redis.work.steps }
        scenario.want(by: 2, at: .seconds(6), ttl: .seconds(60))
        // The first waiter sends one or two heartbeats, the second one too.
        let both = scenario.count(from: .milliseconds(7_500), to: .seconds(12)) { scenario.redis.work.steps }
        scenario.run()
        #expect((1...9).contains(first.value))
        #expect((1...20).contains(both.value))
    }

    @Test func `Locks whose keys are deleted at once are read together`() {
        let names = (0..<50).map { "k\($0)" }
        let scenario = Scenario(processes: 1, lasting: .seconds(5), troubles: [.requests, .operators])
        for name in names { scenario.want(name, by: 0, at: .zero, for: .seconds(2)) }
        scenario.send(["DEL"] + names, at: .milliseconds(800))
        let commands = scenario.count(from: .milliseconds(800), to: .milliseconds(900)) { scenario.commands(of: 0) }
        scenario.run()
        #expect(scenario.losses.count == names.count)
        #expect(commands.value <= 10)
    }
}
