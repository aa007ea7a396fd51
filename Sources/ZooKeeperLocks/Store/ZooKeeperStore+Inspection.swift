public import DistributedLocks
import Logging
import NetworkSupport

extension ZooKeeperStore {
    /// How deep locks are looked for where names are paths.
    private static let depth = 16

    /// The holder and the waiters of a name, of this program or any other; see `LockStore.status`.
    public func status(of name: LockName) async throws -> LockStatus {
        let place = try nodes(of: name)
        return try await translatingErrors {
            try await queue(place, children(of: place.queue)).status(of: name)
        }
    }

    /// The holders and waiters of a name, and a signal for the next change; see `LockStore.status(of:raising:)`.
    ///
    /// Watches the children of the lock's node, and those of a semaphore's node with its permits.
    public func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        let place = try nodes(of: name)
        return try await untilAnswered { deadline in
            guard let nodes = try await children(of: place.queue, raising: signal, until: deadline) else { return nil }
            if place.mayHavePermits(nodes) {
                guard try await children(of: place.permits, raising: signal, until: deadline) != nil else { return nil }
            }
            return try await queue(place, nodes).status(of: name)
        }
    }

    /// Watches the children of a node, or, if there is no such node, for that node.
    ///
    /// - Returns: The children; `nil` if the node was made meanwhile.
    private func children(of path: String, raising signal: ChangeSignal, until deadline: LeaseClock.Instant)
        async throws -> [String]?
    {
        let watch = Watch { [weak signal] _ in signal?.raise() }
        // Otherwise each new connection would set it again, until the node changes.
        signal.onDrop { [weak client] in client?.forget(watch, at: [path]) }
        let children = try await client.send([(.getChildren(path: path, watch: true), watch)], until: deadline)
        switch try children.first?.get().result {
        case .success(.children(let nodes)): return nodes
        case .failure(.noNode): break
        case .failure(let error): throw error
        default: throw LockError.storeFailed(store: label, reason: "it has not listed nodes")
        }
        let node = try await client.send([(.exists(path: path, watch: true), watch)], until: deadline)
        guard case .failure(.noNode)? = try node.first?.get().result else { return nil }
        return []
    }

    /// All names that are held or waited for; see `LockStore.list`. The list is not a snapshot: locks may change while
    /// it is read. Locks whose node this client may not read are left out, and are named in a warning of the log.
    public func list() async throws -> [LockStatus] {
        return try await translatingErrors {
            var found: [LockStatus] = []
            var unreadable: [String] = []
            var level = ["/"]
            for _ in 0..<(paths.areNested ? Self.depth : 1) {
                var next: [String] = []
                let looked = try await children(of: level, unreadable: &unreadable)
                guard !looked.isEmpty || unreadable.isEmpty || level != ["/"] else { throw unreadableNode("/") }
                for (path, nodes) in looked {
                    for node in LockNodes.names(among: nodes, recipe: configuration.recipe)
                    where isLock(node, below: path, nodes) {
                        next.append(path == "/" ? "/\(node)" : "\(path)/\(node)")
                    }
                }
                found += try await statuses(of: next, unreadable: &unreadable)
                level = next
            }
            if !unreadable.isEmpty {
                let names = Set(unreadable).sorted()
                let shown =
                    names.prefix(5).joined(separator: ", ") + (names.count > 5 ? " and \(names.count - 5) more" : "")
                logger.warning("The list lacks locks that this client has no permission to read: \(shown)")
            }
            return found.sorted { $0.name < $1.name }
        }
    }

    /// The directories that are locks in use.
    private func statuses(of directories: [String], unreadable: inout [String]) async throws -> [LockStatus] {
        var names: [LockName] = []
        var locks: [ListedLock] = []
        let places = directories.map { LockNodes($0, recipe: configuration.recipe) }
        for (path, nodes) in try await children(of: places.map(\.queue), unreadable: &unreadable) {
            let place = LockNodes(queue: path, recipe: configuration.recipe)
            guard let name = paths.name(of: place.name) else { continue }
            names.append(name)
            locks.append((place, nodes))
        }
        let queues = try await queues(of: locks)
        return zip(queues, names).map { $0.status(of: $1) }.filter { !$0.isIdle }
    }

    /// Whether a node may be that of a lock. Where no lock is below another, all nodes are, whatever they are called.
    private func isLock(_ node: String, below path: String, _ siblings: [String]) -> Bool {
        if path == "/" { return !paths.isReserved(node) }
        return ContenderNode(node) == nil && !LockNodes.isOfCurator(node, beside: siblings)
    }
}
