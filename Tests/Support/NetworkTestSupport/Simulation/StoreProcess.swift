package import DistributedLocks
import DistributedLocksTesting
package import Logging
import NIOCore
import Workload

/// A process of a ``StoreSimulation``: it uses a real store through a real service, and only what is around them is
/// simulated.
open class StoreProcess: NetworkProcess {
    /// What a store and its service are made with.
    package struct Parts {
        let clock: SimulatedClock
        let time = ManualClock()
        let threads = SimulatedThreads()
        package let eventLoop = SimulatedEventLoop()
        package let dialer: SimulatedDialer
        package let random: RandomSource
        package let logger: Logger

        /// The clock of the store.
        package var leaseClock: LeaseClock { time.leaseClock }

        /// Draws the parts of the next process.
        package init(_ simulation: StoreSimulation) {
            let name = "c\(simulation.processes.count)"
            clock = simulation.makeClock()
            dialer = SimulatedDialer(eventLoop)
            random = RandomSource(SeededGenerator(seed: simulation.random.next()))
            logger = Logger(label: name) { _ in SwiftLogNoOpLogHandler() }
        }
    }

    unowned let simulation: StoreSimulation
    package let service: LockService
    let workload: Workload
    private let timers: ManualClock
    /// Whether the user has closed the store.
    public private(set) var isStoreClosed = false
    /// Whether the store is closed, and nothing of it is left to do.
    public private(set) var isClosed = false
    private var users: [SimulatedUser] = []
    /// How many looks at locks are under way.
    private var inspections = 0

    /// Makes a process, and adds it to its simulation.
    ///
    /// - Parameters:
    ///   - simulation: The simulation.
    ///   - parts: What the store was made with.
    ///   - servers: How many servers there are.
    ///   - store: The store, as the service sees it.
    ///   - ttl: For how long the service asks for leases.
    package init(
        _ simulation: StoreSimulation,
        _ parts: Parts,
        servers: Int,
        store: any LockStore,
        ttl: Duration = LockConfiguration().ttl
    ) {
        self.simulation = simulation
        var configuration = LockConfiguration()
        configuration.ttl = ttl
        configuration.random = parts.random
        configuration.logger = parts.logger
        configuration.holder = Holder(label: parts.logger.label)
        configuration.wallClock = WallClock { UnixTime(microseconds: 0) }
        configuration.taskExecutor = parts.threads
        service = LockService(store, configuration: configuration)
        workload = SimulatedWorkload(simulation: simulation).make(for: service, parts)
        timers = parts.time
        super.init(
            simulation,
            clock: parts.clock,
            time: parts.time,
            servers: servers,
            eventLoop: parts.eventLoop,
            dialer: parts.dialer,
            threads: parts.threads
        )
        isLoopLast = simulation.settings.hasBursts
    }

    // MARK: For subclasses

    // Subclasses add to this class through hooks. A call of `super` crashes Debian's Swift 6.2.

    /// How many requests and tasks the store itself has under way.
    open var pendingInStore: Int { 0 }

    /// Whether the store has finished what it does apart from these.
    open var isStoreQuiet: Bool { true }

    /// How many requests and releases are under way.
    package var pendingCount: Int { service.pendingReleases + inspections + workload.pending.count + pendingInStore }

    /// What the store keeps, by a word for it.
    open var possessions: [String: Int] { ["requests": pendingCount] }

    /// Whether all is done that was begun.
    package var isQuiet: Bool { pendingCount == 0 && (!isStoreClosed || isClosed) && isStoreQuiet }

    /// What is under way, for people.
    var pendingWork: String {
        let end = isStoreClosed && !isClosed ? ", the end of the store" : ""
        return "c\(number): \(pendingCount) in all, \(inspections) inspections, \(workload.pending)\(end)"
    }

    var usersHaveEnded: Bool { inspections == 0 && users.allSatisfy(\.hasEnded) }

    /// How many requests, tasks and timers there are.
    var backgroundWork: Int { pendingCount + timers.sleeperCount }

    // MARK: What it does

    /// A user wants a lock.
    ///
    /// - Parameters:
    ///   - name: The name of the lock.
    ///   - mode: How the user wants to hold it.
    ///   - waitLimit: For how long the user waits; `nil` for ever, zero not at all.
    ///   - wanted: How long it is to be held.
    ///   - ttl: For how long the user asks for leases; `nil` for as long as the service does.
    ///   - isKept: Whether the lock is to stay locked for a while after that.
    package func want(
        _ name: String,
        _ mode: LockMode = .exclusive,
        waitLimit: Duration?,
        for wanted: Duration,
        ttl: Duration? = nil,
        isKept: Bool = false
    ) {
        // A hold is cut short when faults end. The checker takes the time that then remains for a vacancy.
        let lease = simulation.settings.leaseTime
        let usual = min(wanted + lease / 2, lease + .seconds(5))
        let kept = min(usual, simulation.settings.restartGrace ?? usual)
        let options = LockOptions(ttl: ttl, holdAtLeast: isKept ? kept : nil)
        let number = simulation.users.count
        let user = SimulatedUser(
            self,
            number: number,
            name: name,
            mode: mode,
            options: options,
            waitLimit: waitLimit,
            wanted: wanted
        )
        simulation.add(user)
        users.append(user)
        user.begin()
    }

    /// A user reads the status of a lock, or takes it from its holder.
    package func inspect(_ name: String, isForced: Bool) {
        inspections += 1
        let process = NIOLoopBound(self, eventLoop: eventLoop)
        Task(executorPreference: threads) { [service] in
            let outcome: String
            do {
                if isForced {
                    outcome = "\(try await service.forceRelease(name)) were cut off"
                } else {
                    outcome = "\(try await service.list().count) locks, \(try await service.status(of: name).holders)"
                }
            } catch {
                outcome = "\(error)"
            }
            process.value.note(outcome)
            process.value.inspections -= 1
        }
    }

    /// Looks for the claims of a closed process.
    func checkClaims(of closed: Workload) {
        inspections += 1
        let process = NIOLoopBound(self, eventLoop: eventLoop)
        Task(executorPreference: threads) { [service] in
            // This process may be closed meanwhile, too.
            try? await closed.checkClaims(from: service)
            process.value.inspections -= 1
        }
    }

    /// The user is done with the store, or a service group that runs it fails.
    package func closeStore(byFailure: Bool = false) {
        guard !isStoreClosed else { return }
        note("closes")
        isStoreClosed = true
        let process = NIOLoopBound(self, eventLoop: eventLoop)
        Task(executorPreference: threads) { [workload] in
            if byFailure { await workload.failServiceGroup() } else { await workload.close() }
            process.value.isClosed = true
            SimulatedWorkload(simulation: process.value.simulation).closed(process.value)
        }
    }

    /// The simulation has ended: all tasks end at once, without a network.
    override open func end() {
        hangUp()
        closeStore()
        for user in users { user.cancel() }
        drain()
        if !isClosed || !usersHaveEnded || !workload.pending.isEmpty {
            simulation.violate("c\(number) does not come to an end: \(workload.pending)")
        }
        users = []
        forgetConnections()
    }
}
