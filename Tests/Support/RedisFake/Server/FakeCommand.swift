/// A command that the fake servers know: one that the store, its scripts or a test sends.
struct FakeCommand {
    /// What a command is, for the checks before it is carried out.
    struct Traits: OptionSet {
        let rawValue: Int

        /// Changes keys.
        static let writes = Traits(rawValue: 1)
        /// Reads keys.
        static let reads = Traits(rawValue: 2)
        /// Is refused if there is no memory.
        static let grows = Traits(rawValue: 4)
        /// Is permitted while data is loaded.
        static let whileLoading = Traits(rawValue: 8)
        /// Is permitted while a script runs for too long.
        static let whileBusy = Traits(rawValue: 16)
        /// Is not permitted in scripts.
        static let notInScripts = Traits(rawValue: 32)
    }

    /// Which arguments are keys.
    enum Keys {
        case none
        case first
        case all
        /// As many as the second argument says.
        case counted
    }

    /// In small letters.
    let name: String
    /// How many words there are with the name; negative for at least so many.
    let arity: Int
    let traits: Traits
    let keyPlaces: Keys
    let carryOut: (FakeCall) throws -> FakeReply

    init(
        _ name: String,
        _ arity: Int,
        _ traits: Traits = [],
        _ keyPlaces: Keys = .none,
        _ carryOut: @escaping (FakeCall) throws -> FakeReply
    ) {
        self.name = name
        self.arity = arity
        self.traits = traits
        self.keyPlaces = keyPlaces
        self.carryOut = carryOut
    }

    /// Whether there are so many words as it wants.
    func fits(_ count: Int) -> Bool { arity < 0 ? count >= -arity : count == arity }

    /// The keys among the words.
    func keys(_ words: [[UInt8]]) -> [[UInt8]] {
        switch keyPlaces {
        case .none: []
        case .first: Array(words.dropFirst().prefix(1))
        case .all: Array(words.dropFirst())
        case .counted: Array(words.dropFirst(3).prefix(max(0, Int(words[2].wordNumber ?? 0))))
        }
    }

    /// All commands, by their names.
    static func all() -> [String: FakeCommand] {
        let lists = [
            strings, keys, hashes, sortedSets, connections, subscriptions, scripts, servers, cluster, [sentinel],
        ]
        return lists.joined().reduce(into: [:]) { $0[$1.name] = $1 }
    }
}
