import DistributedLocks
import NetworkSupport

/// What the settings of a primary mean for locks: a value without I/O.
struct ServerRules {
    private typealias Check = Finding.Check

    private static let persistence = Check(
        "persistence",
        why: "A server that restarts without its locks grants them again while their holders still work."
    )
    private static let eviction = Check(
        "eviction",
        why: "An evicted lock is free for others before its holder knows. A full server grants no lock."
    )
    private static let replicas = Check(
        "replicas",
        why: "A replica that takes over lacks the locks of the last moments, unless it had to confirm them."
    )
    private static let minReplicas = Check(
        "min-replicas",
        why: "A primary that is cut off goes on granting locks beside its successor, unless it needs a replica."
    )
    private static let cluster = Check("cluster", why: "The locks of a slot work only while one primary has all of it.")

    private let facts: ServerFacts
    private let configuration: RedisConfiguration
    private let ttl: Duration

    init(_ facts: ServerFacts, _ configuration: RedisConfiguration, ttl: Duration) {
        self.facts = facts
        self.configuration = configuration
        self.ttl = ttl
    }

    var findings: [Finding] {
        let own = [persistence, eviction, replicas, minReplicas, connections].compactMap(\.self)
        guard configuration.topology == .cluster else { return own }
        let failover = LeaseRules(configuration, ttl: ttl).failover(
            after: facts.nodeTimeout,
            setting: "cluster-node-timeout",
            right: "+config|get"
        )
        return own + [cluster, failover]
    }

    private var persistence: Finding {
        guard let isOn = facts.number("aof_enabled") else { return Self.persistence.withoutInfo }
        return isOn == 1
            ? Self.persistence.ok("the server keeps an append-only file")
            : Self.persistence.warning(
                "the server keeps no append-only file",
                remedy: "Set appendonly yes, or let the protected resource check fencing tokens."
            )
    }

    private var eviction: Finding {
        guard let limit = facts.number("maxmemory"), let policy = facts["maxmemory_policy"] else {
            return Self.eviction.withoutInfo
        }
        guard limit > 0 else { return Self.eviction.ok("none, since the memory has no limit") }
        if policy == "noeviction" {
            guard facts.number("used_memory") ?? 0 > limit / 10 * 9 else {
                return Self.eviction.ok("none (noeviction)")
            }
            return Self.eviction.warning("over 90 % of maxmemory is in use", remedy: "Raise maxmemory, or keep less.")
        }
        let remedy = "Set maxmemory-policy noeviction, or keep the locks on a server that is no cache."
        let evicted = facts.number("evicted_keys") ?? 0
        return evicted > 0
            ? Self.eviction.unfit("the server evicts keys (\(policy)): \(evicted) so far", remedy: remedy)
            : Self.eviction.warning("the server evicts keys when it is full (\(policy))", remedy: remedy)
    }

    private var replicas: Finding {
        guard facts["connected_slaves"] != nil else { return Self.replicas.withoutInfo }
        let (count, required) = (facts.replicas.count, configuration.requiredReplicas)
        if count < required {
            return Self.replicas.unfit(
                "the primary has \(count), and the URL asks for \(required)",
                remedy: "Start the missing replicas, or lower replicas= in the URL."
            )
        }
        if required > 0 { return Self.replicas.ok("\(required) of \(count) have to confirm each lock") }
        if count > 0 {
            return Self.replicas.warning(
                "the primary has \(count), and none has to confirm a lock",
                remedy: "Add replicas=1 to the URL. With a single replica, no lock is granted while it is down."
            )
        }
        return configuration.topology == .server
            ? Self.replicas.ok("none: locks pause while the server is down")
            : Self.replicas.warning("none: no server can take over", remedy: "Give the primary two replicas.")
    }

    /// Only where it can do harm: a server alone has no successor, and a node of a cluster stops by itself.
    private var minReplicas: Finding? {
        let isSet = facts["min_slaves_good_slaves"] != nil
        if isSet { return Self.minReplicas.ok("the primary takes no writes without replicas") }
        guard configuration.topology.sentinels != nil else { return nil }
        if configuration.requiredReplicas > 0 { return Self.minReplicas.ok("not needed with replicas= in the URL") }
        guard facts["connected_slaves"] != nil else { return Self.minReplicas.withoutInfo }
        return Self.minReplicas.warning(
            "the primary takes writes without a replica",
            remedy: "Add replicas=1 to the URL, or set min-replicas-to-write 1 in all servers."
        )
    }

    private var connections: Finding {
        guard let count = facts.number("connected_clients"), let limit = facts.number("maxclients") else {
            return Check.connections.withoutInfo
        }
        let found = "\(count) of \(limit) are in use"
        return Double(count) < 0.8 * Double(limit)
            ? Check.connections.ok(found) : Check.connections.warning(found, remedy: "Raise maxclients.")
    }

    private var cluster: Finding {
        guard let served = facts.number("cluster_slots_ok") else {
            return Self.cluster.unseen("the node does not show its state", remedy: "Give the user +cluster|info.")
        }
        let remedy = "Look at it with redis-cli --cluster check."
        guard facts["cluster_state"] == "ok", served == HashSlot.all.count else {
            return Self.cluster.unfit(
                "\(served) of \(HashSlot.all.count) slots have a primary that answers",
                remedy: remedy
            )
        }
        guard facts.isMovingSlots else { return Self.cluster.ok("all slots have a primary") }
        return Self.cluster.warning("a slot is half moved", remedy: "Wait for the end of the resharding. \(remedy)")
    }
}

extension Finding.Check {
    fileprivate var withoutInfo: Finding {
        unseen("the server does not show it", remedy: "Give the user +info, or ask as another user.")
    }
}
