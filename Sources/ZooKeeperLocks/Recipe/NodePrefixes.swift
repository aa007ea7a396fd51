import DistributedLocks

/// How the nodes of one claim are called, up to the number that the server adds.
struct NodePrefixes: Hashable, Sendable {
    /// One name, or two for clients that do not know each other's.
    let prefixes: [String]

    /// By how many bytes the name of a node can exceed its prefix: the server's number has up to 11 (`-2147483648`),
    /// and a downgrade adds up to 3 (`lock-` becomes `__READ__`).
    static let mostGrowth = 11 + 3

    /// Names for a claim.
    ///
    /// - Parameters:
    ///   - owner: The owner of the claim. It tells the claim's nodes from all other nodes, also when the answer to
    ///     their creation was lost.
    ///   - recipe: Whose names.
    ///   - kind: How the lock is wanted.
    init(_ owner: OwnerID, recipe: ZooKeeperRecipe, kind: ContenderNode.Kind = .exclusive) {
        let curator =
            switch kind {
            case .exclusive where recipe == .curatorReadWrite: "__WRIT__"
            case .exclusive where recipe == .curatorLatch: "latch-"
            case .exclusive: "lock-"
            case .shared: "__READ__"
            case .permit: "permit-lock-"
            }
        let kazoo =
            switch kind {
            case .exclusive: "__lock__"
            case .shared: "__rlock__"
            case .permit: "_permit__lock__"
            }
        switch recipe {
        case .curator, .curatorReadWrite, .curatorLatch: prefixes = [Self.protected(owner) + curator]
        case .kazoo, .kazooSemaphore: prefixes = [Self.digits(owner) + kazoo]
        case .both: prefixes = [Self.protected(owner) + curator, Self.digits(owner) + kazoo]
        }
    }

    private init(prefix: String) {
        prefixes = [prefix]
    }

    /// The name of the node that is a permit, as Curator's `InterProcessSemaphoreV2` writes it. Those of kazoo's
    /// `Semaphore` have no certain form.
    static func lease(_ owner: OwnerID, recipe: ZooKeeperRecipe) -> NodePrefixes {
        NodePrefixes(prefix: recipe == .kazooSemaphore ? digits(owner) + "__lease__" : protected(owner) + "lease-")
    }

    /// Which of the nodes are the claim's.
    func own(among nodes: [String]) -> [String] {
        prefixes.flatMap { prefix in nodes.filter { $0.utf8.starts(with: prefix.utf8) } }
    }

    /// Whether a node is one of a claim's, in whatever mode.
    static func isNode(_ node: String, of owner: OwnerID) -> Bool {
        [protected(owner), digits(owner)].contains { node.utf8.starts(with: $0.utf8) }
    }

    /// What Curator's "protected" nodes begin with.
    private static func protected(_ owner: OwnerID) -> String {
        var name = Array("_c_".utf8)
        name.reserveCapacity(56)
        for (index, digit) in owner.description.utf8.enumerated() {
            if index == 8 || index == 12 || index == 16 || index == 20 { name.append(UInt8(ascii: "-")) }
            name.append(digit)
        }
        name.append(UInt8(ascii: "-"))
        return String(decoding: name, as: UTF8.self)
    }

    /// What kazoo's nodes begin with. The first sign is a letter: Curator takes the whole of a foreign name for its
    /// number, and a name that began with a digit could be the smallest.
    private static func digits(_ owner: OwnerID) -> String {
        let first = Array("abcdef".unicodeScalars)[Int(owner.high >> 60) % 6]
        return "\(Character(first))\(owner.description.dropFirst())"
    }
}
