/// The contenders of a lock in their order, as one of them sees them.
struct ContenderOrder: Hashable, Sendable {
    /// The contenders ahead of the claim, first come first.
    private let ahead: ArraySlice<ContenderNode>
    private let mayHavePairs: Bool
    /// What the claim wants to be.
    let kind: ContenderNode.Kind

    /// Makes an order.
    init(predecessors: [String], kind: ContenderNode.Kind = .exclusive) {
        let ahead = predecessors.compactMap { ContenderNode($0) }
        (self.ahead, self.kind) = (ahead[...], kind)
        mayHavePairs = ContenderList.uniformCount(of: ahead) < ahead.count
    }

    private init(before own: ContenderNode, in list: ContenderList) {
        (ahead, kind) = (list.ordered[..<list.count(before: own.sequence)], own.kind)
        mayHavePairs = list.uniformCount < ahead.count
    }

    /// The contenders before nodes that have been deleted; `nil` if there are none, or the numbers do not tell.
    init?(before deleted: [String], in list: ContenderList) {
        guard let first = deleted.compactMap({ ContenderNode($0) }).min(by: { $0.sequence < $1.sequence }),
            !Self.isAtEnd(list.ordered), list.count(before: first.sequence) > 0
        else { return nil }
        self.init(before: first, in: list)
    }

    /// The nodes of the contenders ahead, first come first.
    var predecessors: [String] { ahead.map(\.node) }

    /// The nearest contender that has to be gone before the claim can hold the lock, `nil` if there is none.
    ///
    /// Readers pass over readers. So a reader is woken once, by the last writer before it, and then together with all
    /// readers behind that writer.
    var blocker: String? {
        (kind == .shared ? ahead.last { $0.kind != .shared } : ahead.last)?.node
    }

    /// The contender before the ``blocker``; `nil` for readers, of which many can wait for the same one.
    ///
    /// A claim that watches this one looks again as soon as it is gone. If only the blocker is left then, the claim
    /// ``isNext``, and does not have to look when the blocker releases the lock. So a release wakes two waiters,
    /// whatever their number.
    var forerunner: String? {
        guard kind == .exclusive, ahead.last?.endsWithNode ?? false else { return nil }
        return ahead.dropLast().last?.node
    }

    /// Whether the claim can hold the lock as soon as the node of its ``blocker`` is gone: nothing else is in the way,
    /// and nothing can come in between, since later nodes have later numbers.
    var isNext: Bool {
        let blocking = ahead.lazy.filter { kind != .shared || $0.kind != .shared }
        return blocking.prefix(2).count == 1 && blocking.allSatisfy(\.endsWithNode)
    }

    /// The holders: the first contender, and if it is a reader, all that follow it up to the first writer. Each claim
    /// once.
    var holders: [String] { Self.holders(of: claims.lazy.map { $0.node }) }

    /// The number of waiters ahead of the claim, the holders not counted.
    var waitersAhead: Int { claims.count - holders.count }

    /// The contenders ahead, each claim by its first node: a claim may have two nodes, of different forms.
    private var claims: ArraySlice<ContenderNode> {
        guard mayHavePairs else { return ahead }
        var seen: Set<String> = []
        return ahead.filter { seen.insert($0.claim).inserted }
    }

    /// The holders among the contenders of a lock in their order.
    static func holders(of order: some Collection<String>) -> [String] {
        guard let first = order.first, let kind = ContenderNode(first)?.kind else { return [] }
        switch kind {
        case .exclusive: return [first]
        case .shared: return Array(order.prefix { ContenderNode($0)?.kind == .shared })
        // The node of a claim that has got a permit is not in this queue.
        case .permit: return []
        }
    }

    /// Numbers within this of their end, or beyond it, do not tell the order of the claims.
    private static let margin: Int32 = 1_000_000

    /// What a look at the nodes of a lock shows.
    enum View: Hashable, Sendable {
        /// The claim has no node in the directory.
        case absent
        /// The place of the claim.
        case present(ContenderOrder)
        /// The numbers do not tell: ask when each was made.
        case ambiguous([String])
    }

    /// Orders the nodes of a lock.
    ///
    /// - Parameters:
    ///   - nodes: The children of the lock's node, in any order. Whatever is no contender is passed over.
    ///   - own: The names of the nodes of the claim.
    /// - Returns: The place of the claim. The order of numbers is that of the contenders unless the counter has come to
    ///   its end: it has 32 bits, and stays at its largest value or goes on with negative ones, depending on the
    ///   server.
    static func view(of nodes: [String], own: [String]) -> View { view(in: ContenderList(nodes), own: own) }

    /// The same for a list that has been read.
    static func view(in list: ContenderList, own: [String]) -> View {
        let mine = own.compactMap { node in
            ContenderNode(node).flatMap { list.contenders(at: $0.sequence).first { $0.node == node } }
        }
        guard mine.count == own.count, let first = mine.min(by: { $0.sequence < $1.sequence }) else { return .absent }
        let isShared = list.contenders(at: first.sequence).contains { !own.contains($0.node) }
        if isShared || isAtEnd(list.ordered) { return .ambiguous(list.listed.map(\.node)) }
        return .present(ContenderOrder(before: first, in: list))
    }

    /// Orders contenders by their numbers, and where these do not tell, by when they were made.
    ///
    /// Numbers come first, since a node can be made later for a place that was taken before: Curator's writer that
    /// becomes a reader keeps its number.
    ///
    /// - Parameters:
    ///   - made: The transactions in which the nodes were made, of the nodes that still exist.
    ///   - own: The names of the nodes of the claim.
    /// - Returns: The place of the claim.
    static func view(of made: [(node: String, czxid: Int64)], own: [String]) -> View {
        let isAtEnd = isAtEnd(ContenderList(made.map(\.node)).ordered)
        let places = made.map {
            Place(number: isAtEnd ? 0 : ContenderNode($0.node)?.sequence ?? 0, czxid: $0.czxid, node: $0.node)
        }
        let mine = places.filter { own.contains($0.node) }
        guard mine.count == own.count, let first = mine.min() else { return .absent }
        let before = places.filter { ($0.number, $0.czxid) < (first.number, first.czxid) }
        let kind = ContenderNode(first.node)?.kind ?? .exclusive
        return .present(ContenderOrder(predecessors: before.sorted().map(\.node), kind: kind))
    }

    /// The nodes of a lock in their order, for a reader without a node of its own; `nil` if the numbers do not tell it.
    static func order(of nodes: [String]) -> [String]? {
        let contenders = ContenderList(nodes).ordered
        guard !isAtEnd(contenders), Set(contenders.map(\.sequence)).count == contenders.count else { return nil }
        return contenders.map(\.node)
    }

    /// Whether the number of a contender is far enough from the end of the counter to order it among all claims, also
    /// among those that come while it holds the lock.
    static func tellsOrder(_ node: String) -> Bool {
        ContenderNode(node).map { $0.sequence >= 0 && $0.sequence < .max - 2 * margin } ?? false
    }

    /// Whether the counter is about to come to its end, or has been there, as contenders in the order of their numbers
    /// show.
    private static func isAtEnd(_ contenders: [ContenderNode]) -> Bool {
        guard let first = contenders.first, let last = contenders.last else { return false }
        return first.sequence < 0 || last.sequence > .max - margin
    }

    /// What orders a contender.
    private struct Place: Comparable {
        let number: Int32
        let czxid: Int64
        let node: String

        static func < (lhs: Place, rhs: Place) -> Bool {
            (lhs.number, lhs.czxid, lhs.node) < (rhs.number, rhs.czxid, rhs.node)
        }
    }
}
