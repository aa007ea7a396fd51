import DistributedLocks
import DistributedLocksTesting
import HistoryChecking
import Testing

/// The Swift code of docs/stores.md as it was at 712338d. It stays as it is: stores are tested with it.
@Suite struct TestingPromises {
    private let server = OwnerID(from: .system).description

    @Test(arguments: StoreConformance.checks)
    func conforms(to check: ConformanceCheck) async throws {
        let outcome = try await check.run(on: StoreFixture { try await MyStore(connectingTo: server) })
        #if compiler(>=6.3)
            if case .skipped(let reason) = outcome { try Test.cancel("\(reason)") }
        #endif
    }

    @Test func `Time and faults are the test's own`() async throws {
        let clock = ManualClock()
        let store = FaultyStore(MemoryStore(clock: clock.leaseClock, lifetime: .expiring(.seconds(1)...(.seconds(60)))))
        let lock = try LockService(store).lock("reports")

        let work = Task { try await lock.withLock { _ in try await clock.sleep(for: .seconds(3_600)) } }
        await clock.advance(by: .seconds(300))  // renewed every ten seconds, held all the time

        try store.keepInjecting(.lostRequest, into: [.renew])
        await clock.advance(by: .seconds(60))
        await #expect(throws: LockError.lost(lock.name, .expired)) { try await work.value }
    }

    @Test func `A history is checked`() async throws {
        let service = LockService(MemoryStore())
        let history = LockHistory(LockPromises(isFIFO: true, livenessLimit: .seconds(30)), clock: service.clock)

        let id = history.ask(process: "a", name: "reports")
        let lease = try await service.lock("reports").acquire(onQueued: { _ in history.record(.queued(id)) })
        history.grant(id, lease)
        // ...
        history.release(id)
        await lease.release()
        history.record(.released(id))

        history.finish()
        #expect(history.violations.isEmpty, "\(history.timeline)")
    }

    @Test func `A store is simulated, and a story that fails is told with less`() throws {
        let simulation = MySimulation(seed: 17, isTraced: true)
        simulation.run()
        #expect(simulation.violation == nil, "\(simulation.trace ?? [])")

        let failed = MySimulation(SimulatedStory(seed: 17, processes: 3, requests: 5))
        failed.run()
        let shrunk = StoryShrinker().shrink(failed.toldStory) { story in
            let simulation = MySimulation(story)
            simulation.run()
            return simulation.violation.map { StoryFailure(simulation.toldStory, $0) }
        }
        #expect(shrunk?.failure.story.processes == 2)
    }
}

/// A simulation of another package: it fails if two processes or more are in it.
final class MySimulation: Simulation {
    init(_ story: SimulatedStory) {
        super.init(seed: story.seed)
        self.story = story
    }

    override init(seed: UInt64, isTraced: Bool = false) {
        super.init(seed: seed, isTraced: isTraced)
    }

    override func run() {
        after(.seconds(1)) {
            if self.story.processes > 1 { self.violate("there are \(self.story.processes)") }
            self.hasEnded = true
        }
        super.run()
    }
}
