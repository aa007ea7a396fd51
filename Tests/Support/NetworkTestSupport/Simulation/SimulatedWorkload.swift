import DistributedLocks
import DistributedLocksTesting
import Logging
import NIOCore
import Workload

/// Drives the `Workload` of all processes of a simulation.
struct SimulatedWorkload {
    let simulation: StoreSimulation

    private var lease: Duration { simulation.settings.leaseTime }

    /// The workload of a new process.
    func make(for service: LockService, _ parts: StoreProcess.Parts) -> Workload {
        var settings = Workload.Settings(lease: lease, focus: ~simulation.seed)
        (settings.isHealthy, settings.executor) = (simulation.isHealthy, parts.threads)
        if !simulation.stallsTasks { settings.cancellationDelay = lease / 10 }
        let bound = NIOLoopBound({ [unowned simulation] in simulation }, eventLoop: parts.eventLoop)
        return Workload(service, process: parts.logger.label, settings, now: { bound.value().now }) {
            bound.value().checker.take($0)
        }
    }

    /// Goes on until it is calm.
    func begin() {
        simulation.after(simulation.time(.zero...lease / 3)) {
            guard !simulation.isCalm, simulation.mayRequest() else { return }
            if let process = simulation.choice(simulation.living) { act(process) }
            begin()
        }
    }

    private func act(_ process: StoreProcess) {
        let seed = simulation.random.next()
        process.schedule(.zero) { if !simulation.isCalm { process.workload.step(seed: seed) } }
        guard simulation.has(.closings), simulation.chance(simulation.isHealthy ? 20 : 3) else { return }
        // While the requests of that call are in flight.
        let messages = simulation.chance(50) ? 1 : 8
        process.schedule(simulation.time(.zero...simulation.settings.latency * messages)) {
            guard !process.isStoreClosed else { return }
            process.closeStore(byFailure: simulation.chance(50))
            simulation.addProcess()
        }
    }

    /// A process has closed its service: soon after, only bodies that ignore their cancellation may be left.
    func closed(_ process: StoreProcess) {
        guard simulation.hasWorkload, simulation.isHealthy, !simulation.hasEnded else { return }
        checkRemains(of: process)
        simulation.after(Leaders.interval + lease / 4) {
            guard let call = process.workload.pendingWithoutExcuse.first else { return }
            simulation.violate("\(call) outlasts its service")
        }
    }

    /// Soon after the last body has returned, nothing of a closed process may be left.
    private func checkRemains(of process: StoreProcess) {
        let hasWork = process.workload.hasWork
        simulation.after(lease / 10) {
            guard !hasWork else { return checkRemains(of: process) }
            if process.workload.pending.isEmpty, process.usersHaveEnded, process.backgroundWork > 0 {
                simulation.violate("c\(process.number) is closed, and a task or timer is left")
            }
            simulation.living.first?.checkClaims(of: process.workload)
        }
    }
}
