import DistributedLocksTesting
import HistoryChecking
import NetworkTestSupport
import TestSupport

@testable import DistributedLocks
@testable import ZooKeeperLocks

/// Looks whether promises hold at any moment of a simulation, and at its end: those of every store, and what the nodes
/// and sessions of ZooKeeper have to show.
final class ZooKeeperChecker: SimulationChecker {
    /// Where a node is below that of a name.
    private enum Place {
        /// In the queue of the name.
        case queue
        /// Among the permits.
        case permits
        /// In the queue of the mutex that guards the permits.
        case mutex
    }

    /// A node of a claim.
    private struct Contending {
        let place: Place
        let path: String
        let name: String
        let stat: Stat
        /// The token of the claim, if it is granted.
        let token: Int64

        var kind: ContenderNode.Kind? { ContenderNode(name)?.kind }
    }

    private unowned let simulation: ZooKeeperSimulation
    /// What was granted, by the numbers of the users.
    private var granted: [Int: ClaimNodes] = [:]
    /// The nodes of each lock, and the last transactions in which one came or went.
    private var nodes: [String: (changes: [Int64], found: [Contending])] = [:]
    /// The tokens of permits, by the transactions that made their nodes.
    private var tokens: [Int64: Int64] = [:]
    /// The claims, by the transactions that made their nodes.
    private var claims: [Int64: String] = [:]
    /// How many tokens that were taken from their holders the history knows of.
    private var revocations = 0
    private var seen: Int64 = -1
    /// Sessions that an operator has ended, and the transactions of their nodes.
    var endedSessions: Set<Int64> = []
    var endedNodes: Set<Int64> = []

    init(_ simulation: ZooKeeperSimulation) {
        self.simulation = simulation
        super.init(simulation)
    }

    private var zooKeeper: FakeZooKeeper { simulation.zooKeeper }

    /// The history also hears of the tokens that were taken from their holders.
    override func recordLosses() {
        super.recordLosses()
        guard zooKeeper.cutOff.count + endedNodes.count != revocations else { return }
        revocations = zooKeeper.cutOff.count + endedNodes.count
        for token in removed {
            for name in simulation.conditions.names {
                record(.revoked(name: name, FencingToken(rawValue: UInt64(token))))
            }
        }
    }

    /// The nodes of a lock as the leader knows them, in their order.
    private func contenders(_ name: String, _ place: Place = .queue) -> [Contending] {
        nodes[name]?.found.filter { $0.place == place } ?? []
    }

    /// Looks at a lock, if its nodes have changed.
    ///
    /// - Returns: Whether there is anything new.
    private func refresh(_ name: String) -> Bool {
        let paths = simulation.paths(of: name)
        let directories: [(place: Place, path: String)] =
            [(.queue, paths.queue), (.permits, paths.permits)] + (paths.mutex.map { [(.mutex, $0)] } ?? [])
        let changes = directories.map { zooKeeper.head.node($0.path)?.stat.pzxid ?? 0 }
        guard nodes[name]?.changes != changes else { return false }
        let found = directories.flatMap { directory in
            let names = zooKeeper.head.node(directory.path)?.children.map(\.text) ?? []
            return names.compactMap { contending($0, directory.place, below: directory.path) }
        }
        nodes[name] = (changes, found.sorted { ($0.stat.czxid, $0.path) < ($1.stat.czxid, $1.path) })
        return true
    }

    private func contending(_ name: String, _ place: Place, below directory: String) -> Contending? {
        guard place == .permits || ContenderNode(name) != nil, let node = zooKeeper.head.node("\(directory)/\(name)")
        else {
            return nil
        }
        let token = NodeText(node.data, node.stat).token
        if let token { tokens[node.stat.czxid] = token }
        claims[node.stat.czxid] = ContenderNode.claim(of: name)
        return Contending(
            place: place,
            path: "\(directory)/\(name)",
            name: name,
            stat: node.stat,
            token: token ?? node.stat.czxid
        )
    }

    /// The tokens that were taken from their holders, who learn it afterwards.
    ///
    /// A holder that becomes the writer may not know yet that it has another node: it loses the lock with that one,
    /// too.
    private var removed: Set<Int64> {
        let nodes = zooKeeper.cutOff.union(endedNodes)
        guard !nodes.isEmpty else { return [] }
        var latest: [String: Int64] = [:]
        for node in nodes { if let claim = claims[node] { latest[claim] = max(latest[claim] ?? 0, node) } }
        let replaced = claims.filter { node, claim in latest[claim].map { node < $0 } ?? false }.keys
        return Set(nodes.union(replaced).map { tokens[$0] ?? $0 })
    }

    private func isRemoved(_ token: Int64) -> Bool { removed.contains(token) }

    // MARK: Events

    override func granted(_ user: SimulatedUser, _ token: FencingToken) -> Bool {
        guard let process = user.process as? ZooKeeperProcess, let owner = user.owner,
            let nodes = process.store.claims.holding(of: owner)?.nodes
        else { return false }
        granted[user.number] = nodes
        _ = super.granted(user, token)
        for name in simulation.conditions.names { _ = refresh(name) }
        if process.view.id != nodes.sessionID {
            simulation.violate("\(user) is granted by session \(nodes.sessionID.hex), which has expired")
        }
        guard !isRemoved(nodes.czxid) else { return true }
        if let other = obstacle(for: user, nodes) { simulation.violate("\(user) is granted while \(other) is there") }
        expectNode(of: user, nodes)
        return true
    }

