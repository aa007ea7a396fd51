@testable import ZooKeeperLocks

/// How large a search is.
struct RecipeBounds: Sendable, CustomStringConvertible {
    /// One for each client, which makes one claim.
    let kinds: [ContenderNode.Kind]
    /// How many faults one run has at most.
    let faults: Int
    var recipe = ZooKeeperRecipe.curator
    /// Whether a waiter also reads the nodes of the holder and of its predecessor, and its own before it takes the lock.
    var hasExtraReads = false

    var description: String {
        let clients = kinds.map { "\($0)" }.joined(separator: ", ")
        return "\(clients); faults: \(faults); recipe: \(recipe); extra reads: \(hasExtraReads)"
    }
}

/// Visits every state of a ``RecipeModel``, breadth first, so that the run to a violation is a shortest one.
struct RecipeSearch {
    enum Result {
        case holds(states: Int)
        case violated(RecipeViolation, run: [String])
        /// The search has reached its limit, and proves nothing.
        case unfinished
    }

    /// How a state was first reached.
    private struct Origin {
        let predecessor: Int
        let client: Int
        let action: RecipeAction
    }

    private let model: RecipeModel
    private var states: [RecipeState]
    private var origins: [Origin?] = [nil]
    private var seen: Set<RecipeState>

    static func run(_ bounds: RecipeBounds, flaw: RecipeFlaw? = nil, stateLimit: Int = 5_000_000) -> Result {
        var search = RecipeSearch(RecipeModel(bounds: bounds, flaw: flaw))
        var number = 0
        while number < search.states.count {
            guard search.states.count <= stateLimit else { return .unfinished }
            if let violation = search.addSuccessors(of: number) { return violation }
            number += 1
        }
        return .holds(states: search.states.count)
    }

    private init(_ model: RecipeModel) {
        self.model = model
        states = [model.initialState]
        seen = Set(states)
    }

    /// Returns the first violation, if an action leads to one.
    private mutating func addSuccessors(of number: Int) -> Result? {
        let state = states[number]
        for client in state.clients.indices {
            for action in RecipeAction.allCases where model.allows(action, of: client, in: state) {
                let origin = Origin(predecessor: number, client: client, action: action)
                var successor = state
                do {
                    try model.apply(action, to: client, in: &successor)
                } catch {
                    return .violated(error, run: run(endingWith: origin))
                }
                guard seen.insert(successor).inserted else { continue }
                states.append(successor)
                origins.append(origin)
            }
        }
        return nil
    }

    private func run(endingWith last: Origin) -> [String] {
        let steps = sequence(first: last) { origins[$0.predecessor] }
        return steps.reversed().map { "client \($0.client): \($0.action)" }
    }
}
