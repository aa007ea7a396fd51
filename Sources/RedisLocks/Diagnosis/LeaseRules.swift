import DistributedLocks
import NetworkSupport

/// Judges for `dlock doctor` whether a lease, the time for which Redis keeps a lock without a renewal, is long enough
/// to outlast a retry and a failover. It is a value without I/O.
struct LeaseRules {
    private static let lease = Finding.Check(
        "lease",
        why: "A renewal is sent after a third of the lease, and must be confirmed before the lease expires."
    )
    private static let failover = Finding.Check.failover
    /// A shorter lease leaves little time for a retry: a silent connection is replaced after a quarter of the lease,
    /// but not before half a second.
    private static let shortest = Duration.seconds(2)
    /// What an election and a promotion take, with some room.
    private static let election = Duration.seconds(3)

    private let configuration: RedisConfiguration
    private let ttl: Duration

    init(_ configuration: RedisConfiguration, ttl: Duration) {
        self.configuration = configuration
        self.ttl = ttl
    }

    /// Whether the lease fits the time limits of the client.
    func length(within lifetime: StoreCapabilities.Lifetime) -> Finding {
        if case .expiring(let possible) = lifetime, !possible.contains(ttl) {
            let range = "\(possible.lowerBound.shortText) to \(possible.upperBound.shortText)"
            return Self.lease.unfit("\(ttl.shortText) is refused", remedy: "Use a lease (--ttl) from \(range).")
        }
        // The wait for replicas has to fit into a third of the lease.
        let needed = max(Self.shortest, configuration.requiredReplicas > 0 ? configuration.replicaTimeout * 3 : .zero)
        guard ttl >= needed else {
            return Self.lease.warning(
                "\(ttl.shortText) leaves little time to retry a renewal",
                remedy: "Use a lease (--ttl) of \(Self.roundedUp(needed)) or more."
            )
        }
        return Self.lease.ok("\(ttl.shortText); the lock of a machine that dies is free after that time")
    }

    /// In whole seconds, so that the advice is not rounded below the limit.
    private static func roundedUp(_ time: Duration) -> String {
        Duration.seconds(time.components.seconds + (time.components.attoseconds > 0 ? 1 : 0)).shortText
    }

    /// Whether the lease outlasts a failover. Two thirds of it are left when the primary goes silent, at the least.
    ///
    /// - Parameters:
    ///   - milliseconds: After how long the servers give up on a primary; `nil` if they do not show it.
    ///   - setting: Their name for that time.
    ///   - right: The right that a user needs to see it.
    /// - Returns: The finding.
    func failover(after milliseconds: Int64?, setting: String, right: String) -> Finding {
        guard let milliseconds else {
            return Self.failover.unseen(
                "\(setting) is not shown",
                remedy: "Give the user \(right). If a service hides it, check its settings."
            )
        }
        let silence = Duration.milliseconds(milliseconds)
        let (needed, found) = ((silence + Self.election) * 3 / 2, "it begins after \(silence.shortText) (\(setting))")
        let reliance = configuration.capabilities.reliance(on: ttl)
        guard reliance < needed else { return Self.failover.ok("\(found), and the lease outlasts it") }
        var longerLease = "Use a lease (--ttl) of \(Self.roundedUp(needed)) or more"
        if let grace = configuration.restartGrace, needed > grace {
            longerLease += " and as long a restart-grace for all clients"
        }
        return Self.failover.warning(
            "\(found), and \(reliance < ttl ? "restart-grace" : "the lease") is \(reliance.shortText)",
            remedy: "\(longerLease), or lower \(setting)."
        )
    }
}
