import DistributedLocks
import NetworkSupport
import Synchronization

extension ZooKeeperStore {
    /// How many nodes are asked about in one go.
    private static let portion = 256
    /// How many nodes of claims one request reads: some 300 KB.
    private static let claimsPerRequest = 1_024
    /// So many are read one by one, since a server before 3.6 ends the connection at a request for several.
    private static let fewNodes = 4

    /// When to give up on a request that is sent now.
    var requestDeadline: LeaseClock.Instant { clock.now.advanced(by: configuration.requestTimeout) }

    /// Asks, and asks again if an answer gets lost.
    private func read(_ operations: [Operation]) async throws -> [RequestBatch.Outcome] {
        let deadline = requestDeadline
        while true {
            let outcomes = try await client.send(operations, until: deadline)
            let isComplete = !outcomes.contains { if case .failure(.unanswered) = $0 { true } else { false } }
            if isComplete || clock.now >= deadline { return outcomes }
        }
    }

    func children(of directory: String) async throws -> [String] {
        var unreadable: [String] = []
        let nodes = try await children(of: [directory], unreadable: &unreadable).first?.nodes ?? []
        guard unreadable.isEmpty else { throw unreadableNode(directory) }
        return nodes
    }

    func unreadableNode(_ path: String) -> LockError {
        .denied(store: label, reason: "no permission to read the node \(Chroot(configuration.chroot).full(path))")
    }

    /// The children of nodes; missing nodes are left out, and so are those that must not be read.
    func children(
        of directories: [String],
        unreadable: inout [String]
    ) async throws -> [(path: String, nodes: [String])] {
        try claims.checkOpen()
        var found: [(path: String, nodes: [String])] = []
        for directories in directories.batches(of: Self.portion) {
            for (directory, nodes) in zip(directories, try await listings(of: directories)) {
                switch nodes {
                case .success(let nodes): found.append((directory, nodes))
                case .failure(.noAuth): unreadable.append(Chroot(configuration.chroot).full(directory))
                case .failure(.noNode): continue
                case .failure(let error): throw error
                }
            }
        }
        return found
    }

    /// Reads several nodes with one request, which costs a tenth of as many; `nil` if they must be read one by one.
    private func read(together operation: Operation) async throws -> Reply? {
        guard !asksSingly.load(ordering: .relaxed) else { return nil }
        switch try await read([operation]).first {
        case .success(let answer)?:
            if case .failure(.unimplemented) = answer.result { asksSingly.store(true, ordering: .relaxed) }
            return try? answer.result.get()
        // The request or its answer was too long.
        case .failure(.refused)?, nil: return nil
        case .failure(let failure)?: throw failure
        }
    }

    private func data(of paths: [String]) async throws -> [Result<Reply, ServerError>] {
        if paths.count > Self.fewNodes,
            case .dataOfAll(let results) = try await read(together: .getDataOfAll(paths: paths))
        {
            return results
        }
        var results: [Result<Reply, ServerError>] = []
        for paths in paths.batches(of: Self.portion) {
            results += try await read(paths.map { .getData(path: $0) }).map { try $0.get().result }
        }
        return results
    }

    /// What a server says of the children of each node.
    private func listings(of directories: [String]) async throws -> [Result<[String], ServerError>] {
        if directories.count > 1,
            case .childrenOfAll(let listings) = try await read(together: .getChildrenOfAll(paths: directories))
        {
            return listings
        }
        return try await read(directories.map { .getChildren(path: $0) }).map { outcome in
            switch try outcome.get().result {
            case .success(.children(let nodes)): .success(nodes)
            case .success: .failure(.noNode)
            case .failure(let error): .failure(error)
            }
        }
    }

    /// The holders and waiters of a name.
    ///
    /// - Parameters:
    ///   - place: Where its nodes are.
    ///   - nodes: What is below ``LockNodes/queue``.
    /// - Returns: All of them, with what is in their nodes.
    /// - Throws: What keeps a server from telling.
    func queue(_ place: LockNodes, _ nodes: [String]) async throws -> LockQueue {
        let contenders = nodes.compactMap { ContenderNode($0)?.node }
        let order = ContenderOrder.order(of: contenders)
        let described = try await describe((order ?? contenders).map { "\(place.queue)/\($0)" })
        var (permits, next): ([LockQueue.Claim], LockQueue.Claim?) = ([], nil)
        if place.mayHavePermits(nodes) {
            permits = try await describe(place.permits(among: children(of: place.permits))).sorted(by: Self.isOlder)
            if permits.count > 1, let last = permits.last, try await isWaiting(last, in: place) {
                next = permits.removeLast()
            }
        }
        return LockQueue(
            contenders: order == nil ? described.sorted(by: Self.isOlder) : described,
            permits: permits.sorted { $0.token < $1.token },
            next: next
        )
    }

    /// Whether the claim with the latest permit still waits for it. A client of Curator makes the node of its permit
    /// first, and keeps the mutex until others have given theirs back.
    private func isWaiting(_ latest: LockQueue.Claim, in place: LockNodes) async throws -> Bool {
        guard let mutex = place.mutex, let first = try await ContenderOrder.order(of: children(of: mutex))?.first,
            let guardian = try await describe(["\(mutex)/\(first)"]).first
        else { return false }
        return guardian.stat.ephemeralOwner == latest.stat.ephemeralOwner && guardian.stat.czxid < latest.stat.czxid
    }

    private static func isOlder(_ first: LockQueue.Claim, _ second: LockQueue.Claim) -> Bool {
        (first.stat.czxid, first.node) < (second.stat.czxid, second.node)
    }

    /// The claims that nodes belong to, with what is in them.
    private func describe(_ paths: [String]) async throws -> [LockQueue.Claim] {
        var claims: [LockQueue.Claim] = []
        // The nodes of one claim were made in one transaction.
        var places: [Int64: Int] = [:]
        for paths in paths.batches(of: Self.claimsPerRequest) {
            for (path, result) in zip(paths, try await data(of: paths)) {
                guard let (data, stat) = try await content(of: path, result) else { continue }
                if let place = places[stat.czxid] {
                    claims[place].paths.append(path)
                } else {
                    places[stat.czxid] = claims.count
                    let text = NodeText(data, stat)
                    claims.append(LockQueue.Claim(paths: [path], data: data, text: text, stat: stat))
                }
            }
        }
        return claims
    }

    /// What an answer to `getData` says; `nil` if the node is gone. Of a node that this client may not read, servers
    /// still say when it was made.
    private func content(
        of path: String,
        _ result: Result<Reply, ServerError>
    ) async throws -> (data: [UInt8], stat: Stat)? {
        switch result {
        case .success(.data(let data, let stat)): return (data, stat)
        case .success, .failure(.noNode): return nil
        case .failure(.noAuth):
            guard case .success(.stat(let stat))? = try await read([.exists(path: path)]).first?.get().result else {
                return nil
            }
            return (Array("no permission to read its node".utf8), stat)
        case .failure(let error): throw error
        }
    }
}
