import DistributedLocks

/// Everything that the nodes of one claim are made from.
struct ClaimPlan: Sendable {
    /// The node that the contenders are below.
    let directory: String
    /// Where the permits of the name are, beside which the claim cannot hold it; `nil` for claims that do not look for
    /// permits here.
    let semaphore: LockNodes?
    /// How the nodes are called.
    let names: NodePrefixes
    /// What is written into them.
    let data: [UInt8]
    /// The rights to the nodes.
    let access: [AccessRule]
    /// How nodes above are made: containers vanish by themselves once they are empty.
    let directoryMode: CreateMode

    /// The path of a node in the directory.
    func path(_ node: String) -> String { "\(directory)/\(node)" }

    /// The name of a node in the directory.
    func node(_ path: String) -> String { String(path.utf8.dropFirst(directory.utf8.count + 1)) ?? path }

    /// The most bytes that the nodes take in the transaction that ends their session, in either mode.
    func sessionBytes(below chroot: String) -> Int {
        let lengthField = 4
        let parent = chroot.utf8.count + directory.utf8.count + "/".utf8.count
        return names.prefixes.reduce(0) { $0 + lengthField + parent + $1.utf8.count + NodePrefixes.mostGrowth }
    }

    /// The request that makes the nodes.
    var creation: Operation {
        if names.prefixes.count == 1, let prefix = names.prefixes.first {
            return .create(path: path(prefix), data: data, access: access, mode: .ephemeralSequential)
        }
        // One transaction: the numbers follow each other, and no client ever sees one node without the other.
        return .multi(
            names.prefixes.map { .create(path: path($0), data: data, access: access, mode: .ephemeralSequential) }
        )
    }

    /// The requests that make the nodes above, from the first below the chroot down to the directory. It is no error if
    /// a node exists already.
    func makingAncestors(_ mode: CreateMode) -> [Operation] {
        LockPaths.ancestors(of: directory).map { .create(path: $0, data: [], access: access, mode: mode) }
    }
}
