import DistributedLocks

@testable import ZooKeeperLocks

extension FuzzTarget {
    /// The names of the nodes of a lock, of any recipe, one in each line; the last bytes choose which are one's own.
    static let nodeNames = FuzzTarget(name: "node-names") { bytes in
        var input = Input(bytes)
        let choice = Int(input.choice())
        let parts = input.parts(separator: UInt8(ascii: "\n"), atMost: 16)
        let nodes = Array(Set(parts.map { String(decoding: $0, as: UTF8.self) })).sorted()
        let contenders = nodes.compactMap { ContenderNode($0) }
        for contender in contenders {
            try require(contender.node.utf8.count > 1 && !contender.claim.isEmpty, "a contender has a name and a claim")
            let digits = String(contender.sequence.magnitude).utf8.reversed()
            try require(contender.node.utf8.reversed().starts(with: digits), "a contender ends with its number")
        }
        if let order = ContenderOrder.order(of: nodes) {
            try require(Set(order) == Set(contenders.map(\.node)), "the order has all contenders")
            try require(ContenderOrder.order(of: nodes.reversed()) == order, "the order of the list does not matter")
        }
        let own = nodes.isEmpty ? [] : [nodes[choice % nodes.count]]
        try check(ContenderOrder.view(of: nodes, own: own), contenders, own)
        let made = contenders.enumerated().map { (node: $1.node, czxid: Int64($0 % 5)) }
        try check(ContenderOrder.view(of: made, own: own), contenders, own)
    }

    private static func check(_ view: ContenderOrder.View, _ contenders: [ContenderNode], _ own: [String]) throws {
        let all = Set(contenders.map(\.node))
        switch view {
        case .absent: try require(own.isEmpty || !all.contains(own[0]), "a contender is not absent")
        case .ambiguous(let nodes): try require(Set(nodes) == all, "all contenders are asked for")
        case .present(let order):
            try require(all.isSuperset(of: order.predecessors), "only contenders are ahead")
            try require(order.predecessors.allSatisfy { !own.contains($0) }, "a claim is not ahead of itself")
            try require(
                order.waitersAhead <= max(0, order.predecessors.count - 1),
                "no more wait ahead than have nodes"
            )
        }
    }

    /// The data of a node, of this library or of another program.
    static let nodeData = FuzzTarget(name: "node-data") { bytes in
        var input = Input(bytes)
        let stat = Stat(ctime: input.number())
        let data = Array(input.bytes)
        let text = NodeText(data, stat)
        _ = (text.holder.description, text.holder.waitingSince?.description)
        for part in [text.holder.host, text.holder.label] {
            try require((part?.utf8.count ?? 0) <= Holder.maximumLabelLength, "texts of a holder are not long")
        }
        let revoked = NodeText(NodeText.revoked(data), stat)
        try require(revoked.isRevoked, "what is revoked is read as revoked")
        guard let owner = text.owner else { return }
        try require(data.count > 4_000 || revoked.owner == owner, "the owner of a revoked node stays the same")
        let again = NodeText(NodeText.bytes(owner, text.holder), stat)
        try require(again.owner == owner && !again.isRevoked, "the owner is written as it was")
        try require(again.holder.processID == text.holder.processID, "the process is written as it was")
        try require(again.holder.waitingSince == text.holder.waitingSince, "the time is written as it was")
        try require(again.holder.host == text.holder.host, "the host is written as it was")
        try require(again.holder.label == text.holder.label, "the label is written as it was")
    }
}
