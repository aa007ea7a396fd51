/// The seed of a run of a ``Simulation``, and the limits of the run.
///
/// The seed alone decides all events. The limits leave some of them out, so that a failing run can be repeated with
/// fewer events. The text of a run can be read again: `seed=17 processes=2 requests=9 faults=3 troubles=cuts,pauses`.
public struct SimulatedRun: Hashable, Sendable {
    /// The seed, which decides everything.
    public var seed: UInt64
    /// How many processes there are at the beginning.
    public var processes: Int
    /// The largest number of requests of users; `nil` for no limit.
    public var requests: Int?
    /// The largest number of faults; `nil` for no limit.
    public var faults: Int?
    /// The kinds of faults that may happen, as the simulation calls them, without spaces and commas.
    public var troubles: Set<String>

    /// Describes a run.
    public init(
        seed: UInt64,
        processes: Int = 1,
        requests: Int? = nil,
        faults: Int? = nil,
        troubles: Set<String> = []
    ) {
        self.seed = seed
        self.processes = processes
        self.requests = requests
        self.faults = faults
        self.troubles = troubles
    }
}

extension SimulatedRun: LosslessStringConvertible {
    /// The run as a line of text.
    public var description: String {
        var words = ["seed=\(seed)", "processes=\(processes)"]
        if let requests { words.append("requests=\(requests)") }
        if let faults { words.append("faults=\(faults)") }
        words.append("troubles=\(troubles.sorted().joined(separator: ","))")
        return words.joined(separator: " ")
    }

    /// Reads a line of text; `nil` if it has no seed, or is not the text of a run.
    ///
    /// - Parameter text: The ``description`` of a run. Missing parts have the defaults of the initializer.
    public init?(_ text: String) {
        var values: [Substring: Substring] = [:]
        for word in text.split(separator: " ") {
            guard let equals = word.firstIndex(of: "=") else { return nil }
            values[word[..<equals]] = word[word.index(after: equals)...]
        }
        guard let seed = values.removeValue(forKey: "seed").flatMap({ UInt64($0) }) else { return nil }
        self.init(seed: seed)
        for (key, value) in values {
            switch key {
            case "processes":
                guard let number = Int(value) else { return nil }
                processes = number
            case "requests":
                guard let number = Int(value) else { return nil }
                requests = number
            case "faults":
                guard let number = Int(value) else { return nil }
                faults = number
            case "troubles": troubles = Set(value.split(separator: ",").map(String.init))
            default: return nil
            }
        }
    }
}
