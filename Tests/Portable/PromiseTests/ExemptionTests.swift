import DistributedLocks
import DistributedLocksTesting
import KubernetesLocks
import Logging
import PostgresLocks
import RedisLocks
import Testing
import ZooKeeperLocks

/// Old code for the entries of Tests/API/promised/changed.txt.
@Suite struct ExemptionTests {
    @Test func `ZooKeeper's limits accept at least the former frames`() {
        #expect(
            ZooKeeperLimits().frameLength >= 4 << 20 && ZooKeeperLimits(frameLength: 4 << 20).frameLength == 4 << 20
        )
    }

    @Test func `Timeouts can be set, and a configuration with the default ones equals a new one`() throws {
        func check<Configuration: Hashable>(_ usual: Configuration, _ path: WritableKeyPath<Configuration, Duration>) {
            var configuration = usual
            configuration[keyPath: path] *= 2
            #expect(configuration != usual && configuration[keyPath: path] == .seconds(10))
            configuration[keyPath: path] = .seconds(5)
            #expect(Set([configuration, usual]).count == 1)
        }
        let postgres = try PostgresConfiguration(url: "postgres://user@db/locks")
        check(postgres, \.requestTimeout)
        check(postgres, \.connectTimeout)
        check(RedisConfiguration(), \.requestTimeout)
        check(RedisConfiguration(), \.connectTimeout)
        check(ZooKeeperConfiguration(), \.requestTimeout)
        check(KubernetesConfiguration(), \.requestTimeout)
    }

    @Test func `A memory store has the system's wall clock, or the given one`() async throws {
        let (name, time, before) = (try LockName("a"), UnixTime(microseconds: 7), WallClock.system.now)
        let store = MemoryStore(clock: ManualClock().leaseClock, lifetime: .process, wallClock: WallClock { time })
        #expect(try await store.note(of: name).storeTime == time && store.clock.now.offset == .zero)
        #expect(try await MemoryStore().note(of: name).storeTime.microseconds >= before.microseconds)
    }

    @Test func `Stores on servers need no group, and their executors run tasks`() async throws {
        let logger = Logger(label: "old")
        let redis = try RedisStore(
            RedisConfiguration(url: "redis://127.0.0.1:1"),
            clock: .continuous,
            random: .system,
            logger: logger
        )
        let zooKeeper = try ZooKeeperStore(
            ZooKeeperConfiguration(url: "zookeeper://127.0.0.1:1"),
            clock: .continuous,
            random: .system,
            logger: logger
        )
        await redis.close()
        await zooKeeper.close()
        for executor in [redis.executor, zooKeeper.executor] {
            #expect(await Task(executorPreference: executor) { executor != nil }.value)
        }
    }

    @Test func `Stories can be read, changed and shrunk`() {
        let simulation = Simulation(seed: 1)
        simulation.story.processes = 4
        var failure = StoryFailure(simulation.story, "broken")
        failure.story.seed = 2
        #expect(simulation.plannedRun.processes == 4 && failure.run.seed == 2)
        let shrunk = StoryShrinker().shrink(failure.story) { $0.processes > 1 ? StoryFailure($0, "broken") : nil }
        #expect(shrunk?.failure.story.processes == 2)
    }

    @Test func `Options and the wall clock of a configuration are as before`() {
        let options = LockOptions(ttl: nil, holdAtLeast: nil, holdAtMost: nil, reentrant: true, label: "a")
        #expect(options.reentrant && !options.cancelsWaitOnShutdown)
        var configuration = LockConfiguration()
        let before = WallClock.system.now
        #expect(configuration.wallClock.now.microseconds >= before.microseconds)
        configuration.wallClock = WallClock { UnixTime(microseconds: 7) }
        #expect(configuration.wallClock.now.microseconds == 7)
    }
}
