/// What is below the node of a lock, read once for all claims that share the list.
struct ContenderList: Sendable {
    /// The contenders as they were listed.
    let listed: [ContenderNode]
    /// The same in the order of their numbers.
    let ordered: [ContenderNode]
    /// How many of the first of these have the same form of name, so that each is a claim of its own.
    let uniformCount: Int
    /// All other nodes.
    let others: [String]

    /// Reads the names of nodes, in any order.
    init(_ nodes: [String]) {
        var (contenders, others): ([ContenderNode], [String]) = ([], [])
        for node in nodes {
            if let contender = ContenderNode(node) { contenders.append(contender) } else { others.append(node) }
        }
        listed = contenders
        ordered = contenders.sorted { $0.sequence < $1.sequence }
        uniformCount = Self.uniformCount(of: ordered)
        self.others = others
    }

    static func uniformCount(of contenders: [ContenderNode]) -> Int {
        guard contenders.count > 1 else { return contenders.count }
        let isGuarded = ContenderNode.isGuarded(contenders[0].node)
        return contenders.prefix { ContenderNode.isGuarded($0.node) == isGuarded }.count
    }

    /// How many have smaller numbers.
    func count(before sequence: Int32) -> Int {
        var (low, high) = (0, ordered.count)
        while low < high {
            let middle = (low + high) / 2
            if ordered[middle].sequence < sequence { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The contenders with a number.
    func contenders(at sequence: Int32) -> ArraySlice<ContenderNode> {
        ordered[count(before: sequence)...].prefix { $0.sequence == sequence }
    }
}
