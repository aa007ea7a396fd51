/// What a waiting claim keeps of its ``ContenderOrder``. If each waiter kept the list of those ahead, their memory would
/// grow with the square of the queue.
struct ContenderPlace: Hashable, Sendable {
    let kind: ContenderNode.Kind
    let blocker: String?
    let forerunner: String?
    let isNext: Bool
    /// The first holders, as many as a caller is told of.
    let holders: [String]
    let holderCount: Int
    let waitersAhead: Int
    /// The nodes of all contenders ahead; `nil` unless they were asked for.
    let predecessors: [String]?

    /// How many holders are named to a caller that cannot have the lock.
    static let describedHolders = 16

    init(_ order: ContenderOrder, withPredecessors: Bool = false) {
        let allHolders = order.holders
        kind = order.kind
        blocker = order.blocker
        forerunner = order.forerunner
        isNext = order.isNext
        holders = Array(allHolders.prefix(Self.describedHolders))
        holderCount = allHolders.count
        waitersAhead = order.waitersAhead
        predecessors = withPredecessors ? order.predecessors : nil
    }
}
