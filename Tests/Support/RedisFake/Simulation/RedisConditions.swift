import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import RedisLocks

/// What a simulation is about.
struct RedisConditions: SimulationConditions {
    typealias Trouble = RedisTrouble

    var servers: FakeOptions
    var configuration: RedisConfiguration
    var processes: Int
    let leaseTime: Duration
    var latency: Duration
    let clockError: Int64
    var storm: Duration
    var troubles: Set<String>
    /// Whether locks are also shared, and semaphores.
    var isMixed = false
    /// The requests of a burst travel in batches.
    var hasBursts = false
    /// Without troubles: how long at most a lock is without a user who relies on it, while claims wait for
    /// it.
    let handOverLimit: Duration

    var forcesReleases: Bool { has(.operators) }
    var livenessLimit: Duration { leaseTime * 40 + .seconds(150) }
    var quietTime: Duration { max(leaseTime / 2, configuration.requestTimeout) }

    var restartGrace: Duration? { configuration.restartGrace }

    /// Shorter than some leases: the workload detaches some for twice the usual time.
    mutating func enableRestartGrace(hasWorkload: Bool) {
        configuration.restartGrace = leaseTime
        // The workload's detached leases would be refused. Its notes then stay, and are never evicted.
        servers.canEvict = has(.evictions) && !hasWorkload
    }

    /// Whether servers lose what they have acknowledged.
    var isForgetful: Bool { has(.losses) || has(.failovers) || has(.evictions) || has(.operators) }

    /// Whether the servers' clocks may be set back: tokens still increase as long as no data is lost.
    var setsClocksBack: Bool { has(.clocks) && !isForgetful }

    /// Whether a failover loses nothing that users rely on.
    var isReplicated: Bool { configuration.requiredReplicas > 0 }

    /// How much later a user gets a grant because replicas confirm it. The first one takes five round trips: a second
    /// connection, `HELLO`, `EVALSHA`, `EVAL` and `WAIT`.
    var confirmationLimit: Duration { (isReplicated ? latency * 10 : .zero) + (pollsMajority ? latency * 12 : .zero) }

    /// Whether a grant may have to wait for a poll, and for the connections that it needs.
    private var pollsMajority: Bool { restartGrace != nil && servers.topology != .group }

    /// For people.
    var description: String {
        """
        \(servers.servers) servers (\(servers.topology)), lease \(leaseTime), requests \(configuration.requestTimeout), connecting \
        \(configuration.connectTimeout), \(configuration.requiredReplicas) required replicas, \(processes) processes, latency \
        \(latency), clocks ±\(clockError) ppm, storm \(storm), replies first: \(servers.isReplyFirst), all modes: \(isMixed), \
        bursts: \(hasBursts), restart grace: \(restartGrace?.shortText ?? "none"), \
        troubles: \(troubles.sorted().joined(separator: " "))
        """
    }
}

