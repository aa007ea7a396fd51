import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisFake

/// A client polls the sentinels for the current primary, so that it also follows a failover whose announcement it has
/// missed. The polling must stay cheap.
///
/// A `Scenario` runs client processes against fake servers in simulated time. `want` has the process `by` request a
/// lock ("a" by default) `at` a time, and hold it `for` a time. Each request is a "user", numbered from 0 in the order
/// of their start. `count` measures by how much a value grows between two times.
@Suite struct SentinelCheckTests {
    @Test func `A primary that the sentinels replace without a message is left within a second`() {
        let scenario = Scenario(processes: 1, lasting: .seconds(8), topology: .sentinel)
        scenario.want(by: 0, at: .zero, for: .seconds(6))
        scenario.at(.milliseconds(2_500)) {
            scenario.redis.onPromotion = nil
            scenario.redis.promote(1)
            for sentinel in scenario.redis.sentinels { sentinel.sentinel?.primary = 1 }
        }
        let (old, new) = (scenario.redis.instances[0], scenario.redis.instances[1])
        let left = scenario.count(from: .milliseconds(2_499), to: .milliseconds(3_550)) { -old.connections.count }
        let joined = scenario.count(from: .milliseconds(2_499), to: .milliseconds(3_550)) { new.connections.count }
        scenario.at(.seconds(4)) { scenario.redis.follow(0, 1) }
        scenario.run()
        #expect(left.value == 1 && joined.value == 1 && scenario.losses.isEmpty)
    }

    @Test func `A primary whose replacement a sentinel announces is left at once, before the next poll`() {
        let scenario = Scenario(processes: 1, lasting: .seconds(8), topology: .sentinel)
        scenario.want(by: 0, at: .zero, for: .seconds(6))
        // The client polls shortly after each full second.
        scenario.at(.milliseconds(2_500)) {
            scenario.redis.onPromotion = nil
            scenario.redis.promote(1)
            for sentinel in scenario.redis.sentinels { sentinel.learnPrimary() }
        }
        let old = scenario.redis.instances[0]
        let left = scenario.count(from: .milliseconds(2_499), to: .milliseconds(2_600)) { -old.connections.count }
        scenario.at(.seconds(4)) { scenario.redis.follow(0, 1) }
        scenario.run()
        #expect(left.value == 1)
        #expect(scenario.losses.isEmpty)
    }

    @Test func `A client asks a sentinel once a second, and for its peers every ten seconds`() {
        let scenario = Scenario(processes: 1, lasting: .seconds(14), topology: .sentinel)
        scenario.want(by: 0, at: .zero)
        let commands = scenario.count(from: .milliseconds(2_500), to: .milliseconds(12_500)) {
            scenario.redis.sentinels[0].connections.values.reduce(0) { $0 + $1.commands }
        }
        scenario.run()
        #expect(commands.value == 10 + 5)
    }

    @Test func `The first poll of the sentinels needs no commands beyond the handshake`() {
        let scenario = Scenario(processes: 1, lasting: .seconds(2), topology: .sentinel)
        scenario.want(by: 0, at: .zero)
        let commands = scenario.count(from: .zero, to: .milliseconds(900)) {
            scenario.redis.sentinels.flatMap(\.connections.values).reduce(0) { $0 + $1.commands }
        }
        scenario.run()
        // For each sentinel: HELLO, three subscriptions and five questions.
        #expect(commands.value == 3 * 9)
        #expect(scenario.grants.count == 1)
    }
}
