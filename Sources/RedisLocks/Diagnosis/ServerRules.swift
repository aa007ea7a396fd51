import DistributedLocks
import NetworkSupport

/// What the settings of a server mean for locks: a value without I/O.
struct ServerRules {
    private typealias Check = Finding.Check

    private static let persistence = Check(
        "persistence",
        why: "Job marks, sequences and detached leases must survive a crash."
    )
    private static let eviction = Check(
        "eviction",
        why: "After each eviction the server grants no lock for the restart grace. A full server grants none."
    )
    private static let primaries = Check("primaries", why: "Each server that accepts writes grants a lock on its own.")
    private static let cluster = Check("cluster", why: "The locks of a slot work only while one primary has all of it.")

    private let facts: ServerFacts
    private let configuration: RedisConfiguration
    private let ttl: Duration

    init(_ facts: ServerFacts, _ configuration: RedisConfiguration, ttl: Duration) {
        self.facts = facts
        self.configuration = configuration
        self.ttl = ttl
    }

    /// What counts for a replica, too: it keeps its settings when it takes over.
    var settings: [Finding] { [persistence, eviction] }

    /// Only where the server shows that others take writes for the same keys.
    var primaries: Finding? {
        let remedy = "Keep the locks in a database with one primary, and let all regions use that one."
        if facts["role"] == "active-replica" {
            return Self.primaries.unfit("the server is an active replica", remedy: remedy)
        }
        guard facts.isActiveActive else { return nil }
        return Self.primaries.unfit("the database is Active-Active", remedy: remedy)
    }

    /// The findings about a primary.
    var findings: [Finding] {
        let own = [primaries].compactMap(\.self) + settings + [connections]
        guard configuration.topology == .cluster else { return own }
        let failover = LeaseRules(configuration, ttl: ttl).failover(
            after: facts.number("cluster-node-timeout"),
            setting: "cluster-node-timeout",
            right: "+config|get"
        )
        return own + [cluster, failover]
    }

    private var persistence: Finding {
        guard configuration.isDurable else {
            return Self.persistence.warning(
                "durability=off: a crash or a failover can repeat a job, and end a detached lease",
                remedy: "Remove durability=off from the URL, unless you use only plain locks."
            )
        }
        let plan: KeepingPlan
        do throws(UnkeptWrite) {
            plan = try KeepingPlan(for: .note, facts, grace: configuration.restartGrace)
        } catch {
            let remedy = error.remedy.prefix(1).uppercased() + error.remedy.dropFirst() + "."
            return Self.persistence.warning("\(error.subject) are refused: \(error.cause)", remedy: remedy)
        }
        return switch plan.disk {
        case .appendOnly, .syncedLater: Self.persistence.ok("the server keeps an append-only file")
        case .snapshot where facts.hasFailedSnapshot:
            Self.persistence.warning(
                "the last snapshot has failed",
                remedy: "See the server's log, and check its disk."
            )
        case .snapshot: Self.persistence.ok("snapshots: each job waits for one; appendonly yes is faster")
        case .none: Self.persistence.ok("the service offers no disk, so only its replicas keep the data")
        case .hidden: Self.persistence.withoutInfo
        }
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
            return Self.eviction.warning(
                "over 90 % of maxmemory is in use",
                remedy: "Raise maxmemory, or store less data."
            )
        }
        let remedy =
            "Set maxmemory-policy noeviction in the primary and its replicas, or keep the locks on a server that is not a cache."
        let evicted = facts.number("evicted_keys") ?? 0
        return evicted > 0
            ? Self.eviction.unfit("the server evicts keys (\(policy)): \(evicted) so far", remedy: remedy)
            : Self.eviction.warning(
                "the server evicts keys when it is full (\(policy)), so long detached leases are refused",
                remedy: remedy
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
        let remedy = "Check it with redis-cli --cluster check."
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
    /// The finding that `INFO` is refused, or lacks a field.
    var withoutInfo: Finding {
        unseen("INFO does not show it", remedy: "Give the user +info. If a service hides it, check its settings.")
    }
}
