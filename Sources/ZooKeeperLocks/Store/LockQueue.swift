import DistributedLocks

/// The holders and the waiters of a name, as its nodes show them.
struct LockQueue: Sendable {
    /// One claim, with what is in its nodes.
    struct Claim: Sendable {
        /// The paths of its nodes: clients that do not know each other's names have one each.
        var paths: [String]
        let data: [UInt8]
        let text: NodeText
        let stat: Stat

        /// The name of the first node.
        var node: String { ZooKeeperPath.lastComponent(of: paths[0]) }

        /// The fencing token, if the claim is a holder.
        var token: FencingToken { FencingToken(rawValue: UInt64(bitPattern: text.token ?? stat.czxid)) }

        /// Whether a forced release is about this claim, if it is a holder.
        func isMeant(by condition: HolderCondition) -> Bool {
            if case .owner(let owner) = condition, NodePrefixes.isNode(node, of: owner) { return true }
            return condition.matches(owner: text.owner, token: token)
        }
    }

    /// Those who hold the name together, first come first.
    var holders: [Claim] = []
    /// The others, first come first.
    var waiters: [Claim] = []

    /// Separates holders and waiters.
    ///
    /// - Parameters:
    ///   - contenders: The claims in the queue of the name, in their order.
    ///   - permits: The permits that are held.
    ///   - next: The claim that waits for the next permit, and has its node among them already.
    init(contenders: [Claim], permits: [Claim], next: Claim? = nil) {
        // The queue of a semaphore has waiters only.
        let count = permits.isEmpty ? ContenderOrder.holders(of: contenders.map(\.node)).count : 0
        holders = permits + contenders.prefix(count)
        waiters = [next].compactMap(\.self) + contenders.dropFirst(count)
    }

    /// The same for users.
    func status(of name: LockName) -> LockStatus {
        LockStatus(
            name: name,
            holders: holders.map { participant($0, token: $0.token) },
            waiters: waiters.map { participant($0, token: nil) }
        )
    }

    private func participant(_ claim: Claim, token: FencingToken?) -> LockStatus.Participant {
        let mode: LockMode =
            switch ContenderNode(claim.node)?.kind {
            case .exclusive: .exclusive
            case .shared: .shared
            // Other programs do not write down how many permits there are.
            case .permit, nil: .permit(of: claim.text.permits ?? max(1, holders.count))
            }
        var participant = LockStatus.Participant(
            holder: claim.text.holder,
            mode: mode,
            owner: claim.text.owner,
            token: token
        )
        if token == nil { participant.mayWait = !claim.text.isAsking }
        return participant
    }
}
