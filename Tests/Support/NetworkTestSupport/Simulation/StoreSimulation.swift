public import DistributedLocks
public import DistributedLocksTesting
import Workload

/// A simulation of processes that use a store through real services, of their users, and of what goes wrong with
/// processes: what the simulations of all stores have.
open class StoreSimulation: NetworkSimulation {
    /// What the simulation is about.
    package let settings: any SimulationConditions
    package let userFlaw: UserFlaw?
    /// What users do; `nil` if that is drawn.
    package let scene: CutScene?
    /// Whether the whole API is called, beside the plain requests.
    let hasWorkload: Bool
    package private(set) var users: [SimulatedUser] = []
    package var foreigners: [any SimulatedForeigner] = []
    private lazy var plainChecker = SimulationChecker(self)

    /// Makes a simulation that has not begun. If it is traced, events are recorded.
    package init<Conditions>(_ servers: any SimulatedServers, _ plan: SimulationPlan<Conditions>, isTraced: Bool) {
        settings = plan.conditions
        // The mistakes of users go by the same names among the flaws of each store.
        userFlaw = plan.flaw.flatMap { UserFlaw(rawValue: $0.rawValue) }
        (scene, hasWorkload) = (plan.scene, plan.hasWorkload)
        super.init(servers, seed: plan.plannedRun.seed, isTraced: isTraced)
        plannedRun = plan.plannedRun
        random = plan.random
        latency = settings.latency / 8...settings.latency
        lateness = has(.slowness) ? .zero...settings.leaseTime / 2 : nil
        stallsTasks = has(.pauses)
        faultTime = settings.leaseTime
        note("\(settings)")
    }

    // MARK: For subclasses

    /// Looks after the promises.
    open var checker: SimulationChecker { plainChecker }

    /// Adds a process that has nothing to do with those before it.
    open func addProcess() {}

    /// Faults of the servers, and what else is special to them, go on until it is calm.
    open func beginTroubles() {}

    /// All is well again with the servers, or will be in a moment.
    open func repair() {}

    /// For how long faults have effects after their end.
    open var aftermath: Duration { .zero }

    /// How long a user wants to hold a lock, at most.
    open func longestHold() -> Duration { chance(70) ? settings.leaseTime / 5 : settings.leaseTime }

    /// How a user wants to hold a lock.
    open func nextMode(of name: String) -> LockMode { .exclusive }

    /// Whether readers become writers, and writers readers. In a part of the runs; in the others all users keep their
    /// modes.
    var changesModes: Bool { plannedRun.seed % 4 == 2 && scene == nil }

    /// Whether every request is answered well within its time limit. Tasks are delayed by up to 1 % of a lease.
    var isHealthy: Bool {
        plannedRun.troubles.isSubset(of: [ProcessTrouble.closings.rawValue]) && settings.latency <= .milliseconds(5)
            && settings.leaseTime <= .seconds(3)
    }

    /// How the users of a ``CutScene`` want to hold the lock; one at a time in any case.
    open var sceneMode: LockMode { .exclusive }

    /// Whether a lock stays locked for a while after its release.
    open func keepsNext() -> Bool { false }

    // MARK: Running

    override open func run() {
        for _ in 0..<plannedRun.processes { addProcess() }
        if let scene {
            scene.begin(self)
        } else {
            SimulatedRequests(self).begin()
            if hasWorkload { SimulatedWorkload(simulation: self).begin() }
            plan { ProcessChaos(simulation: self).make($0) }
            beginTroubles()
        }
        after(settings.storm) { self.calmDown() }
        super.run()
        (users, foreigners) = ([], [])
    }

    override open func take(_ output: SimulatedOutput) {
        for foreigner in foreigners { foreigner.take(output) }
    }

    override open func look() { checker.look() }

    override open func lookBack() { checker.lookBack() }

    /// The end of all trouble.
    private func calmDown() {
        note("=== calm")
        isCalm = true
        repair()
        for foreigner in foreigners { foreigner.leave() }
        recordEndOfFaults()
        for user in users { user.endSoon() }
        for process in storeProcesses { process.workload.shutDown() }
        after(settings.livenessLimit) { self.checker.livenessLimitReached() }
        watchForEnd(isQuiet: false)
    }

    /// The simulation ends when all users are done, and all messages under way have arrived.
    private func watchForEnd(isQuiet wasQuiet: Bool) {
        let isQuiet = checker.isEverythingDone
        hasEnded = isQuiet && wasQuiet
        after(settings.quietTime) { self.watchForEnd(isQuiet: isQuiet) }
    }
}

extension StoreSimulation {
    /// Whether something goes wrong with processes.
    package func has(_ trouble: ProcessTrouble) -> Bool { plannedRun.troubles.contains(trouble.rawValue) }

    /// The processes, also those that were killed.
    package var storeProcesses: [StoreProcess] { processes.compactMap { $0 as? StoreProcess } }

    /// The processes that can do anything.
    package var living: [StoreProcess] { storeProcesses.filter { !$0.isDead && !$0.isStoreClosed } }

    func add(_ user: SimulatedUser) { users.append(user) }

    package func recordEndOfFaults() {
        // Processes that stand still, or are cut off, go on in their own time.
        let end = living.flatMap { $0.blockedUntil + [$0.pausedUntil] }.reduce(now, max)
        checker.faultsEnd(at: end + aftermath.nanoseconds)
    }

    /// Has faults of each kind happen again and again, until it is calm.
    package func plan<Trouble: SimulatedTrouble>(_ make: @escaping (Trouble) -> Void) {
        for trouble in Trouble.allCases where plannedRun.troubles.contains(trouble.rawValue) { plan(trouble, make) }
    }

    private func plan<Trouble: SimulatedTrouble>(_ trouble: Trouble, _ make: @escaping (Trouble) -> Void) {
        after(time(.zero...settings.leaseTime * trouble.rarity)) {
            guard !self.isCalm, self.mayFail() else { return }
            make(trouble)
            self.plan(trouble, make)
        }
    }

    /// How long a fault lasts: usually a small part of the lease, sometimes more than all of it.
    package func faultDuration() -> Duration {
        chance(50) ? time(.zero...settings.leaseTime / 4) : time(.zero...settings.leaseTime * 2)
    }

    /// Draws the clock of a process.
    public func makeClock() -> SimulatedClock {
        let offset = Duration.seconds(number(0...1_000))
        let limit = settings.clockError
        let error: Int64? = choice([-limit, -limit, limit, Int64(number(Int(-limit)...Int(limit)))])
        return SimulatedClock(offset: offset, error: userFlaw == .slowClock ? -500_000 : error ?? 0)
    }
}
