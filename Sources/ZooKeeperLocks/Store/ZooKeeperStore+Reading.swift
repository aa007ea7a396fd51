import DistributedLocks
import NetworkSupport
import Synchronization

extension ZooKeeperStore {
    /// How many nodes are asked about in one go.
    private static let portion = 256
    /// How many nodes of claims one request reads: some 300 KB, or less if frames are limited. From 3.8.8 and 3.9.7 on,
    /// servers refuse more than 1,000 by default (`zookeeper.multiRead.maxOps`).
    private var claimsPerRequest: Int { min(1_000, max(1, configuration.limits.frameLength / 2_048)) }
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
        try await children(ofEach: [directory])[0]
    }

    /// One list for each directory. It is empty for `nil`, and for a missing node.
    func children(ofEach directories: [String?]) async throws -> [[String]] {
        var results = try await listings(of: directories.compactMap(\.self))[...]
        return try directories.map { directory in
            guard let directory else { return [] }
            switch results.popFirst() {
            case .success(let nodes)?: return nodes
            case .failure(.noNode)?, nil: return []
            case .failure(.noAuth)?: throw unreadableNode(directory)
            case .failure(let error)?: throw error
            }
        }
    }

    func unreadableNode(_ path: String) -> LockError {
        .denied(store: label, reason: "no permission to read the node \(Chroot(configuration.chroot).full(path))")
    }

    /// The children of nodes; missing nodes are left out, and so are those that must not be read.
    func children(
        of directories: [String],
        unreadable: inout [String]
    ) async throws -> [(path: String, nodes: [String])] {
        var found: [(path: String, nodes: [String])] = []
        for (directory, nodes) in zip(directories, try await listings(of: directories)) {
            switch nodes {
            case .success(let nodes): found.append((directory, nodes))
            case .failure(.noAuth): unreadable.append(Chroot(configuration.chroot).full(directory))
            case .failure(.noNode): continue
            case .failure(let error): throw error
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
        try claims.checkOpen()
        var results: [Result<[String], ServerError>] = []
        for portion in directories.batches(of: Self.portion) {
            results += try await listings(ofPortion: portion)
        }
        return results
    }

    private func listings(ofPortion directories: [String]) async throws -> [Result<[String], ServerError>] {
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

    /// For each group of paths, the claims that its nodes belong to. The groups share their requests.
    func describe(_ groups: [[String]]) async throws -> [[LockQueue.Claim]] {
        var claims = [[LockQueue.Claim]](repeating: [], count: groups.count)
        // The nodes of one claim were made in one transaction.
        var places = [[Int64: Int]](repeating: [:], count: groups.count)
        let nodes = groups.enumerated().flatMap { group, paths in paths.map { (group: group, path: $0) } }
        for batch in nodes.batches(of: claimsPerRequest) {
            let results = try await data(of: batch.map(\.path))
            for ((group, path), result) in zip(batch, results) {
                guard let (data, stat) = try await content(of: path, result) else { continue }
                if let place = places[group][stat.czxid] {
                    claims[group][place].paths.append(path)
                } else {
                    places[group][stat.czxid] = claims[group].count
                    let text = NodeText(data, stat)
                    claims[group].append(LockQueue.Claim(paths: [path], data: data, text: text, stat: stat))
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
