import DistributedLocks

/// The ZooKeeper nodes that one claim (request for a lock) has as a reader, those that it has as the writer, and the
/// transactions that switch between them.
///
/// Both sets have the same sequence numbers, so that the claim keeps its place in the queue. Curator does the same when
/// a writer becomes a reader (https://issues.apache.org/jira/browse/CURATOR-621).
///
/// A set has one node, or two if the lock is shared with libraries that do not recognize each other's node names.
///
/// An operator's forced release writes into a holder's nodes before it deletes them. The transactions that give the
/// claim a new mode check the nodes' versions, and so fail after that write.
struct ReaderWriterNodes: Hashable, Sendable {
    /// The paths of the reader's nodes.
    let reader: [String]
    /// The paths of the writer's nodes, in the same order.
    let writer: [String]

    /// Derives both sets of paths from the nodes that a claim has. Returns `nil` if their names do not follow the
    /// recipe, or if ZooKeeper's sequence counter is at or near its overflow, where numbers do not give the order.
    ///
    /// - Parameters:
    ///   - nodes: The nodes that the claim has now, in either mode.
    ///   - owner: The ID of the claim, which is in the names of its nodes.
    ///   - recipe: The library, such as Curator or kazoo, whose way to name nodes is used.
    init?(_ nodes: ClaimNodes, _ owner: OwnerID, recipe: ZooKeeperRecipe) {
        let names = [ContenderNode.Kind.shared, .exclusive].map {
            NodePrefixes(owner, recipe: recipe, kind: $0).prefixes
        }
        var numbers: [Substring] = []
        for (index, node) in nodes.paths.map(ZooKeeperPath.lastComponent).enumerated() {
            let prefix = names.compactMap { $0.dropFirst(index).first }.first { node.utf8.starts(with: $0.utf8) }
            guard let prefix, ContenderOrder.tellsOrder(node) else { return nil }
            numbers.append(Substring(node.utf8.dropFirst(prefix.utf8.count)))
        }
        guard names.allSatisfy({ $0.count == numbers.count }) else { return nil }
        let paths = names.map { zip($0, numbers).map { "\(nodes.directory)/\($0)\($1)" } }
        (reader, writer) = (paths[0], paths[1])
    }

    /// All of them.
    var all: [String] { reader + writer }

    /// Turns the writer into a reader.
    ///
    /// A waiter may assume that it holds the lock as soon as the writer's node is gone. So the transaction first
    /// changes the node's data: the waiter gets that event instead of the deletion, and checks the queue again.
    ///
    /// - Parameters:
    ///   - data: What is written into the reader's nodes.
    ///   - access: The rights to them.
    ///   - version: How often this store has written into the writer's nodes.
    /// - Returns: One transaction. It fails if an operator has written into the writer's nodes.
    func downgrade(_ data: [UInt8], access: [AccessRule], version: Int32) -> Operation {
        .multi(
            writer.map { .setData(path: $0, data: data, version: version) }
                + reader.map { .create(path: $0, data: data, access: access, mode: .ephemeral) }
                + writer.map { .delete(path: $0) }
        )
    }

    /// Begins an upgrade: adds the writer's nodes to the reader's, so that later claims wait as for a writer.
    func announceWriter(_ data: [UInt8], access: [AccessRule]) -> Operation {
        .multi(
            reader.map { .check(path: $0, version: 0) }
                + writer.map { .create(path: $0, data: data, access: access, mode: .ephemeral) }
        )
    }

    /// Completes an upgrade: deletes the reader's nodes, and keeps the writer's.
    ///
    /// The transaction also writes into the writer's nodes. Their version then shows whether it was carried out, or the
    /// reader's nodes have gone for another reason.
    func becomeWriter(_ data: [UInt8]) -> Operation {
        .multi(
            reader.map { .delete(path: $0, version: 0) } + writer.map { .setData(path: $0, data: data, version: 0) }
        )
    }

    /// Abandons an upgrade: deletes the writer's nodes, and keeps the reader's.
    func stayReader() -> Operation { .multi(writer.map { .delete(path: $0) }) }
}
