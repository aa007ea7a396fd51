public import DistributedLocks

/// A process of a ``Simulation``. Its event loop, its other threads and its clock run only when the simulation lets
/// them.
///
/// A subclass has the real store, which runs on the event loop and on the manual clock that the subclass passes to the
/// initializer. Tasks of users run on ``threads``.
open class SimulatedProcess {
    /// The number of the process in its simulation, and in the trace.
    public let number: Int
    /// The clock of the process, as a function of the servers' time.
    public var clock: SimulatedClock
    /// The executor of the tasks of users.
    public let threads: SimulatedThreads
    /// Whether the process was killed.
    public private(set) var isDead = false
    /// The end of a pause, in the servers' time.
    public private(set) var pausedUntil: Int64 = 0
    /// For each server, until when no message gets through, in the servers' time.
    public var blockedUntil: [Int64]
    /// Whether the event loop runs after the other threads of the same moment, and so finds all their requests at once.
    package var isLoopLast = false
    private unowned let simulation: Simulation
    private let loop: (any SimulatedLoop)?
    /// The clock of the timers: ``clock``, as of the last look at it.
    private let time: ManualClock
    private var hasTurn = false
    private var wake: LeaseClock.Instant?
    /// Jobs that have been taken from the threads and have not run yet, by their numbers.
    private var jobs: [Int: UnownedJob] = [:]
    private var lastJob = 0
    private var nextJob = 0

    /// Makes a process, and adds it to its simulation.
    ///
    /// - Parameters:
    ///   - simulation: The simulation; it outlives the process.
    ///   - clock: The clock of the process.
    ///   - time: The clock of the store and its timers; only the process moves it.
    ///   - servers: How many servers there are.
    ///   - loop: The event loop of the store; `nil` if it has none.
    ///   - threads: The executor of the tasks of users.
    public init(
        _ simulation: Simulation,
        clock: SimulatedClock,
        time: ManualClock,
        servers: Int,
        loop: (any SimulatedLoop)?,
        threads: SimulatedThreads = SimulatedThreads()
    ) {
        self.threads = threads
        self.simulation = simulation
        self.clock = clock
        self.time = time
        self.loop = loop
        number = simulation.processes.count
        blockedUntil = Array(repeating: 0, count: servers)
        time.jump(to: clock.read(simulation.now))
        simulation.add(self)
    }

    /// The current time, by the clock of the process.
    public var now: LeaseClock.Instant { clock.read(simulation.now) }

    /// The length of a lease of the process. Pauses of about this length find the most faults.
    open var leaseTime: Duration { .seconds(10) }

    /// Ends all work of the process, at the end of its simulation; ``drain()`` helps. No message gets through the
    /// network after that.
    open func end() {}

    /// Records an event of the process.
    public func note(_ text: @autoclosure () -> String) { simulation.note("c\(number) \(text())") }

    // MARK: Faults

    /// Kills the process.
    open func die() { isDead = true }

    /// Pauses the process.
    public func pause(for duration: Duration) { pausedUntil = max(pausedUntil, simulation.now + duration.nanoseconds) }

    /// Makes the clock of the process jump, and its timers with it.
    public func jump(by duration: Duration) { clock.jump(by: duration, at: simulation.now) }

    /// Cuts the network between the process and a server for a while.
    public func block(_ server: Int, for duration: Duration) {
        blockedUntil[server] = max(blockedUntil[server], simulation.now + duration.nanoseconds)
    }

    // MARK: Time

    /// Schedules an event of the process, which happens when the process runs.
    ///
    /// - Parameters:
    ///   - delay: The time until the event.
    ///   - rank: Decides the order of events at the same time.
    ///   - body: The event.
    public func schedule(_ delay: Duration, rank: Int = 0, _ body: @escaping () -> Void) {
        push(simulation.now + delay.nanoseconds, rank, body)
    }

    private func push(_ time: Int64, _ rank: Int, number: Int? = nil, _ body: @escaping () -> Void) {
        simulation.agenda.add(time, rank: rank, number: number) { [self] number in
            guard !isDead else { return }
            guard pausedUntil <= simulation.now else { return push(pausedUntil, rank, number: number, body) }
            body()
        }
    }

    /// Runs tasks and timers, if it is time.
    func look() {
        guard !isDead else { return }
        let now = now
        time.jump(to: now)
        if let loop, !loop.isIdle, !hasTurn {
            hasTurn = true
            later(isLoop: true) { [self] in
                hasTurn = false
                loop.turn()
            }
        }
        takeJobs()
        while nextJob < lastJob {
            nextJob += 1
            let number = nextJob
            later { [self] in runJob(number) }
        }
        guard let next = time.nextDeadline, wake.map({ next < $0 || $0 <= now }) ?? true else { return }
        wake = next
        // The results are handled at the next look, which follows at once.
        // A clock that stood still meanwhile does not show the time yet, and the look asks again.
        push(max(simulation.now, clock.time(of: next)), 0) { [self] in wake = nil }
    }

    /// Like real threads: at once, or after other tasks. Sometimes this takes very long, for one task or for all.
    private func later(isLoop: Bool = false, _ body: @escaping () -> Void) {
        let rank = !isLoop ? 1 : isLoopLast ? 2 : 0
        guard simulation.chance(4) else { return schedule(.zero, rank: rank, body) }
        let isLong = simulation.chance(25) && simulation.stallsTasks && !simulation.isCalm
        guard isLong else { return schedule(simulation.time(.zero...leaseTime / 100), rank: rank, body) }
        // Delays of about a lease find the most faults.
        let shortest = simulation.chance(50) ? .zero : leaseTime
        let delay = simulation.time(shortest...leaseTime * 3 / 2)
        guard isLoop || simulation.chance(60) else { return schedule(delay, rank: rank, body) }
        note("is paused in the middle of its work for \(delay)")
        pause(for: delay)
        // Work that was begun comes before work that has arrived meanwhile.
        schedule(.zero, rank: rank - .max / 2, body)
    }

    private func takeJobs() {
        for job in threads.take() {
            lastJob += 1
            jobs[lastJob] = job
        }
    }

    private func runJob(_ number: Int) {
        if let job = jobs.removeValue(forKey: number) { threads.run(job) }
    }

    /// Does all remaining work without the simulation, and lets time pass until no work is left.
    ///
    /// For ``end()``: a killed process runs once more for that.
    public func drain() {
        isDead = false
        for _ in 0..<10_000 where !runEverything() {
            guard let next = time.nextDeadline else { break }
            time.jump(to: next)
        }
        isDead = true
    }

    private func runEverything() -> Bool {
        takeJobs()
        guard !jobs.isEmpty || loop?.isIdle == false else { return false }
        for number in jobs.keys.sorted() { runJob(number) }
        loop?.turn()
        return true
    }
}
