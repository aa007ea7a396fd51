@testable import ZooKeeperLocks

/// The children of one lock's node, as a value that the search can copy and compare. The lock's node always exists.
struct LockDirectory: Hashable {
    static let path = "/lock"

    struct Node: Hashable {
        let path: String
        let client: Int
        let session: Int64
        let czxid: Int64
    }

    /// In the order of their creation.
    private(set) var nodes: [Node] = []
    private var sequence = 0

    func contains(_ path: String) -> Bool { nodes.contains { $0.path == path } }

    /// Runs a request. Watches are not kept here.
    mutating func run(_ operation: Operation, client: Int, session: Int64) -> Result<Reply, ServerError> {
        switch operation {
        case .create(let prefix, _, _, .ephemeralSequential):
            let node = create(prefix, client: client, session: session, czxid: nextZxid)
            return .success(.created(path: node.path, stat(of: node)))
        case .multi(let steps):
            return .success(.results(run(steps, client: client, session: session)))
        case .delete(let path, _):
            guard contains(path) else { return .failure(.noNode) }
            nodes.removeAll { $0.path == path }
            return .success(.done)
        case .exists(let path, false):
            return node(at: path).map { .stat(stat(of: $0)) }
        case .getData(let path, false):
            return node(at: path).map { .data([], stat(of: $0)) }
        case .getChildren(Self.path, false):
            // A server lists children in no particular order.
            return .success(.children(nodes.reversed().map { String($0.path.dropFirst(Self.path.count + 1)) }))
        case .watch:
            return .success(.done)
        default:
            return .failure(.unimplemented)
        }
    }

    mutating func removeNodes(of client: Int) {
        nodes.removeAll { $0.client == client }
    }

    /// Only creations are counted, since only their zxids are ever compared.
    private var nextZxid: Int64 { Int64(sequence + 1) }

    /// The recipe's transactions either create nodes or check them.
    private mutating func run(_ steps: [MultiOperation], client: Int, session: Int64) -> [MultiResult] {
        let czxid = nextZxid
        return steps.map { step in
            switch step {
            case .create(let prefix, _, _, _):
                .created(path: create(prefix, client: client, session: session, czxid: czxid).path)
            case .check(let path, _):
                path == Self.path || contains(path) ? .done : .failed(.noNode)
            case .delete, .setData:
                .failed(.unimplemented)
            }
        }
    }

    private mutating func create(_ prefix: String, client: Int, session: Int64, czxid: Int64) -> Node {
        let digits = String(sequence)
        let path = prefix + String(repeating: "0", count: 10 - digits.count) + digits
        let node = Node(path: path, client: client, session: session, czxid: czxid)
        nodes.append(node)
        sequence += 1
        return node
    }

    private func node(at path: String) -> Result<Node, ServerError> {
        guard let node = nodes.first(where: { $0.path == path }) else { return .failure(.noNode) }
        return .success(node)
    }

    private func stat(of node: Node) -> Stat { Stat(czxid: node.czxid, ephemeralOwner: node.session) }
}
