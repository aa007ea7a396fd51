import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import KubernetesLocks

/// What a simulation is about. The defaults are those of users, without faults.
struct KubernetesConditions: SimulationConditions {
    typealias Trouble = KubernetesTrouble

    var configuration = KubernetesConfiguration.usual
    var processes = 3
    var leaseTime = Duration.seconds(30)
    var latency = Duration.milliseconds(2)
    var clockError: Int64 = 0
    var storm: Duration
    var troubles: Set<String> = []
    /// Whether locks are also shared, and semaphores.
    var isMixed = false
    var hasBursts = false
    /// For the whole run.
    var webhook: FakeCluster.Webhook?
    /// By how much the clocks of the servers may differ.
    private var skewLimit = Duration.zero

    init(storm: Duration) {
        self.storm = storm
        configuration.namespace = "locks"
    }

    init(from random: inout SeededGenerator, flaw: KubernetesFlaw?) {
        let ttl = Duration.seconds(Self.one(of: [1, 3, 3, 6, 12, 30], &random))
        self.init(storm: ttl * Int.random(in: 2...6, using: &random))
        leaseTime = ttl
        configuration.requestTimeout = Self.one(of: [.seconds(1), .seconds(5)], &random)
        configuration.clockMargin = Self.one(of: [nil, .seconds(1), .seconds(10)], &random)
        skewLimit = configuration.clockMargin ?? .seconds(10)
        if flaw == .missingMargin { configuration.clockMargin = .zero }
        processes = Int.random(in: 2...5, using: &random)
        hasBursts = processes == 3
        latency = Self.one(of: [.microseconds(400), .milliseconds(2), min(ttl / 200, .milliseconds(40))], &random)
        // Waiters time the leases of holders, so two clients may differ by at most 1 %, and no clock may jump.
        clockError = Self.one(of: [0, 2_000, 4_900], &random)
        troubles = flaw.map { Set($0.troubles) } ?? Trouble.some(&random).subtracting([ProcessTrouble.jumps.rawValue])
        isMixed = Bool.random(using: &random)
    }

    var forcesReleases: Bool { has(.operators) }
    var livenessLimit: Duration { leaseTime * 40 + .seconds(300) }
    var quietTime: Duration { max(leaseTime / 2, .seconds(5)) }

    /// Whether the servers lose what they have acknowledged.
    var isForgetful: Bool { has(.deletions) || has(.restores) }

    /// Tokens increase unless the record is lost and a server's clock is behind.
    var largestSkew: Duration { isForgetful ? .zero : skewLimit }

    var description: String {
        """
        lease \(leaseTime), requests \(configuration.requestTimeout), margin \(configuration.clockMargin as Any), \
        \(processes) processes, latency \(latency), clocks ±\(clockError) ppm, storm \(storm), all modes: \(isMixed), \
        troubles: \(troubles.sorted().joined(separator: " "))
        """
    }
}
