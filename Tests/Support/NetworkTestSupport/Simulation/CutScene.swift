import DistributedLocksTesting

/// A short run that uses a part of a protocol, for a ``CutSweep``. It has no faults except the cuts.
public enum CutScene: String, CaseIterable, Sendable {
    /// A free lock is acquired, held and released.
    case uncontended
    /// A request that does not wait finds the lock held.
    case busy
    /// A waiter is behind a holder.
    case behindHolder
    /// A lock passes from hand to hand, within a process and between processes.
    case handOver
    /// The time of a waiter passes.
    case timeout
    /// A waiter is cancelled, with another one behind it.
    case cancellation
    /// A holder is cut off, with a waiter behind it.
    case forcedRelease
    /// The store of a holder is closed, with a waiter behind it.
    case closingHolder
    /// The store of a waiter is closed, with another one behind it.
    case closingWaiter
    /// A lock is held and awaited for several leases.
    case longHold
    /// A released lock stays locked for a while, with a waiter behind it.
    case keptRelease
    /// All connections end while a lock is held and awaited.
    case reconnect
    /// Locks are listed and looked at while they are held and awaited.
    case status

    /// What goes wrong on purpose: a holder loses its lock.
    package var troubles: Set<String> { self == .forcedRelease ? [rawValue] : [] }

    /// For how long users act.
    package var duration: Duration { self == .longHold ? .seconds(12) : .seconds(4) }

    /// Whether a cut is made. Without `DLOCK_SEEDS`, a scene with several users cuts each request at only one moment.
    /// That differs from scene to scene, and they have most requests in common.
    func includes(_ cut: SimulatedCut) -> Bool {
        if SimulationSeeds.areMany || self == .uncontended { return true }
        let moments = SimulatedCut.Moment.allCases
        let offset = Self.allCases.prefix { $0 != self }.count
        return cut.moment == moments[(cut.request + offset) % moments.count]
    }

    /// How many processes take part.
    package var processes: Int {
        switch self {
        case .uncontended: 1
        case .handOver, .cancellation, .forcedRelease, .closingWaiter, .status: 3
        default: 2
        }
    }

    /// How many requests are granted if nothing is cut.
    package var grants: Int {
        switch self {
        case .uncontended, .busy, .timeout: 1
        case .handOver: 5
        default: 2
        }
    }

    /// Has users do what they do.
    func begin(_ simulation: StoreSimulation) {
        let stage = Stage(simulation: simulation)
        let hold: Duration = self == .longHold ? .seconds(10) : .seconds(1)
        stage.want(0, at: .zero, for: self == .uncontended ? .milliseconds(300) : hold, isKept: self == .keptRelease)
        switch self {
        case .uncontended: break
        case .busy: stage.want(1, at: .milliseconds(400), waitLimit: .zero)
        case .behindHolder, .longHold, .keptRelease: stage.want(1, at: .milliseconds(100))
        case .handOver:
            stage.want(1, at: .milliseconds(100))
            stage.want(1, at: .milliseconds(150))
            stage.want(0, at: .milliseconds(200))
            stage.want(2, at: .milliseconds(250))
        case .timeout: stage.want(1, at: .milliseconds(100), waitLimit: .milliseconds(400))
        case .cancellation:
            stage.want(1, at: .milliseconds(100))
            stage.want(2, at: .milliseconds(200))
            stage.at(.milliseconds(500), 1) { _ in simulation.users.first { $0.process.number == 1 }?.cancel() }
        case .forcedRelease:
            stage.want(1, at: .milliseconds(100))
            stage.at(.milliseconds(400), 2) { $0.inspect("a", isForced: true) }
        case .closingHolder:
            stage.want(1, at: .milliseconds(100))
            stage.at(.milliseconds(400), 0) { $0.closeStore() }
        case .closingWaiter:
            stage.want(1, at: .milliseconds(100))
            stage.want(2, at: .milliseconds(200))
            stage.at(.milliseconds(400), 1) { $0.closeStore() }
        case .reconnect:
            stage.want(1, at: .milliseconds(100))
            simulation.after(.milliseconds(400)) { for link in simulation.openLinks { simulation.reset(link) } }
        case .status:
            stage.want(1, at: .milliseconds(100))
            stage.at(.milliseconds(400), 2) { $0.inspect("a", isForced: false) }
        }
    }
}

/// Gives users their orders, at certain times.
private struct Stage {
    let simulation: StoreSimulation

    func at(_ time: Duration, _ number: Int, _ action: @escaping (StoreProcess) -> Void) {
        let process = simulation.storeProcesses[number]
        simulation.after(time) { process.schedule(.zero) { action(process) } }
    }

    func want(
        _ number: Int,
        at time: Duration,
        waitLimit: Duration? = nil,
        for duration: Duration = .milliseconds(200),
        isKept: Bool = false
    ) {
        let mode = simulation.sceneMode
        at(time, number) { $0.want("a", mode, waitLimit: waitLimit, for: duration, isKept: isKept) }
    }
}
