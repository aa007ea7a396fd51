import DistributedLocks
import DistributedLocksTesting
import HistoryChecking

/// A small simulation for tests of the tools: a server that lends a lock for a second, and users that do not look at
/// their clocks, so that two of them rely on the lock if one stands still for too long.
final class ToySimulation: Simulation {
    private var history = HistoryChecker()
    private var requests = 0
    /// The request that the server knows as holder, and when its lease expires.
    private var holder: (request: Int, end: Int64)?

    init(_ plannedRun: SimulatedRun, isTraced: Bool = false) {
        super.init(seed: plannedRun.seed, isTraced: isTraced)
        self.plannedRun = plannedRun
    }

    override func run() {
        for _ in 0..<plannedRun.processes {
            _ = SimulatedProcess(self, clock: SimulatedClock(), time: ManualClock(), servers: 1, loop: nil)
        }
        request()
        for trouble in plannedRun.troubles.sorted() { disturb(trouble) }
        after(.seconds(20)) { self.hasEnded = true }
        super.run()
    }

    private func record(_ kind: LockEvent.Kind) {
        let event = LockEvent(kind, at: .nanoseconds(now))
        note("\(event.kind)")
        history.take(event)
        if let violation = history.takeViolations().first { violate("\(violation)") }
    }

    /// Users ask again and again.
    private func request() {
        after(time(.zero ... .milliseconds(800))) {
            guard self.mayRequest(), let process = self.choice(self.processes) else { return }
            process.schedule(.zero) { self.ask(process) }
            self.request()
        }
    }

    private func ask(_ process: SimulatedProcess) {
        requests += 1
        let request = requests
        record(.asked(request, process: "p\(process.number)", name: "a", mode: .exclusive, .none))
        if let holder, holder.end > now { return record(.denied(request, reason: "busy")) }
        holder = (request, now + 1_000_000_000)
        record(.granted(request, FencingToken(rawValue: UInt64(request))))
        process.schedule(time(.zero ... .milliseconds(900))) {
            self.record(.releasing(request))
            self.record(.released(request))
            if self.holder?.request == request { self.holder = nil }
        }
    }

    private func disturb(_ trouble: String) {
        after(time(.zero ... .seconds(3))) {
            guard self.mayFail(), let process = self.choice(self.processes) else { return }
            if trouble == "pauses" { process.pause(for: self.time(.zero ... .seconds(3))) }
            self.disturb(trouble)
        }
    }
}
