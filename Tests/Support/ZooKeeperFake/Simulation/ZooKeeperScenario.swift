import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import ZooKeeperLocks

/// What a simulation is about.
struct ZooKeeperScenario: SimulationConditions {
    typealias Trouble = ZooKeeperTrouble

    private(set) var ensemble: FakeOptions
    var configuration: ZooKeeperConfiguration
    var processes: Int
    let latency: Duration
    let clockError: Int64
    let storm: Duration
    var troubles: Set<String>
    /// Whether there are readers and holders of permits.
    var isMixed = false
    /// How users want to hold the lock of a ``CutScene``.
    var sceneMode = LockMode.exclusive
    /// Whether a flaw stops all progress, so that a longer wait shows nothing more. Never with `DLOCK_SEEDS`.
    var endsEarly = false

    /// The session timeout.
    var leaseTime: Duration { configuration.sessionTimeout }
    var forcesReleases: Bool { has(.operators) }
    var livenessLimit: Duration { endsEarly ? leaseTime * 15 : leaseTime * 40 + .seconds(60) }
    var quietTime: Duration { leaseTime / 2 }

    /// For people.
    var description: String {
        """
        \(ensemble.servers) servers, tick \(ensemble.tick), session timeout \(leaseTime), requests \
        \(configuration.requestTimeout), recipe \(configuration.recipe), auth \(configuration.authentication), \
        \(processes) processes, latency \(latency), clocks \
        ±\(clockError) ppm, storm \(storm), \(isMixed ? "all modes" : "exclusive only"), troubles: \(troubles.sorted().joined(separator: " "))
        """
    }
}

extension ZooKeeperScenario {
    /// Draws a scenario, whatever the flaw.
    init(from random: inout SeededGenerator, flaw: ZooKeeperFlaw?) {
        var ensemble = FakeOptions(servers: Bool.random(using: &random) ? 3 : 1)
        ensemble.tick = Self.one(of: [.milliseconds(250), .milliseconds(500), .seconds(1)], &random)
        ensemble.syncLimit = Int.random(in: 2...5, using: &random)
        self.ensemble = ensemble
        let addresses = (0..<ensemble.servers).map { ZooKeeperAddress(host: "s\($0)") }
        var configuration = ZooKeeperConfiguration(addresses: addresses)
        configuration.chroot = "/top/locks"
        configuration.recipe = Self.one(of: [.curator, .curator, .curator, .kazoo, .both, .both], &random)
        let ticks = Self.one(of: [2, 2, 3, 4, 8], &random)
        configuration.sessionTimeout = max(.seconds(1), ensemble.tick * ticks)
        configuration.requestTimeout = Self.one(of: [.seconds(1), .seconds(5)], &random)
        self.configuration = configuration
        processes = Int.random(in: 2...4, using: &random)
        latency = Self.one(of: [.microseconds(400), .milliseconds(5), configuration.sessionTimeout / 30], &random)
        clockError = Self.one(of: [0, 5_000, 10_000], &random)
        storm = configuration.sessionTimeout * Int.random(in: 1...4, using: &random)
        troubles = Trouble.some(&random)
        endsEarly = flaw?.showsInTheEnd == true && !SimulationSeeds.areMany
        // Runs with a flaw in exclusive locks stay as they are.
        isMixed = flaw == nil && Bool.random(using: &random)
        if flaw == nil { self.configuration.recipe = Self.variant(of: configuration.recipe, isMixed, &random) }
        if flaw == nil, Self.one(of: [true, false, false], &random) { requireSASL() }
    }

    /// The servers require SASL, and the nodes are only for its user.
    mutating func requireSASL() {
        ensemble.sasl = ("app", "secret")
        configuration.credentials = ZooKeeperCredentials(user: "app", password: "secret")
        configuration.authentication = .sasl
        configuration.access = .creator
    }

    /// A recipe of the same family, which has the modes that users want.
    private static func variant(
        of recipe: ZooKeeperRecipe,
        _ isMixed: Bool,
        _ random: inout SeededGenerator
    ) -> ZooKeeperRecipe {
        switch recipe {
        case .curator: one(of: [.curator, isMixed ? .curatorReadWrite : .curatorLatch], &random)
        case .kazoo where isMixed: one(of: [.kazoo, .kazooSemaphore], &random)
        default: recipe
        }
    }

    /// The scenario of a scene.
    init(_ scene: CutScene, _ recipe: ZooKeeperRecipe, _ mode: LockMode = .exclusive) {
        sceneMode = mode
        configuration = {
            var configuration = ZooKeeperConfiguration(addresses: [ZooKeeperAddress(host: "s0")])
            configuration.chroot = "/top/locks"
            configuration.recipe = recipe
            configuration.sessionTimeout = .seconds(4)
            configuration.requestTimeout = .seconds(5)
            return configuration
        }()
        ensemble = {
            var ensemble = FakeOptions(servers: 1)
            ensemble.tick = .milliseconds(500)
            return ensemble
        }()
        (processes, latency, clockError) = (scene.processes, .milliseconds(1), 0)
        // Without a cut, the last two seconds have only the pings of idle sessions.
        (storm, troubles) = (scene.duration - .seconds(SimulationSeeds.areMany ? 0 : 2), scene.troubles)
    }
}
