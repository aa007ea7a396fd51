import DistributedLocksTesting

/// Plain requests, whose grants are compared with the servers' state.
struct SimulatedRequests {
    private let simulation: StoreSimulation
    private let leaseTime: Duration

    init(_ simulation: StoreSimulation) {
        self.simulation = simulation
        leaseTime = simulation.settings.leaseTime
    }

    /// Goes on until it is calm.
    func begin() {
        simulation.after(simulation.time(.zero...leaseTime / 4)) {
            guard !simulation.isCalm, simulation.mayRequest() else { return }
            act()
            begin()
        }
    }

    private func act() {
        guard let process = simulation.choice(simulation.living) else { return }
        if simulation.settings.hasBursts, simulation.chance(25) {
            burst(process)
        } else if simulation.chance(80) {
            process.schedule(.zero, request(of: process))
        }
        if simulation.chance(8) { inspect(process) }
        if simulation.chance(15), let user = simulation.choice(simulation.users.filter { $0.stage == .acquiring }) {
            user.process.schedule(.zero) { user.cancel() }
        }
    }

    /// Reads the status of a lock, or takes it from its holder.
    private func inspect(_ process: StoreProcess) {
        let name = simulation.choice(simulation.settings.names) ?? ""
        let isForced = simulation.settings.forcesReleases && simulation.chance(30)
        process.schedule(.zero) { process.inspect(name, isForced: isForced) }
    }

    /// Several users of a process ask in the same moment, some for locks that are free. Those who hold them for the
    /// same time also release them together.
    private func burst(_ process: StoreProcess) {
        let wanted = simulation.time(.zero...leaseTime / 5)
        let requests = (0..<simulation.number(2...4)).map { _ in
            request(of: process, for: simulation.choice(simulation.settings.names), wanted)
        }
        process.schedule(.zero) { for request in requests { request() } }
    }

    private func request(of process: StoreProcess, for name: String? = nil, _ wanted: Duration? = nil) -> () -> Void {
        let waitLimit: Duration?
        switch simulation.number(0...9) {
        case 0...5: waitLimit = nil
        case 6...7: waitLimit = simulation.time(.milliseconds(1)...leaseTime)
        default: waitLimit = .zero
        }
        let wanted = wanted ?? simulation.time(.zero...simulation.longestHold())
        let names = simulation.settings.names
        let name = name ?? (simulation.chance(80) ? names[0] : names[1])
        let isKept = simulation.keepsNext()
        let mode = simulation.nextMode(of: name)
        return { process.want(name, mode, waitLimit: waitLimit, for: wanted, isKept: isKept) }
    }
}
