import DistributedLocks
import NetworkSupport

/// Scans the locks directly below the path of a URL for two kinds of contender nodes: those that are not ephemeral, and
/// so never go away, and those of programs whose recipe ignores our nodes. The scan reads the data of no node.
///
/// This is a part of `dlock doctor` for ZooKeeper. A contender is the node of one holder or waiter, below the lock's
/// node. A recipe is a library's way to name these nodes: two programs exclude each other only if their recipes agree.
struct NodeSurvey {
    /// The text before the sequence number in the node names of other programs, and the recipes whose nodes these
    /// programs wait for.
    private static let programs: [(mark: String, name: String, recipes: [ZooKeeperRecipe])] = [
        ("-lock-", "Curator's mutex (recipe=curator)", [.curator, .both]),
        ("__lock__", "kazoo (recipe=kazoo)", [.kazoo, .both, .kazooSemaphore]),
        ("__WRIT__", "Curator's read/write lock (recipe=curator-rw)", [.curatorReadWrite]),
        ("-latch-", "Curator's LeaderLatch (recipe=curator-latch)", [.curatorLatch]),
    ]
    /// At most this many locks, and this many contenders, are checked.
    private static let limit = 1_000

    private let root: ZooKeeperStore
    private let configuration: ZooKeeperConfiguration

    /// Takes a client whose paths begin at the root, and the configuration of the locks.
    init(_ root: ZooKeeperStore, _ configuration: ZooKeeperConfiguration) {
        self.root = root
        self.configuration = configuration
    }

    func run() async throws -> [Finding] {
        let chroot = Chroot(configuration.chroot)
        var unreadable: [String] = []
        let names = try await root.children(of: [chroot.full("/")], unreadable: &unreadable).first?.nodes ?? []
        guard unreadable.isEmpty else {
            return [Finding.Check.leftovers, .otherLocks].map {
                $0.unseen("this client may not list the locks", remedy: "Retry as another user.")
            }
        }
        let places = names.prefix(Self.limit).map { chroot.full("/\($0)") }
        let contenders = try await root.children(of: places, unreadable: &unreadable).flatMap { path, nodes in
            nodes.filter { ContenderNode($0) != nil }.map { (path: "\(path)/\($0)", node: $0) }
        }
        let isPartial = !unreadable.isEmpty || max(names.count, contenders.count) > Self.limit
        let scope = isPartial ? ", in the part that was checked" : ""
        return [
            try await leftovers(among: contenders.prefix(Self.limit).map(\.path), scope),
            otherLocks(among: contenders.map(\.node), scope),
        ]
    }

    private func leftovers(among paths: [String], _ scope: String) async throws -> Finding {
        var endless: [String] = []
        for batch in paths.batches(of: 256) {
            let outcomes = try await root.client.send(
                batch.map { Operation.exists(path: $0) },
                until: root.requestDeadline
            )
            for (path, outcome) in zip(batch, outcomes) {
                guard case .success(.stat(let stat)) = try outcome.get().result else { continue }
                if stat.ephemeralOwner == 0 { endless.append(path) }
            }
        }
        guard let first = endless.min() else {
            return Finding.Check.leftovers.ok("all contenders are ephemeral\(scope)")
        }
        return Finding.Check.leftovers.warning(
            "contenders that are not ephemeral\(scope): \(endless.count), such as \(first)",
            remedy: "Another program created them, or a copy of the data. Delete them."
        )
    }

    private func otherLocks(among nodes: [String], _ scope: String) -> Finding {
        let others = Self.programs.filter { program in
            !program.recipes.contains(configuration.recipe) && nodes.contains { $0.contains(program.mark) }
        }
        guard !others.isEmpty else { return Finding.Check.otherLocks.ok("no contender has another recipe\(scope)") }
        return Finding.Check.otherLocks.warning(
            "contenders have the names of \(others.map(\.name).joined(separator: ", and of "))",
            remedy: "To share those locks, write their recipe= into the URL; recipe=both serves Curator and kazoo."
        )
    }
}
