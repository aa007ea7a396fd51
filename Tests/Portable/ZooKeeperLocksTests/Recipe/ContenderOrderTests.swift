import DistributedLocksTesting
import Testing

@testable import ZooKeeperLocks

@Suite struct ContenderOrderTests {
    /// The node of contender `name`, in the form of go-zookeeper and Curator.
    private static func node(_ name: String, _ number: Int32) -> String { "\(name)-lock-\(number)" }

    /// Those ahead of us, or `nil` if that is not what comes out.
    private static func predecessors(_ view: ContenderOrder.View) -> [String]? {
        if case .present(let queue) = view { queue.predecessors } else { nil }
    }

    private static func ahead(of own: String..., among nodes: [String]) -> [String]? {
        predecessors(ContenderOrder.view(of: nodes, own: own))
    }

    @Test func `Contenders with smaller numbers are ahead, in their order`() {
        let nodes = [Self.node("c", 9), Self.node("a", 12), Self.node("b", 7), Self.node("d", 11), Self.node("e", 110)]
        #expect(Self.ahead(of: nodes[0], among: nodes) == [nodes[2]])
        #expect(Self.ahead(of: nodes[2], among: nodes) == [])
        #expect(Self.ahead(of: nodes[4], among: nodes) == [nodes[2], nodes[0], nodes[3], nodes[1]])
    }

    @Test func `Numbers are compared as such, however they are written`() {
        let nodes = ["z__lock__0000000002", "_c_-lock-10", "x-77-0000000001", "a__rlock__9", "q-__WRIT__0000000003"]
        let expected = [nodes[2], nodes[0], nodes[4], nodes[3]]
        #expect(Self.ahead(of: nodes[1], among: nodes) == expected)
        #expect(ContenderOrder.order(of: nodes) == expected + [nodes[1]])
    }

    @Test func `Whatever is no contender is passed over`() {
        let own = Self.node("a", 5)
        let nodes = ["leases", "0000000001", "_c_-lease-0000000001", "", own, "lock-9999999999"]
        #expect(Self.ahead(of: own, among: nodes) == [])
        #expect(ContenderOrder.order(of: nodes) == [own])
    }

    @Test func `A claim without its node, or with one of two nodes, is absent`() {
        let nodes = [Self.node("a", 5), Self.node("b", 6)]
        #expect(ContenderOrder.view(of: nodes, own: [Self.node("c", 5)]) == .absent)
        #expect(ContenderOrder.view(of: nodes, own: [Self.node("a", 6)]) == .absent)
        #expect(ContenderOrder.view(of: nodes, own: [nodes[0], Self.node("b", 7)]) == .absent)
        #expect(ContenderOrder.view(of: [String](), own: [nodes[0]]) == .absent)
        #expect(ContenderOrder.view(of: nodes, own: []) == .absent)
        #expect(ContenderOrder.view(of: [(nodes[0], 1)], own: nodes) == .absent)
        #expect(ContenderOrder.view(of: [(nodes[0], 1)], own: []) == .absent)
    }

    @Test func `Of the two nodes of a claim the first counts`() {
        let nodes = (1...5).map { Self.node("n", $0) }
        #expect(Self.ahead(of: nodes[2], nodes[3], among: nodes) == [nodes[0], nodes[1]])
        #expect(Self.ahead(of: nodes[1], nodes[0], among: nodes) == [])
    }

