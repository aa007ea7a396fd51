import DistributedLocks
import NetworkSupport

extension Finding.Check {
    static let failover = Self(
        "failover",
        why: "When the primary dies, a replica must take over and grant locks before the leases expire."
    )
}

/// What happens to locks when a primary dies, as far as it and its replicas show that: a value without I/O.
struct FailoverRules {
    private typealias Check = Finding.Check

    private static let replicas = Check(
        "replicas",
        why: "A replica takes over when the primary dies. With replicas=N in the URL, N must confirm each lock."
    )

    let primary: ServerFacts
    let configuration: RedisConfiguration

    /// The findings about the primary.
    var findings: [Finding] { [replicas, votes, promotion(of: primary)].compactMap(\.self) }

    /// The findings about a replica, as the primary that it may become.
    func findings(about replica: ServerFacts) -> [Finding] {
        [promotion(of: replica)].compactMap(\.self)
    }

    /// Whether one of the replicas may take over; `nil` where neither sentinels nor a cluster choose one.
    func candidates(among replicas: [ServerFacts]) -> Finding? {
        let count = primary.replicaCount ?? replicas.count
        guard configuration.topology != .server, count > 0 else { return nil }
        let isCluster = configuration.topology == .cluster
        let answers = replicas.compactMap { isCluster ? $0.mayFailOver : $0.number("slave_priority").map { $0 > 0 } }
        if answers.contains(true) { return Check.failover.ok("a replica may take over") }
        guard answers.count >= count else {
            return Check.failover.unseen(
                "no replica shows that it may take over",
                remedy:
                    "Give the user \(isCluster ? "+cluster|nodes" : "+info") in the replicas, and let them announce reachable addresses."
            )
        }
        guard isCluster else { return .noPriority }
        return Check.failover.warning(
            "no replica may take over (cluster-replica-no-failover)",
            remedy: "Set cluster-replica-no-failover no in the replicas."
        )
    }

    private var replicas: Finding {
        guard let count = primary.replicaCount else { return Self.replicas.withoutInfo }
        let required = configuration.requiredReplicas
        guard required > 0 else {
            if count > 0 { return Self.replicas.ok("the primary has \(count)") }
            return configuration.topology == .server
                ? Self.replicas.ok("none: locks pause while the server is down")
                : Self.replicas.warning("none: no server can take over", remedy: "Give the primary a replica.")
        }
        if count > required { return Self.replicas.ok("\(required) of \(count) have to confirm each lock") }
        let found = "the primary has \(count), and the URL requires \(required)"
        let fewer = count > 1 ? "write replicas=\(count - 1) into the URL" : "remove replicas="
        let remedy = "Give the primary \(required + 1) replicas, or \(fewer)."
        return count < required
            ? Self.replicas.unfit(found, remedy: remedy)
            : Self.replicas.warning("\(found): no lock is granted after any of these servers dies", remedy: remedy)
    }

    /// A replica of a cluster needs the votes of more than half of the primaries, the dead one counted.
    private var votes: Finding? {
        guard configuration.topology == .cluster, let size = primary.number("cluster_size"), size < 3 else {
            return nil
        }
        return Check.failover.warning(
            "the cluster has too few primaries to elect a replica: \(size)",
            remedy: "Run three primaries, unless a service promotes replicas for you."
        )
    }

    /// Sentinels promote a replica in a transaction with `CONFIG REWRITE`, which an unknown command aborts.
    private func promotion(of server: ServerFacts) -> Finding? {
        guard configuration.topology.sentinels != nil, server.lacksConfig else { return nil }
        return Check.failover.warning(
            "the server does not offer CONFIG, which sentinels need to promote it",
            remedy: "Undo rename-command, unless the sentinels have the new name (sentinel rename-command)."
        )
    }
}

extension Finding {
    /// The finding that sentinels promote none of the replicas.
    static let noPriority = Check.failover.warning(
        "no replica may take over (replica-priority 0)",
        remedy: "Set replica-priority 100 in the replicas."
    )
}
