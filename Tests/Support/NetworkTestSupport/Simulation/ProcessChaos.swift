import DistributedLocksTesting

/// Makes what goes wrong with processes and their connections.
struct ProcessChaos {
    let simulation: StoreSimulation

    func make(_ trouble: ProcessTrouble) {
        switch trouble {
        case .slowness: break
        case .cuts: if let link = simulation.choice(simulation.openLinks) { simulation.cut(link) }
        case .blocks: if let process = simulation.choice(simulation.living) { block(process) }
        case .pauses: if let process = simulation.choice(simulation.living) { pause(process) }
        case .jumps: if let process = simulation.choice(simulation.living) { jump(process) }
        case .crashes: if let process = simulation.choice(simulation.living) { kill(process) }
        case .closings:
            if let process = simulation.choice(simulation.living), process.pausedUntil <= simulation.now {
                process.closeStore()
                simulation.addProcess()
            }
        }
    }

    private func block(_ process: StoreProcess) {
        let duration = simulation.faultDuration()
        let isComplete = simulation.chance(50)
        for server in process.blockedUntil.indices where isComplete || simulation.chance(60) {
            process.block(server, for: duration)
        }
        process.note("is cut off from \(isComplete ? "all" : "some") servers for \(duration)")
    }

    private func pause(_ process: StoreProcess) {
        process.pause(for: simulation.faultDuration())
        process.note("stands still until \(simulation.milliseconds(process.pausedUntil))")
    }

    private func jump(_ process: StoreProcess) {
        let distance = simulation.faultDuration()
        process.note("its clock jumps by \(distance)")
        process.jump(by: distance)
    }

    private func kill(_ process: StoreProcess) {
        process.note("is killed")
        process.die()
        simulation.checker.died(process)
        simulation.addProcess()
    }
}
