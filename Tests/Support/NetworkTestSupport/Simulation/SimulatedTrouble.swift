package import DistributedLocksTesting

/// A kind of fault in a ``StoreSimulation``.
public protocol SimulatedTrouble: RawRepresentable<String>, CaseIterable, Sendable {
    /// In how many leases it comes about twice.
    var rarity: Int { get }
}

/// What goes wrong with processes and their connections, whatever servers they use.
public enum ProcessTrouble: String, SimulatedTrouble {
    /// Single messages take long.
    case slowness
    /// Connections end somehow.
    case cuts
    /// Nothing gets through between a process and some servers for a while.
    case blocks
    /// Processes do nothing for a while.
    case pauses
    /// The clocks of processes jump ahead.
    case jumps
    /// Processes are killed.
    case crashes
    /// Stores are closed.
    case closings

    /// In how many leases it comes about twice.
    public var rarity: Int {
        switch self {
        case .slowness, .cuts: 1
        case .blocks, .pauses: 2
        case .crashes, .jumps: 3
        case .closings: 6
        }
    }
}

extension SimulatedTrouble {
    /// Some of the kinds and of those of processes; none in one simulation of twenty.
    package static func some(_ random: inout SeededGenerator) -> Set<String> {
        let share = Int.random(in: 0..<20, using: &random)
        let kinds = ProcessTrouble.allCases.map(\.rawValue) + allCases.map(\.rawValue)
        return Set(kinds.filter { _ in Int.random(in: 0..<20, using: &random) < share })
    }
}
