import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import ZooKeeperLocks

@Suite struct ContenderNodeTests {
    @Test(
        arguments: [
            ("_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-lock-0000000007", 7),
            ("_c_53345f9894234e0ca7b59f819e3ec2e1-lock-0000000007", 7),
            ("_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-latch-0000000007", 7),
            ("_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-__READ__0000000012", 12),
            ("_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-__WRIT__0000000012", 12),
            ("d3345f9894234e0ca7b59f819e3ec2e1__lock__0000000000", 0),
            ("d3345f9894234e0ca7b59f819e3ec2e1__rlock__2147483647", Int32.max),
            ("x-93645123456-0000000003", 3), ("x-0000000003", 3), ("lock-0000000005", 5),
            // Numbers that have become negative.
            ("_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-lock--2147483648", Int32.min),
            ("_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-lock--000000001", -1),
            ("d3345f9894234e0ca7b59f819e3ec2e1__lock__-2147483647", -2_147_483_647),
            ("_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-__WRIT__-000000012", -12), ("x-7--000000012", -12),
        ]
    )
    func `The number of a contender`(_ node: String, _ number: Int32) throws {
        let name = try #require(ContenderNode(node))
        #expect(name.node == node && name.sequence == number)
    }

    @Test(arguments: [
        "", "-", "7", "lock", "lock-", "0000000007", "__lock__", "x-", "x-a", "xlock0000000007", "LOCK-0000000007",
        "leases", "locks", "_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-lease-0000000007",
        "lock-0000000007x", "lock-0000000007-",
        "lock-9999999999", "lock--9999999999", "lock-٠٠٠٠٠٠٠٠٠٧", "lock-１２３", "y-12-0000000007", "x-120000000007x",
        "x_12_0000000007", "__lock__+000000007", "lock-00000\u{301}",
    ])
    func `Names without the form of a contender are none`(_ node: String) {
        #expect(ContenderNode(node) == nil)
    }

    @Test func `Leading zeros do not matter, and neither does what the name begins with`() {
        for front in ["", "é🙂", "lock-1-", "__lock__2-", String(repeating: "a", count: 5_000)] {
            #expect(ContenderNode("\(front)lock-0000000000000000000000000021")?.sequence == 21)
            #expect(ContenderNode("\(front)__lock__21")?.sequence == 21)
        }
    }

    @Test(arguments: ZooKeeperRecipe.allCases)
    func `Every name of this library is that of a contender, and the nodes of a claim share its number`(
        _ recipe: ZooKeeperRecipe
    ) {
        var random = SeededGenerator(seed: 1)
        for _ in 0..<500 {
            let owner = OwnerID(high: random.next(), low: random.next())
            let number = Int32(truncatingIfNeeded: random.next())
            let nodes = NodePrefixes(owner, recipe: recipe).prefixes.map { "\($0)\(text(number))" }
            let names = nodes.compactMap { ContenderNode($0) }
            #expect(names.map(\.node) == nodes && names.allSatisfy { $0.sequence == number })
            #expect(Set(names.map(\.claim)).count == 1)
        }
    }

    @Test func `Claims of other programs are distinguished`() {
        let nodes = [
            "_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-lock-0000000001",
            "_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e2-lock-0000000002",
            "d3345f9894234e0ca7b59f819e3ec2ff__lock__0000000003", "x-1-0000000004", "x-2-0000000004", "lock-0000000005",
            "_c_lock-0000000006", "_c_53345f98-9423-4e0c-a7b5-lock-0000000007", "a__lock__0000000008",
        ]
        #expect(Set(nodes.compactMap { ContenderNode($0)?.claim }).count == nodes.count)
    }

    /// As a server writes it: ten places, the sign included.
    private func text(_ number: Int32) -> String {
        let digits = String(number.magnitude)
        let places = number < 0 ? 9 : 10
        return (number < 0 ? "-" : "") + String(repeating: "0", count: max(0, places - digits.count)) + digits
    }
}
