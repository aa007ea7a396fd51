import DistributedLocks
import NetworkSupport

// The part of a diagnosis that checks a primary's successors: the servers that a failover may promote. A missing right
// or a bad setting there is only a warning, since locks work until that server takes over.
//
// A diagnosis is what `dlock doctor` runs, and a finding is the result of one check. `unseen` means that the server
// does not show what the check needs.

extension RedisDiagnosis {
    /// The servers that may take over, under the names that a failover would give this client. Only those get its
    /// password, and their certificates are for those names.
    func successors(of primary: ServerProbe, _ facts: ServerFacts, slot: Int, _ sentinels: SentinelRules?) async throws
        -> [ServerName]
    {
        guard configuration.topology == .cluster else {
            guard configuration.topology != .server else { return configuration.serverNames }
            return (sentinels?.replicas ?? facts.replicas).filter { name in
                if case .host(let address) = name { primary.announcements.accepts(address) } else { false }
            }
        }
        guard case .host(let asked) = primary.name else { return [] }
        let reply = try await primary.ask([RedisCommand("CLUSTER", "SLOTS")])[0]
        let shard = SlotMap.shard(of: slot, in: reply, from: asked.host, primary.announcements)
        return shard.dropFirst().compactMap { $0.map(ServerName.host) }
    }

    /// Examines servers as the primaries that they may become.
    ///
    /// - Parameters:
    ///   - successors: The servers.
    ///   - keys: The keys of a lock that no client uses.
    ///   - rules: The rules for their primary.
    ///   - known: The findings about the primary, which are not repeated.
    /// - Returns: The findings, and the facts of the servers that have answered.
    func examine(_ successors: [ServerName], _ keys: LockKeys, _ rules: FailoverRules, besides known: [Finding]) async
        -> (findings: [Finding], facts: [ServerFacts])
    {
        var (findings, allFacts): ([Finding], [ServerFacts]) = ([], [])
        // The servers are examined one after the other, and only the first eight.
        for server in successors.prefix(8) {
            do {
                try await withProbe(server, configuration, for: .inspection, on: platform) { replica in
                    let facts = try await replica.facts()
                    allFacts.append(facts)
                    var own = try await CommandProbe(configuration, keys).run(
                        replica,
                        isPrimary: false,
                        hasReplicas: true
                    )
                    own += ServerRules(facts, configuration, ttl: checkup.ttl).settings + rules.findings(about: facts)
                    own = own.filter { $0.verdict != .ok && !known.contains($0) }.map(\.afterFailover)
                    findings += (own + [try await replica.clock()]).about(server.description)
                }
            } catch {
                let remedy =
                    "This server may take over. Make it reachable from here, with the same user and password. "
                    + (configuration.topology.sentinels == nil
                        ? "Or remove it." : "If it is permanently gone: SENTINEL RESET.")
                findings += [Finding.Check.connection.warning("\(error)", remedy: remedy)].about(server.description)
            }
        }
        return (findings, allFacts)
    }
}

extension Finding {
    /// The same finding about a replica: locks work as long as it does not take over.
    fileprivate var afterFailover: Finding {
        guard verdict != .unseen, let remedy else { return self }
        return check.warning("if this server takes over: \(found)", remedy: remedy)
    }
}
