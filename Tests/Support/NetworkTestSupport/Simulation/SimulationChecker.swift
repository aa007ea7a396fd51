public import DistributedLocks
import DistributedLocksTesting
public import HistoryChecking
import Workload

/// Looks whether promises hold at any moment of a simulation, and at its end: here those of every store
/// (``HistoryChecker``); a subclass adds what the servers of its store have to show.
open class SimulationChecker {
    private unowned let simulation: StoreSimulation
    /// The users that have been granted their locks, and may still rely on them.
    public private(set) var holders: [SimulatedUser] = []
    private var history: HistoryChecker
    /// What users saw, if the simulation is traced.
    public private(set) var events: [LockEvent] = []
    private var wasLost: Set<Int> = []
    private var isLivenessLimitReached = false
    private(set) var bodies: BodyChecker

    /// Makes a checker.
    ///
    /// - Parameters:
    ///   - simulation: The simulation.
    ///   - isFIFO: Whether users expect to be served in their order.
    public init(_ simulation: StoreSimulation, isFIFO: Bool = false) {
        self.simulation = simulation
        var promises = LockPromises(isFIFO: isFIFO)
        // The lease of a dead holder, and what all dead waiters may cost together.
        let crashes = simulation.settings.leaseTime + .seconds(15)
        promises.vacancyLimit = crashes + (simulation.settings.restartGrace ?? .zero)
        history = HistoryChecker(promises)
        // The next renewal finds a forced release. Without one the lease ends; some are detached for twice as long.
        bodies = BodyChecker(forceDelay: simulation.settings.leaseTime * (simulation.isHealthy ? 0.75 : 2.04))
    }

    /// How often locks were granted.
    public var grants: Int { history.grants }

    /// Adds to the history, as long as the simulation goes on.
    public func record(_ kind: LockEvent.Kind) {
        guard !simulation.hasEnded else { return }
        let event = LockEvent(kind, at: .nanoseconds(simulation.now))
        if simulation.trace != nil { events.append(event) }
        history.take(event)
        if let violation = history.takeViolations().first { simulation.violate("\(violation)") }
    }

    /// The history hears of the locks that are lost.
    open func recordLosses() {
        for user in holders where !user.isLive && wasLost.insert(user.number).inserted {
            if let loss = user.loss, user.stage == .held, !user.process.isDead {
                record(.lost(user.number, reason: "\(loss)"))
            }
        }
    }

    // MARK: Events

    /// A user is about to ask for a lock.
    func asked(_ user: SimulatedUser, _ wait: LockEvent.Wait) {
        record(.asked(user.number, process: "c\(user.process.number)", name: user.name, mode: user.mode, wait))
    }

    /// A user has learnt that the claim waits.
    func queued(_ user: SimulatedUser) { record(.queued(user.number)) }

    /// A user is about to end the wait.
    func cancelling(_ user: SimulatedUser) { record(.cancelling(user.number)) }

    /// A user has learnt that there is no lock.
    func denied(_ user: SimulatedUser, _ reason: String) { record(.denied(user.number, reason: reason)) }

    /// An acquire has thrown before its timeout, or without one.
    open func failedEarly(_ user: SimulatedUser, _ error: any Error) {}

    /// A user has got a lock, and relies on it.
    ///
    /// - Returns: Whether the store of the user knows of that.
    open func granted(_ user: SimulatedUser, _ token: FencingToken) -> Bool {
        recordLosses()
        record(.granted(user.number, token))
        holders.append(user)
        return true
    }

    /// A user is about to release its lock.
    func releasing(_ user: SimulatedUser) { record(.releasing(user.number)) }

    /// The release has returned.
    func released(_ user: SimulatedUser) { record(.released(user.number)) }

    /// Nothing of a claim remains, as its process says.
    open func ended(_ user: SimulatedUser) {}

    func take(_ event: WorkloadEvent) {
        guard !simulation.hasEnded else { return }
        simulation.note("\(event)")
        bodies.take(event)
        if let violation = bodies.reported.first { simulation.violate(violation) }
    }

    /// The servers may lose any lock or note now.
    package func dataIsLost() { take(.dataLost(simulation.now...simulation.now)) }

    /// The same, but that is no excuse for a second holder.
    package func notesAreLost() { take(.notesLost(simulation.now...simulation.now)) }

    /// A process was killed.
    package func died(_ process: StoreProcess) { record(.died(process: "c\(process.number)")) }

    /// No fault lasts longer than until this time of the simulation.
    package func faultsEnd(at time: Int64) { history.take(LockEvent(.faultsEnded, at: .nanoseconds(time))) }

    // MARK: At any moment

    /// Looks whether all is as it should be now.
    open func look() {
        recordLosses()
        for user in holders where wasLost.contains(user.number) && user.isLive {
            simulation.violate("\(user) had ended, and is held again")
        }
        holders.removeAll { $0.stage != .held }
    }

    // MARK: At the end

    /// What the servers still have, and should not have once no claim holds or waits.
    open var remains: [String] { [] }

    /// Whether no claim waits, and the servers have forgotten those of dead processes.
    var isEverythingDone: Bool {
        simulation.users.allSatisfy { $0.stage == .done || $0.process.isDead }
            && simulation.storeProcesses.allSatisfy { process in
                // One that stands still may not have begun with what is left for it to do.
                process.isDead || process.isQuiet && process.pausedUntil <= simulation.now
            }
            && (isLivenessLimitReached || remains.isEmpty)
    }

    /// It has taken too long.
    func livenessLimitReached() {
        isLivenessLimitReached = true
        guard !isEverythingDone else { return }
        let waiting = simulation.users.filter { $0.stage != .done && !$0.process.isDead }
        let busy = simulation.storeProcesses.filter { !$0.isDead && !$0.isQuiet }.map(\.pendingWork)
        simulation.violate("no progress: \(waiting), under way \(busy)")
    }

    /// Looks whether nothing remains, and every waiter has got its lock.
    func lookBack() {
        history.finish(at: .nanoseconds(simulation.now))
        if let violation = history.takeViolations().first { simulation.violate("\(violation)") }
        if let violation = bodies.violations.first { simulation.violate(violation) }
        if let first = remains.first { simulation.violate("\(first) is left") }
        for process in simulation.living {
            let left = process.possessions.filter { $0.value != 0 }.sorted { $0.key < $1.key }
            if !left.isEmpty { simulation.violate("c\(process.number) keeps \(left)") }
        }
    }
}