    @Test(arguments: [Int32.max, Int32.max - 999_999, -1, Int32.min])
    func `At the end of the counter the transactions decide`(_ number: Int32) {
        let nodes = [Self.node("a", 5), Self.node("b", number)]
        for own in nodes { #expect(ContenderOrder.view(of: nodes, own: [own]) == .ambiguous(nodes)) }
        #expect(ContenderOrder.order(of: nodes) == nil)
        let made = [(node: nodes[0], czxid: Int64(80)), (node: nodes[1], czxid: 70)]
        #expect(Self.predecessors(ContenderOrder.view(of: made, own: [nodes[0]])) == [nodes[1]])
        #expect(Self.predecessors(ContenderOrder.view(of: made, own: [nodes[1]])) == [])
    }

    @Test func `A million before the end of the counter the numbers still tell`() {
        let nodes = [Self.node("b", .max - 1_000_000), Self.node("a", 5)]
        #expect(Self.ahead(of: nodes[0], among: nodes) == [nodes[1]])
    }

    @Test func `A number that repeats itself at the end of the counter`() {
        let nodes = ["c", "a", "b"].map { Self.node($0, .max) }
        let made = zip(nodes, [Int64(30), 10, 20]).map { (node: $0, czxid: $1) }
        #expect(ContenderOrder.view(of: nodes, own: [nodes[0]]) == .ambiguous(nodes))
        #expect(Self.predecessors(ContenderOrder.view(of: made, own: [nodes[0]])) == [nodes[1], nodes[2]])
        #expect(Self.predecessors(ContenderOrder.view(of: made, own: [nodes[1]])) == [])
    }

    @Test func `The transactions give the order of two contenders with the same number`() {
        let nodes = [Self.node("a", 6), Self.node("b", 6), Self.node("c", 5)]
        guard case .ambiguous = ContenderOrder.view(of: nodes, own: [nodes[0]]) else {
            Issue.record("not ambiguous"); return
        }
        let made = zip(nodes, [Int64(30), 20, 40]).map { (node: $0, czxid: $1) }
        #expect(Self.predecessors(ContenderOrder.view(of: made, own: [nodes[0]])) == [nodes[2], nodes[1]])
        #expect(Self.predecessors(ContenderOrder.view(of: made, own: [nodes[1]])) == [nodes[2]])
    }

    /// Curator's writer makes the node of a reader with its own number before it gives up the writer's.
    @Test func `A writer that becomes a reader stays ahead of the waiters`() {
        let (writer, own, reader) = ("w-__WRIT__0000000005", Self.node("a", 6), "w-__READ__0000000005")
        #expect(Set(Self.ahead(of: own, among: [reader, own, writer]) ?? []) == [writer, reader])
        #expect(Self.ahead(of: own, among: [reader, own]) == [reader])
        let made = [(node: own, czxid: Int64(60)), (node: reader, czxid: 70)]
        #expect(Self.predecessors(ContenderOrder.view(of: made, own: [own])) == [reader])
    }

    @Test func `The number of waiters ahead leaves out the holder, and counts each claim once`() {
        let claim = [
            "_c_53345f98-9423-4e0c-a7b5-9f819e3ec2e1-lock-0000000003",
            "b3345f9894234e0ca7b59f819e3ec2e1__lock__0000000004",
        ]
        #expect(ContenderOrder(predecessors: []).waitersAhead == 0)
        #expect(ContenderOrder(predecessors: claim).waitersAhead == 0)
        #expect(ContenderOrder(predecessors: ["x-1-0000000001"] + claim).waitersAhead == 1)
        #expect(ContenderOrder(predecessors: claim + ["x-1-0000000005", "x-2-0000000006"]).waitersAhead == 2)
    }

    @Test func `A waiter keeps the names of only a few contenders, however many are ahead`() {
        let readers = (1_000_000_000..<1_000_001_000).map { "r\($0)__rlock__\($0)" }
        let place = ContenderPlace(ContenderOrder(predecessors: readers))
        #expect(place.holders == Array(readers.prefix(16)) && place.holderCount == 1_000)
        #expect(place.blocker == readers.last && place.predecessors == nil)
    }

    @Test func `In whatever order the nodes are listed, all see the same queue, and one is the first`() {
        for seed in 0..<300 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            let count = Int.random(in: 1...12, using: &random)
            let start: Int32 = [0, 5, Int32.max - 1_000_003, Int32.max - 4].randomElement(using: &random) ?? 0
            // Across the end of the counter, which turns negative there.
            let nodes = (0..<count).map { Self.node("n", start &+ Int32($0)) }
            let made = nodes.enumerated().map { (node: $1, czxid: Int64($0)) }.shuffled(using: &random)
            for (index, own) in nodes.enumerated() {
                var view = ContenderOrder.view(of: nodes.shuffled(using: &random), own: [own])
                if case .ambiguous(let asked) = view {
                    #expect(Set(asked) == Set(nodes))
                    view = ContenderOrder.view(of: made, own: [own])
                }
                #expect(Self.predecessors(view) == Array(nodes[..<index]), "seed \(seed)")
            }
        }
    }
}

/// Readers and writers.
@Suite struct SharedOrderTests {
    private static func order(_ nodes: [String], own: String) -> ContenderOrder? {
        if case .present(let order) = ContenderOrder.view(of: nodes, own: [own]) { order } else { nil }
    }

    private static let nodes = [
        "a-__READ__0000000001", "b-__READ__0000000002", "c__lock__0000000003", "d-__READ__0000000004",
        "e-lock-0000000005", "f__rlock__0000000006", "g__rlock__0000000007",
    ]

    @Test(arguments: [(0, nil), (1, nil), (2, 1), (3, 2), (4, 3), (5, 4), (6, 4)])
    func `A reader waits for the nearest writer, a writer for the one before it`(_ own: Int, _ blocker: Int?) throws {
        let order = try #require(Self.order(Self.nodes, own: Self.nodes[own]))
        #expect(order.blocker == blocker.map { Self.nodes[$0] })
    }

    @Test(arguments: [(0, nil), (1, nil), (2, 0), (3, nil), (4, 2), (5, nil)])
    func `A writer can wait for the contender before the nearest, a reader cannot`(_ own: Int, _ forerunner: Int?)
        throws
    {
        let order = try #require(Self.order(Self.nodes, own: Self.nodes[own]))
        #expect(order.forerunner == forerunner.map { Self.nodes[$0] })
    }

    @Test func `All readers up to the first writer are holders`() throws {
        let order = try #require(Self.order(Self.nodes, own: Self.nodes[6]))
        #expect(order.holders == Array(Self.nodes[..<2]) && order.waitersAhead == 4)
        #expect(ContenderOrder.holders(of: Array(Self.nodes[2...])) == [Self.nodes[2]])
        #expect(ContenderOrder.holders(of: ["h-permit-lock-0000000001"]) == [])
    }

    @Test func `Only a claim with one other in its way is the next`() throws {
        let expected = [false, false, false, true, false, false, false]
        for (node, isNext) in zip(Self.nodes, expected) {
            #expect(Self.order(Self.nodes, own: node)?.isNext == isNext, "\(node)")
        }
    }
}