    /// A node that must not be there when a user is granted a lock.
    private func obstacle(for user: SimulatedUser, _ nodes: ClaimNodes) -> String? {
        let earlier = contenders(user.name).filter { $0.stat.czxid < nodes.czxid }
        let permits = contenders(user.name, .permits)
        switch user.mode {
        case .exclusive: return (earlier.first ?? permits.first)?.path
        case .shared: return (earlier.first { $0.kind != .shared } ?? permits.first)?.path
        case .permit(let limit):
            let others = permits.filter { !isRemoved($0.token) }
            return others.count > limit ? others.last?.path : earlier.first { $0.kind != .permit }?.path
        }
    }

    /// After the first connection, an outage ends no acquire before its timeout.
    override func failedEarly(_ user: SimulatedUser, _ error: any Error) {
        guard simulation.flaw == nil, case LockError.unreachable = error else { return }
        guard (user.process as? ZooKeeperProcess)?.store.client.hasBeenAttached == true else { return }
        simulation.violate("\(user) does not retry: \(error)")
    }

    /// No node of a claim remains, as its process says.
    override func ended(_ user: SimulatedUser) {
        guard !user.process.isStoreClosed, user.loss == nil, let owner = user.owner,
            let process = user.process as? ZooKeeperProcess
        else { return }
        _ = refresh(user.name)
        let session = process.view.id
        let left = (nodes[user.name]?.found ?? []).filter { node in
            node.stat.ephemeralOwner == session && NodePrefixes.isNode(node.name, of: owner)
        }
        if let node = left.first { simulation.violate("\(user) is done, and \(node.path) is left") }
    }

    // MARK: At any moment

    override func look() {
        super.look()
        let live = holders.filter(\.isLive)
        for user in live {
            let id = (user.process as? ZooKeeperProcess)?.view.id
            guard let id, id != granted[user.number]?.sessionID else { continue }
            simulation.violate("\(user) is held, and the session of its process is another one")
        }
        if simulation.flaw == nil { checkBudgets() }
        if zooKeeper.refusals > 0 { simulation.violate("a request was sent without a SASL login") }
        guard zooKeeper.head.zxid != seen else { return }
        seen = zooKeeper.head.zxid
        checkSessions()
        for name in simulation.conditions.names where refresh(name) {
            for user in live where user.name == name {
                if let nodes = nodes(of: user) { expectNode(of: user, nodes) }
            }
            checkDoubles(name)
        }
    }

    /// The nodes of a user; `nil` while others take their place.
    private func nodes(of user: SimulatedUser) -> ClaimNodes? {
        let holding = user.owner.flatMap { (user.process as? ZooKeeperProcess)?.store.claims.holding(of: $0) }
        return holding.map { $0.isChanging ? nil : $0.nodes } ?? granted[user.number]
    }

    /// A holder has its node, and its session.
    private func expectNode(of user: SimulatedUser, _ nodes: ClaimNodes) {
        guard !isRemoved(nodes.czxid) else { return }
        if !(self.nodes[user.name]?.found ?? []).contains(where: { nodes.paths.contains($0.path.withoutChroot) }) {
            simulation.violate("\(user) is held, and its node is gone")
        }
    }

    /// A session lives for as long as its process has a proof of that.
    private func checkSessions() {
        for process in simulation.zooKeeperProcesses where !process.isDead && !process.isStoreClosed {
            guard let id = process.view.id, let deadline = process.view.deadline, process.now < deadline else {
                continue
            }
            if !zooKeeper.sessions.contains(id), !endedSessions.contains(id) {
                let time = simulation.milliseconds(process.clock.time(of: deadline))
                simulation.violate("c\(process.number) believes that its session lives until \(time)")
            }
        }
    }

    /// A session owns no more than its process has reserved, and so stays within any limit.
    private func checkBudgets() {
        for process in simulation.zooKeeperProcesses where !process.isDead && !process.isStoreClosed {
            guard let id = process.view.id else { continue }
            let owned = zooKeeper.head.bytes(of: id)
            let reserved = process.store.reservedBytes
            if owned > reserved {
                simulation.violate("c\(process.number) owns \(owned) bytes, and reserved \(reserved)")
            }
        }
    }

    /// No claim has more nodes than it should.
    private func checkDoubles(_ name: String) {
        // A reader that becomes the writer has nodes of both for a moment.
        var claims: [String: Set<Int64>] = [:]
        for node in contenders(name) where ContenderNode.claim(of: node.name) != node.name {
            let kind = node.kind.map { "\($0)" } ?? ""
            claims["\(kind) \(ContenderNode.claim(of: node.name))", default: []].insert(node.stat.czxid)
        }
        if let double = claims.first(where: { $0.value.count > 1 }) {
            simulation.violate("there are nodes of two transactions for claim \(double.key)")
        }
    }

    // MARK: At the end

    override var remains: [String] { simulation.conditions.names.flatMap { nodes[$0]?.found.map(\.path) ?? [] } }
}

extension String {
    /// The path as clients know it.
    fileprivate var withoutChroot: String { String(dropFirst("/top/locks".count)) }
}
