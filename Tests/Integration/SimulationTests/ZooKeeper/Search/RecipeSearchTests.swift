import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks

/// Every order of events of a few contenders for one lock. docs/internals/reliability.md has the limits.
@Suite(.serialized, .ownThread) struct RecipeSearchTests {
    static let threeWriters = RecipeBounds(kinds: [.exclusive, .exclusive, .exclusive], faults: 1)
    static let usualBounds = [
        RecipeBounds(kinds: [.exclusive, .shared, .shared], faults: 1),
        RecipeBounds(kinds: [.exclusive, .exclusive], faults: 2, hasExtraReads: true),
        RecipeBounds(kinds: [.exclusive, .exclusive], faults: 1, recipe: .both),
    ]
    static let largerBounds = [
        threeWriters,
        RecipeBounds(kinds: [.exclusive, .exclusive, .shared], faults: 1),
        RecipeBounds(kinds: [.exclusive, .exclusive], faults: 3),
        RecipeBounds(kinds: [.exclusive, .exclusive, .exclusive], faults: 1, hasExtraReads: true),
        RecipeBounds(kinds: [.exclusive, .exclusive, .exclusive], faults: 1, recipe: .both),
    ]

    @Test(arguments: sized(usualBounds, soak: usualBounds + largerBounds))
    func `No order of events gives two holders, a smaller token, a leak or a lost wake-up`(_ bounds: RecipeBounds) {
        switch RecipeSearch.run(bounds) {
        case .holds(let states): print("the ZooKeeper recipe holds in \(states) states: \(bounds)")
        case .violated(let violation, let run): Issue.record("\(violation) after:\n\(run.joined(separator: "\n"))")
        case .unfinished: Issue.record("the search has reached its limit of states")
        }
    }

    @Test(arguments: RecipeFlaw.allCases)
    func `The search fails when a safeguard of the recipe is removed`(_ flaw: RecipeFlaw) {
        let expected: RecipeViolation =
            switch flaw {
            case .retriesCreate, .searchesWithoutBarrier, .trustsLostDelete: .leak
            case .watchesMissingNode, .ignoresExpiry: .lostWakeUp
            case .holdsWhenPredecessorLeaves, .grantsWithoutSession: .exclusion
            case .tokenFromSession: .tokenOrder
            }
        let result = RecipeSearch.run(Self.threeWriters, flaw: flaw)
        guard case .violated(expected, _) = result else {
            Issue.record("expected \(expected), but got \(result)")
            return
        }
    }

    @Test func `A search that reaches its limit of states is not a pass`() {
        let result = RecipeSearch.run(Self.threeWriters, stateLimit: 100)
        guard case .unfinished = result else {
            Issue.record("got \(result)")
            return
        }
    }
}
