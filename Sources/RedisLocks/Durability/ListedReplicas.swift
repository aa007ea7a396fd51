import DistributedLocks
import NetworkSupport

/// Counts the replicas that the sentinels or the cluster could promote.
///
/// The primary's own count is not enough: a replica that has just been promoted has left it.
struct ListedReplicas {
    /// What one sentinel lists.
    struct Listing: Equatable, Sendable {
        var count: Int
        var isFailingOver = false
    }

    private static let replaced = UnconfirmedWrite("the primary is being replaced")

    let calls: ScriptCalls
    let sentinels: SentinelDialer?

    /// - Throws: ``UnconfirmedWrite`` during a failover; ``MissingMajority``; the errors of ``ScriptCalls``.
    func count(of slot: Int, at primary: RedisConnection) async throws -> Int {
        guard calls.configuration.topology != .server, case .host(let address)? = primary.server else { return 0 }
        if let sentinels, let name = calls.configuration.topology.sentinels?.primaryName {
            return try await count(by: sentinels, name, of: .host(address))
        }
        // Only a majority can mark a replica as failed, so a primary that is cut off still lists its own.
        let reply = try await calls.replies(to: [RedisCommand("CLUSTER", "SLOTS")], on: primary)[0]
        return max(0, SlotMap.shard(of: slot, in: reply, from: address.host, primary.announcements).count - 1)
    }

    private func count(by sentinels: SentinelDialer, _ name: String, of primary: ServerName) async throws -> Int {
        // A sentinel that is cut off together with the primary lists all replicas as down.
        let start = calls.clock.now
        await sentinels.poll(about: 0)
        guard sentinels.lastMajority(for: primary).map({ $0 >= start }) == true else { throw MissingMajority() }
        let connections = sentinels.connections
        let timeout = calls.configuration.requestTimeout
        // A silent sentinel must not delay each job by the whole timeout.
        for time in [timeout / 20, timeout] {
            let listings = await listings(of: connections, name, within: time)
            if listings.contains(where: \.isFailingOver) { throw Self.replaced }
            if listings.count > connections.count / 2 { return listings.map(\.count).max() ?? 0 }
        }
        throw MissingMajority()
    }

    private func listings(of sentinels: [RedisConnection], _ name: String, within time: Duration) async -> [Listing] {
        let commands = ["MASTER", "REPLICAS"].map { RedisCommand("SENTINEL", $0, name) }
        let now = calls.clock.now
        return await withTaskGroup(of: Listing?.self) { group in
            for sentinel in sentinels {
                let deadline = now.advanced(by: time + sentinel.roundTrip * 2)
                group.addTask {
                    (try? await sentinel.replies(to: commands, at: now, until: deadline)).map(Listing.init)
                }
            }
            return await group.reduce(into: []) { $0 += [$1].compactMap(\.self) }
        }
    }
}

extension ListedReplicas.Listing {
    /// Reads the replies to `SENTINEL MASTER` and `SENTINEL REPLICAS`. For a user without the right to the second, the
    /// sentinel that leads a failover still tells of it.
    init(_ replies: [RESPValue]) {
        func has(_ flag: Substring, _ entry: RESPValue?) -> Bool {
            entry?["flags"]?.text?.split(separator: ",").contains(flag) == true
        }
        count = replies.dropFirst().first?.elements?.count { !has("s_down", $0) } ?? 0
        isFailingOver = has("failover_in_progress", replies.first)
    }
}
