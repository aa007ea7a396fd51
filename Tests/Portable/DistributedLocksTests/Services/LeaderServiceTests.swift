import DistributedLocksTesting
import InMemoryLogging
import Logging
import ServiceLifecycle
import Testing

@testable import DistributedLocks

@Suite struct LeaderServiceTests {
    enum Ending: CaseIterable {
        case returns, fails, resigns
    }

    private struct Worker: Service {
        let events: Recorder<String>

        func run() async {
            events.add("started")
            try? await gracefulShutdown()
            events.add(Task.isCancelled ? "cancelled" : "shut down")
        }
    }

    private let clock = ManualClock()
    private let logs = InMemoryLogHandler()
    private let store: FaultyStore
    private let locks: LockService
    /// When the bodies began, in seconds.
    private let starts = Recorder<Int64>()
    private let denial = LockError.denied(store: "s", reason: "no")

    init() {
        store = FaultyStore(MemoryStore(clock: clock.leaseClock))
        locks = LockService(store, configuration: .testing(logs))
    }

    private var warnings: [String] { logs.entries.filter { $0.level >= .warning }.map { "\($0.message)" } }

    /// By default the body works until it is cancelled.
    private func start(cancels: Bool = true, _ work: (@Sendable (Leadership) async throws -> Void)? = nil) async throws
        -> RunningService
    {
        let leader = try LeaderService(locks.election("e"), cancelsBodyOnShutdown: cancels) { leadership in
            starts.add(clock.now.offset.components.seconds)
            guard let work else { return try await clock.sleep(for: .seconds(100_000)) }
            try await work(leadership)
        }
        return try await RunningService(leader, on: clock)
    }

    @Test func `A standby and a leader end quietly, and the next candidate leads`() async throws {
        let leader = try await start()
        let standby = try await start()
        let successor = try await start()
        #expect(await standby.shutDown() == .returned)
        #expect(starts.count == 1)
        #expect(await leader.shutDown() == .returned)
        #expect(starts.count == 2)
        #expect(await successor.cancel() == .returned)
        #expect(try await locks.list().isEmpty)
        #expect(warnings.isEmpty)
    }

    @Test func `A body that handles the shutdown leads until it has finished`() async throws {
        let leader = try await start(cancels: false) { _ in
            try await gracefulShutdown()
            try await clock.sleep(for: .seconds(5))
        }
        let standby = try await start()
        #expect(await leader.shutDown() == nil)
        await clock.advance(by: .seconds(5))
        #expect(await leader.end == .returned)
        #expect(starts.all == [0, 5])
        #expect(await standby.shutDown() == .returned)
    }

    @Test(arguments: Ending.allCases)
    func `Short terms are followed by growing pauses`(_ ending: Ending) async throws {
        let leader = try await start { leadership in
            if starts.count == 8 { try await clock.sleep(for: .seconds(60)) }
            if ending == .fails { throw denial }
            if ending == .resigns { await leadership.resign() }
        }
        await clock.advance(by: .seconds(185))
        #expect(starts.all == [0, 1, 3, 7, 15, 31, 63, 123, 184])
        #expect(warnings.count == (ending == .fails ? 9 : 0))
        #expect(try await locks.status(of: "e").isIdle)
        #expect(await leader.shutDown() == .returned)
    }

    @Test func `A candidate outlasts an outage and a loss`() async throws {
        try store.keepInjecting(.lostRequest, into: [.acquire])
        let leader = try await start()
        await clock.advance(by: .seconds(5))
        store.heal()
        await clock.advance(by: .seconds(1))
        #expect(starts.count == 1)
        _ = try await locks.forceRelease("e")
        await clock.advance(by: .seconds(1))
        #expect(starts.count == 2)
        #expect(await leader.shutDown() == .returned)
    }

    @Test func `Each term gets a new service, which is told of the shutdown`() async throws {
        let events = Recorder<String>()
        let leader = try LeaderService(eachTermOf: locks.election("e")) { _ in
            // A group can run only once.
            ServiceGroup(services: [Worker(events: events)], logger: locks.configuration.logger)
        }
        let running = try await RunningService(leader, on: clock)
        #expect(await clock.settle { events.all == ["started"] })
        _ = try await locks.forceRelease("e")
        #expect(await clock.settle { events.count == 2 })
        await clock.advance(by: .seconds(1))
        #expect(await clock.settle { events.count == 3 })
        _ = await running.shutDown()
        #expect(await clock.settle { await running.end == .returned })
        #expect(events.all == ["started", "cancelled", "started", "shut down"])
        #expect(try await locks.list().isEmpty)
    }

    @Test(arguments: [true, false])
    func `A group shuts down without an error, wherever its locks are listed`(_ areLocksFirst: Bool) async throws {
        let leader = try LeaderService(locks.election("e")) { _ in
            starts.add(0)
            try await clock.sleep(for: .seconds(100_000))
        }
        let job = try PeriodicJobService(locks.lock("job"), each: .day) { _ in starts.add(0) }
        let services: [any Service] = areLocksFirst ? [locks, leader, leader, job] : [leader, leader, job, locks]
        let group = ServiceGroup(services: services, logger: locks.configuration.logger)
        let run = Task { try await group.run() }
        #expect(await clock.settle { starts.count == 2 })
        await group.triggerGracefulShutdown()
        try await run.value
    }
}
