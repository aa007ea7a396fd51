import DistributedLocks
import DistributedLocksTesting
import Synchronization
import Testing

@Suite struct SimulatedProcessTests {
    @Test func `A timer fires although the clock stood still when it would have been due`() {
        let simulation = Simulation(seed: 1)
        let process = SleepingProcess(simulation, ManualClock())
        simulation.after(.zero) { process.sleep(for: .seconds(1)) }
        simulation.after(.milliseconds(500)) { process.clock.stop(for: .seconds(5), at: simulation.now) }
        simulation.after(.seconds(5)) { #expect(!process.isAwake) }
        simulation.after(.seconds(20)) {
            #expect(process.isAwake)
            simulation.hasEnded = true
        }
        simulation.run()
    }
}

/// A process with a task that sleeps.
private final class SleepingProcess: SimulatedProcess {
    private final class Flag: Sendable {
        let isSet = Mutex(false)
    }

    private let time: ManualClock
    private let flag = Flag()

    init(_ simulation: Simulation, _ time: ManualClock) {
        self.time = time
        super.init(simulation, clock: SimulatedClock(), time: time, servers: 0, loop: nil)
    }

    var isAwake: Bool { flag.isSet.withLock { $0 } }

    func sleep(for duration: Duration) {
        let clock = time.leaseClock
        Task(executorPreference: threads) { [flag] in
            try? await clock.sleep(for: duration)
            flag.isSet.withLock { $0 = true }
        }
    }

    override func end() { drain() }
}