extension RedisConditions {
    /// Draws the conditions; where a flaw is one of replicas, there are some.
    init(from random: inout SeededGenerator, flaw: RedisFlaw?) {
        let needsReplicas = flaw == .falseConfirmation
        let hasReplica = Int.random(in: 0..<10, using: &random) < 3 || needsReplicas || flaw == .unnoticedPromotion
        var servers = FakeOptions(servers: hasReplica ? 2 : 1)
        servers.isReplyFirst = Bool.random(using: &random)
        servers.replacements = flaw?.replacements ?? [:]
        servers.confirmsFalsely = flaw == .falseConfirmation
        var configuration = RedisConfiguration(addresses: Self.addresses(of: servers))
        configuration.restartGrace = nil
        configuration.requestTimeout = Self.one(of: [.milliseconds(400), .seconds(1), .seconds(5)], &random)
        configuration.connectTimeout = Self.one(of: [.milliseconds(400), .seconds(5)], &random)
        if servers.servers > 1, Bool.random(using: &random) || needsReplicas {
            configuration.requiredReplicas = 1
            configuration.replicaTimeout = configuration.requestTimeout / 2
        }
        let ttl: Duration = Self.one(
            of: [.milliseconds(500), .seconds(1), .seconds(1), .seconds(3), .seconds(10)],
            &random
        )
        processes = Int.random(in: 2...4, using: &random)
        hasBursts = processes == 3
        // A connection is made in several round trips: some have to fit into the shortest limit.
        let limit = min(configuration.requestTimeout, configuration.connectTimeout)
        latency = Self.one(of: [.microseconds(400), .milliseconds(5), min(ttl / 30, limit / 10)], &random)
        clockError = Self.one(of: [0, 5_000, 9_900], &random)
        storm = ttl * Int.random(in: 2...8, using: &random)
        troubles = Trouble.some(&random)
        // A false confirmation shows only if a replica that lags is promoted.
        if needsReplicas { troubles = [Trouble.lags.rawValue, Trouble.failovers.rawValue] }
        if flaw == .noRestartGrace { troubles = [Trouble.losses.rawValue] }
        self.servers = servers
        self.configuration = configuration
        leaseTime = ttl
        handOverLimit = ttl / 5 + latency * 6
        isMixed = Bool.random(using: &random)
        if let trouble = flaw?.unnoticedLoss {
            troubles = Set(trouble.map(\.rawValue))
            self.configuration.requiredReplicas = 0
            enableRestartGrace(hasWorkload: false)
        }
        // The flaws are those of scripts and users, and the same in each topology.
        if flaw == nil { become(Self.one(of: FakeOptions.Topology.allCases, &random), &random) }
    }

    /// Makes the servers those of sentinels or of a cluster. The URL names all sentinels, or all nodes.
    mutating func become(_ topology: FakeOptions.Topology) {
        (servers.topology, servers.servers) = (topology, topology == .cluster ? 4 : 5)
        configuration.addresses = Array(Self.addresses(of: servers).dropFirst(topology == .cluster ? 0 : 2))
        configuration.topology =
            topology == .cluster ? .cluster : .sentinel(RedisSentinels(primaryName: FakeSentinel.primaryName))
    }

    /// Draws the conditions of a topology. The URL names one sentinel or node, or all of them.
    private mutating func become(_ topology: FakeOptions.Topology, _ random: inout SeededGenerator) {
        guard topology != .group else { return }
        become(topology)
        if !Bool.random(using: &random) { configuration.addresses = Array(configuration.addresses.prefix(1)) }
        configuration.requiredReplicas = Int.random(in: 0...1, using: &random)
        configuration.replicaTimeout = configuration.requestTimeout / 2
        // Two polls of the sentinels, and the connections for them, have to fit in.
        configuration.connectTimeout = max(configuration.connectTimeout, latency * 25)
        guard !troubles.isEmpty else { return }
        troubles.formUnion(
            TopologyTrouble.allCases.map(\.rawValue).filter { _ in Int.random(in: 0..<3, using: &random) > 0 }
        )
    }

    /// The servers and processes of a scene.
    init(_ scene: CutScene, replicas: Int, flaw: RedisFlaw? = nil) {
        var servers = FakeOptions(servers: 1 + replicas)
        servers.replacements = flaw?.replacements ?? [:]
        servers.confirmsFalsely = flaw == .falseConfirmation
        var configuration = RedisConfiguration(addresses: Self.addresses(of: servers))
        configuration.restartGrace = nil
        configuration.requestTimeout = .seconds(1)
        configuration.connectTimeout = .seconds(1)
        configuration.requiredReplicas = replicas
        configuration.replicaTimeout = .milliseconds(500)
        self.servers = servers
        self.configuration = configuration
        (processes, latency, clockError) = (scene.processes, .milliseconds(1), 0)
        (storm, troubles) = (scene.duration, scene.troubles)
        leaseTime = .seconds(4)
        // Requests that were cut are repeated on the next connection.
        handOverLimit = .seconds(1)
    }

    private static func addresses(of servers: FakeOptions) -> [RedisAddress] {
        (0..<servers.servers).map { .host("s\($0)", port: RedisAddress.defaultPort) }
    }
}
