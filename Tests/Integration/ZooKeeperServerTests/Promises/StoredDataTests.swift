import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// What earlier versions of `dlock` have left opens, whole, with each recipe: see `Tests/StoredData`.
@Suite(.timeLimit(.minutes(10))) struct StoredDataTests {
    /// The nodes that were stored with one recipe.
    private struct Scene {
        let recipe: ZooKeeperRecipe
        let store: ZooKeeperStore
        let service: LockService
        /// Has the session with which the nodes of all stored claims end.
        let earlier: ZooKeeperStore

        /// The names that are held, with the modes of their holders and waiters.
        var modes: [String: [LockMode]] {
            let two = LockMode.permit(of: 2)
            var modes: [String: [LockMode]] = ["backup": [.exclusive, .exclusive]]
            if recipe.modes.contains(.shared) { modes["catalog"] = [.shared, .shared, .exclusive] }
            if recipe.modes.contains(.permit) { modes["uploads"] = [two, two, two] }
            return modes
        }
    }

    /// The name of the machine that each commit's nodes were written on.
    private static let hosts = [
        "712338d": "vm", "8d17889": "build-1", "1b66d32": "build-1", "bfcbb10": "build-1", "4bc79b9": "build-1",
        "319bdd0": "build-1",
    ]

    /// Runs a body on the nodes that were below `root`, by default the name of the recipe.
    private static func with(
        _ recipe: ZooKeeperRecipe,
        of commit: String = "712338d",
        below root: String? = nil,
        _ body: (Scene) async throws -> Void
    ) async throws {
        let (server, path) = (try await SharedZooKeeper.server(), SharedZooKeeper.freshPath())
        let earlier = try ZooKeeperStore("zookeeper://\(server.address)\(path)")
        let store = try ZooKeeperStore("zookeeper://\(server.address)\(path)?recipe=\(recipe.rawValue)")
        let service = LockService(store)
        do {
            try await load(commit, below: root ?? recipe.rawValue, earlier)
            try await body(Scene(recipe: recipe, store: store, service: service, earlier: earlier))
        } catch {
            await service.close()
            await earlier.close()
            throw error
        }
        await service.close()
        await earlier.close()
    }

    // MARK: Loading

    /// Makes the nodes again that were below a root.
    private static func load(_ commit: String, below root: String, _ store: ZooKeeperStore) async throws {
        let end = store.clock.now.advanced(by: waitTimeout)
        try await store.client.makeChroot(access: [.open], until: end)
        let nodes = try StoredData("\(commit)/zookeeper/nodes").lines.map(StoredNode.init)
        let own = nodes.compactMap { $0.below("/\(root)") }
        try await store.catchUp(with: own.map(\.transaction).max() ?? 0, until: end)
        // What was made together shows that it belongs to one claim.
        for transaction in Set(own.map(\.transaction)).sorted() {
            var together = own.filter { $0.transaction == transaction }
            together[0].data = try await store.dataWithNewToken(of: together[0], among: own, until: end)
            try await store.make(together, until: end)
        }
    }

    // MARK: Opening

    @Test(arguments: ZooKeeperRecipe.allCases, hosts.keys.sorted())
    func `All holders and waiters are seen, in their modes and their order`(_ recipe: ZooKeeperRecipe, _ commit: String)
        async throws
    {
        try await Self.with(recipe, of: commit) { scene in
            let found = try await scene.service.list()
            let modes = Dictionary(
                uniqueKeysWithValues: found.map { ($0.name.text, ($0.holders + $0.waiters).map(\.mode)) }
            )
            #expect(modes == scene.modes)
            for participant in found.flatMap({ $0.holders + $0.waiters }) {
                #expect(participant.owner != nil && participant.holder.host == Self.hosts[commit])
                #expect(participant.holder.processID != nil && participant.holder.waitingSince != nil)
            }
            let backup = try await scene.service.status(of: "backup")
            #expect(backup.holders.map(\.holder.label) == ["pg_dump"])
            #expect(backup.waiters.map(\.holder.label) == ["first in line"])
        }
    }

    @Test(arguments: ZooKeeperRecipe.allCases)
    func `A claim waits behind the stored ones, and has the lock with a larger token when their session has ended`(
        _ recipe: ZooKeeperRecipe
    ) async throws {
        try await Self.with(recipe) { scene in
            var last: [String: FencingToken] = [:]
            for status in try await scene.service.list() {
                last[status.name.text] = status.holders.compactMap(\.token).max()
            }
            #expect(Set(last.keys) == Set(scene.modes.keys))
            try await withThrowingTaskGroup(of: (String, FencingToken).self) { group in
                for name in last.keys {
                    group.addTask {
                        let lease = try await scene.service.lock(name).acquire(timeout: waitTimeout)
                        let token = lease.fencingToken
                        await lease.release()
                        return (name, token)
                    }
                }
                try await waitUntil("the new waiters") {
                    try await scene.service.list().allSatisfy { status in
                        (status.holders + status.waiters).count == (scene.modes[status.name.text] ?? []).count + 1
                    }
                }
                await scene.earlier.close()
                for try await (name, token) in group { #expect(token > (try #require(last[name])), "\(name)") }
            }
            #expect(try await scene.service.list().isEmpty)
        }
    }

    @Test(arguments: ZooKeeperRecipe.allCases)
    func `Slots that have had their run are remembered, and idle names are free`(_ recipe: ZooKeeperRecipe) async throws
    {
        try await Self.with(recipe) { scene in
            guard case .alreadyDone(let run) = try await scene.service.lock("invoices").once(in: "2026-11", { _ in })
            else {
                Issue.record("it has run twice")
                return
            }
            #expect(run.slot == .named("2026-11") && run.holder.host == "vm")
            let nightly = String(decoding: try await scene.store.note(of: LockName("nightly")).bytes, as: UTF8.self)
            #expect(nightly.hasPrefix("dlock-once 1\nperiod ") && nightly.hasSuffix("\nlabel report"))
            for name in ["nightly", "invoices", "idle"] {
                let lease = try await scene.service.lock(name).acquire(timeout: .zero)
                await lease.release()
            }
        }
    }

    @Test(arguments: StoredScene.commits)
    func `Pools, sequences and histories are read whole, and go on when their session has ended`(_ commit: String)
        async throws
    {
        let stored = try StoredScene("\(commit)/zookeeper")
        try await Self.with(.curator, of: commit, below: "default") { scene in
            try await stored.expectAlive(in: scene.service, keepsTokens: false)
            await scene.earlier.close()
            try await stored.expectEnded(in: scene.service)
        }
    }
}

/// A line of the stored data.
private struct StoredNode: Sendable {
    let transaction: Int64
    let mode: CreateMode
    var path: String
    var data: [UInt8]

    init(_ line: [String]) throws {
        transaction = try #require(Int64(line[0]))
        // The numbers of claims are added by the server.
        mode = line[1] == "ephemeral" ? .ephemeralSequential : .persistent
        path = line[2]
        data = Array(line[3].utf8)
    }

    /// The same node below a path; `nil` if it is somewhere else.
    func below(_ path: String) -> StoredNode? {
        guard self.path.hasPrefix("\(path)/") else { return nil }
        var node = self
        node.path.removeFirst(path.count)
        return node
    }

    var creation: MultiOperation {
        .create(path: mode == .ephemeralSequential ? String(path.dropLast(10)) : path, data: data, mode: mode)
    }
}

extension ZooKeeperStore {
    /// Lets the ensemble count beyond the transactions of the one that had the nodes: some texts have them as tokens.
    fileprivate func catchUp(with transaction: Int64, until end: LeaseClock.Instant) async throws {
        let write = Operation.setData(path: LockPaths.notes, data: [])
        _ = try await client.send(.create(path: LockPaths.notes, mode: .persistent), until: end)
        // Few at a time: a server stops reading when it has very many requests to carry out.
        while case .stat(let stat) = try await client.send(write, until: end), stat.mzxid < transaction {
            _ = try await client.send(Array(repeating: (write, Watch?.none), count: 20), until: end)
        }
        _ = try await client.send(.delete(path: LockPaths.notes), until: end)
    }

    /// The entry of a pool has the token of its resource: the transaction of that node, which loading has changed.
    fileprivate func dataWithNewToken(of node: StoredNode, among nodes: [StoredNode], until end: LeaseClock.Instant)
        async throws -> [UInt8]
    {
        var text = String(decoding: node.data, as: UTF8.self)
        guard let token = text.firstMatch(of: /label=dlock-pool%20\+(\d+)/)?.output.1 else { return node.data }
        let resource = try #require(nodes.first { $0.transaction == Int64(token) })
        let reply = try await client.send(.exists(path: resource.path), until: end)
        guard case .stat(let stat) = reply else { throw TimedOut(what: "the node of a resource") }
        text.replaceSubrange(token.startIndex..<token.endIndex, with: "\(stat.czxid)")
        return Array(text.utf8)
    }

    /// Makes nodes in one transaction, those of claims with their numbers.
    fileprivate func make(_ nodes: [StoredNode], until end: LeaseClock.Instant) async throws {
        while true {
            let reply = try await client.send(.multi(nodes.map(\.creation)), until: end)
            guard case .results(let results) = reply else { throw TimedOut(what: "nodes") }
            let made = results.compactMap { result in if case .created(let path) = result { path } else { nil } }
            if made == nodes.map(\.path) { return }
            // Claims before it had gone.
            try #require(made.count == nodes.count && zip(made, nodes).allSatisfy { $0 < $1.path }, "\(results)")
            _ = try await client.send(.multi(made.map { .delete(path: $0) }), until: end)
        }
    }
}
