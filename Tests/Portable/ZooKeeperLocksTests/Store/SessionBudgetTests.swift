import DistributedLocks
import Testing

@testable import ZooKeeperLocks

/// How the bytes of a session's node paths are counted against the option `session-bytes`. ZooKeeper writes all these
/// paths into one transaction when the session ends, and cannot read one back that is too large. So a claim, identified
/// by its owner ID, reserves its bytes before it sends anything, and keeps them until its nodes are certainly gone.
/// `attached()` says that the client has a session.
@Suite struct SessionBudgetTests {
    private let first = OwnerID(high: 0, low: 1)
    private let second = OwnerID(high: 0, low: 2)

    /// A budget of 100 bytes, in which the first owner is acquiring 40.
    private func makeBudget() -> SessionBudget {
        var budget = SessionBudget(limit: 100)
        budget.attached()
        _ = budget.beginAcquire(of: first, bytes: 40)
        return budget
    }

    @Test(arguments: [(60, true, 100), (61, false, 40)])
    func `Claims can fill the budget exactly, and a refused claim reserves nothing`(
        _ bytes: Int,
        _ fits: Bool,
        _ used: Int
    ) {
        var budget = makeBudget()
        let hasRoom = budget.beginAcquire(of: second, bytes: bytes)
        #expect(hasRoom == fits)
        #expect(budget.used == used)
    }

    @Test func `A repeated acquire reserves its bytes once, until its last attempt has ended`() {
        var budget = makeBudget()
        _ = budget.beginAcquire(of: first, bytes: 40)
        budget.endAcquire(of: first, mayHaveNodes: false)
        #expect(budget.used == 40)
        budget.endAcquire(of: first, mayHaveNodes: false)
        #expect(budget.used == 0)
    }

    @Test func `The end of a session frees all bytes but those of waiters, which queue again`() {
        var budget = makeBudget()
        _ = budget.beginAcquire(of: second, bytes: 25)
        budget.endAcquire(of: second, mayHaveNodes: true)
        #expect(budget.used == 65)
        budget.sessionEnded()
        #expect(budget.used == 40)
    }

    @Test(arguments: [(false, 0), (true, 40)])
    func `A waiter that gives up after an expiry keeps its bytes only in a new session`(_ isAttached: Bool, _ used: Int)
    {
        var budget = makeBudget()
        budget.sessionEnded()
        if isAttached { budget.attached() }
        budget.endAcquire(of: first, mayHaveNodes: true)
        #expect(budget.used == used)
    }

    /// During an upgrade a claim may have the nodes of a reader and those of the writer.
    @Test func `An upgrade doubles the reserved bytes until the mode is settled, however often it is tried`() {
        var budget = makeBudget()
        budget.endAcquire(of: first, mayHaveNodes: true)
        let attempts = [budget.beginUpgrade(of: first), budget.beginUpgrade(of: first)]
        #expect(attempts == [true, true])
        #expect(budget.used == 80)
        budget.modeSettled(of: first)
        #expect(budget.used == 40)
    }

    @Test(arguments: ZooKeeperRecipe.allCases)
    func `A writer reserves enough bytes for the longest sequence number, also as a reader`(_ recipe: ZooKeeperRecipe) {
        let plan = ClaimPlan(
            directory: "/ü",
            semaphore: nil,
            names: NodePrefixes(first, recipe: recipe),
            data: [],
            access: [],
            directoryMode: .container
        )
        for kind in [ContenderNode.Kind.exclusive, .shared] {
            let paths = NodePrefixes(first, recipe: recipe, kind: kind).prefixes.map { "/ä/ü/\($0)\(Int32.min)" }
            // Each path has a length field of 4 bytes. `Int32.min` is the longest suffix of a sequential node.
            let bytes = paths.reduce(0) { $0 + 4 + $1.utf8.count }
            #expect(bytes <= plan.sessionBytes(below: "/ä"))
        }
    }
}
