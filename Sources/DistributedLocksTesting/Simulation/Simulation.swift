public import DistributedLocks

/// Processes with a real store, simulated servers, a network between them, and faults, in simulated time.
///
/// The seed decides everything, so that a run can be repeated. A simulation of a store is a subclass: it defines the
/// servers (``serverWake``, ``advanceServers()``), the faults, and the promises (``look()``). ``SimulatedProcess`` runs
/// the store, and ``SimulatedLink`` is its connection to a server. Only the simulation may let time pass: the store
/// gets the clock, the random source, the executors and the network of its process.
///
/// Everything happens on the thread that calls ``run()``.
open class Simulation {
    /// The seed, which decides everything.
    public let seed: UInt64
    /// The limits of the run. A subclass sets them, and asks ``mayRequest()`` and ``mayFail()`` so that they hold.
    public var plannedRun: SimulatedRun
    /// The numbers of requests and faults so far.
    private var counts = (requests: 0, faults: 0)
    /// The source of all decisions.
    public var random: SeededGenerator
    /// The servers' time, in nanoseconds.
    public private(set) var now: Int64 = 0
    /// Whether faults have ended, and no user makes new requests.
    public var isCalm = false
    /// Whether the simulation has ended.
    public var hasEnded = false
    /// The first broken promise.
    public private(set) var violation: String?
    /// The events so far; `nil` if they are not recorded.
    public private(set) var trace: [String]?
    /// The processes, also those that were killed.
    public private(set) var processes: [SimulatedProcess] = []
    /// The range of the delays of messages.
    public var latency: ClosedRange<Duration> = .zero ... .zero
    /// The range of the delays of two messages of a hundred; `nil` if none is late.
    public var lateness: ClosedRange<Duration>?
    /// Whether tasks and processes may pause in the middle of their work for as long as a lease.
    public var stallsTasks = false
    var agenda = SimulationAgenda()

    /// Makes a simulation that has not begun.
    ///
    /// - Parameters:
    ///   - seed: The seed, which decides everything.
    ///   - isTraced: Whether events are recorded.
    public init(seed: UInt64, isTraced: Bool = false) {
        self.seed = seed
        plannedRun = SimulatedRun(seed: seed)
        random = SeededGenerator(seed: seed)
        trace = isTraced ? [] : nil
    }

    // MARK: For subclasses

    /// When the servers have work of their own next; `nil` for never.
    open var serverWake: LeaseClock.Instant? { nil }

    /// Does the work of the servers that is due at ``instant``.
    open func advanceServers() {}

    /// Sends the messages that the servers have produced. Called before and after each event.
    open func deliver() {}

    /// Checks whether all promises hold now. Called after each event.
    open func look() {}

    /// Checks the promises at the end of a simulation without a violation.
    open func lookBack() {}

    /// Whether ``plannedRun`` allows another request of a user, which is counted then.
    public func mayRequest() -> Bool {
        guard plannedRun.requests.map({ counts.requests < $0 }) ?? true else { return false }
        counts.requests += 1
        return true
    }

    /// Whether ``plannedRun`` allows another fault, which is counted then.
    public func mayFail() -> Bool {
        guard plannedRun.faults.map({ counts.faults < $0 }) ?? true else { return false }
        counts.faults += 1
        return true
    }

    /// The run with as many requests and faults as there have been, for a ``RunShrinker`` to begin with.
    public var executedRun: SimulatedRun {
        var run = plannedRun
        (run.requests, run.faults) = (counts.requests, counts.faults)
        return run
    }

    // MARK: Running

    /// Runs until ``hasEnded``, or until a promise is broken; then all processes end.
    open func run() {
        while violation == nil, step() { look() }
        if violation == nil { lookBack() }
        hasEnded = true
        for process in processes { process.end() }
        // Future events refer to the simulation, also the messages that processes have just sent.
        agenda.clear()
    }

    private func step() -> Bool {
        guard !hasEnded, let next = agenda.nextTime else { return false }
        if let wake = serverWake?.offset.nanoseconds, wake < next {
            now = max(now, wake)
            advanceServers()
        } else {
            now = max(now, next)
            advanceServers()
            deliver()
            agenda.next()?()
        }
        deliver()
        for process in processes { process.look() }
        return true
    }

    /// The servers' time as their instants.
    public var instant: LeaseClock.Instant { .init(offset: .nanoseconds(now)) }

    func add(_ process: SimulatedProcess) { processes.append(process) }

    /// Schedules an event.
    public func after(_ delay: Duration, _ body: @escaping () -> Void) {
        agenda.add(now + max(0, delay.nanoseconds)) { _ in body() }
    }

    /// Records a broken promise; the simulation ends.
    public func violate(_ text: String) {
        guard violation == nil else { return }
        violation = text
        note("VIOLATION: \(text)")
    }

    /// Records an event, if events are recorded.
    public func note(_ text: @autoclosure () -> String) {
        guard trace != nil else { return }
        trace?.append("\(milliseconds(now))  \(text())")
    }

    /// A time in words.
    public func milliseconds(_ time: Int64) -> String { "\(Double(time / 1_000) / 1_000) ms" }
}

extension Simulation {
    /// A random number.
    public func number(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }

    /// True with this probability, in percent.
    public func chance(_ percent: Int) -> Bool { number(1...100) <= percent }

    /// A random time.
    public func time(_ range: ClosedRange<Duration>) -> Duration {
        .nanoseconds(Int64.random(in: range.lowerBound.nanoseconds...range.upperBound.nanoseconds, using: &random))
    }

    /// One of several elements; `nil` if there are none.
    public func choice<Element>(_ elements: [Element]) -> Element? { elements.randomElement(using: &random) }

    /// The delay of the next message.
    func delay() -> Duration {
        if !isCalm, let lateness, chance(2) { return time(lateness) }
        return time(latency)
    }
}
