public import DistributedLocksTesting

/// What a ``StoreSimulation`` is about: its servers, what its store is configured to do, and how long things last.
public protocol SimulationConditions: CustomStringConvertible {
    /// A deliberate mistake.
    associatedtype Flaw: RawRepresentable<String>
    /// What goes wrong besides what goes wrong with processes.
    associatedtype Trouble: SimulatedTrouble

    /// Draws the conditions of a run.
    init(from random: inout SeededGenerator, flaw: Flaw?)

    /// How many processes there are at the beginning.
    var processes: Int { get set }
    /// How long a lease lasts that is not renewed.
    var leaseTime: Duration { get }
    /// How long a message is under way; the longest of those that are not held up.
    var latency: Duration { get }
    /// By how many millionths clocks may be wrong.
    var clockError: Int64 { get }
    /// How long things go wrong.
    var storm: Duration { get }
    /// What goes wrong: kinds of ``Trouble`` and ``ProcessTrouble``.
    var troubles: Set<String> { get set }
    /// Whether several users of a process sometimes ask in the same moment.
    var hasBursts: Bool { get }
    /// Whether users take locks from their holders.
    var forcesReleases: Bool { get }
    /// How long at most waiters wait for their locks, once faults have ended.
    var livenessLimit: Duration { get }
    /// For how long there has to be nothing to do at the end, so that all messages under way have arrived.
    var quietTime: Duration { get }
    /// For how long a server that has lost its data grants nothing; `nil` if it grants at once.
    var restartGrace: Duration? { get }

    /// Called for half of the seeds.
    mutating func enableRestartGrace(hasWorkload: Bool)
}

extension SimulationConditions {
    /// No bursts.
    public var hasBursts: Bool { false }

    /// None.
    public var restartGrace: Duration? { nil }

    /// Most stores have none.
    public mutating func enableRestartGrace(hasWorkload: Bool) {}

    /// The names of locks; most requests are for the first. Only bursts ask for the third, which is often free.
    package var names: [String] { hasBursts ? ["a", "b", "c"] : ["a", "b"] }

    /// Whether something goes wrong.
    package func has(_ trouble: Trouble) -> Bool { troubles.contains(trouble.rawValue) }

    /// One of several elements, drawn.
    package static func one<Element>(of elements: [Element], _ random: inout SeededGenerator) -> Element {
        elements[Int.random(in: 0..<elements.count, using: &random)]
    }
}
