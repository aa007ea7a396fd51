import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport
@testable import ZooKeeperFake

/// Many processes, of this library and of others, on a real ensemble with which all kinds of things go wrong: see
/// `scripts/chaos`.
@Suite(.serialized) struct ZooKeeperChaosTests {
    /// With `recipe=both` there are clients of both libraries, and no permits.
    @Test(arguments: [ZooKeeperRecipe.both, .curator])
    func `An ensemble of three servers`(_ recipe: ZooKeeperRecipe) async throws {
        var options = ChaosOptions()
        if recipe == .both { options.sharedNames = ["r": .shared] }
        var start = TestZooKeeperServer.Options()
        start.syncLimit = 5
        start.disk = try SmallDisk(megabytes: 256)
        try await TestEnsemble.with(start, isPartitionable: true) { [options] ensemble in
            let folder = SharedZooKeeper.freshPath()
            let service = try await OwnClients.connect(1, at: ensemble.addresses, path: folder, recipe: recipe)[0]
            try await closing(service) { service in
                try await ChaosRun.run(
                    ProxiedZooKeeper.self,
                    ports: ensemble.servers.map(\.port),
                    options,
                    url: { "zookeeper://\($0)\(folder)?recipe=\(recipe.rawValue)&session-timeout=2s&timeout=1s" },
                    faults: ZooKeeperChaosFaults(ensemble: ensemble, service: service, names: options.allNames).all,
                    peers: try await Self.peers(on: ensemble, folder, recipe, options.duration),
                    remains: { try await Self.remains(in: service) }
                ).check()
            }
        }
    }

    /// kazoo contends for `x`, Curator for `y`: they do not exclude each other.
    private static func peers(
        on ensemble: TestEnsemble,
        _ folder: String,
        _ recipe: ZooKeeperRecipe,
        _ duration: Duration
    ) async throws -> [ChaosPeers] {
        var peers: [ChaosPeers] = []
        let kazoo = recipe == .both ? PeerProcess.Client.kazoo : .kazooAwareOfCurator
        for (name, client) in [("x", kazoo), ("y", .curator)] {
            let log = try ContestLog()
            var processes: [PeerProcess] = []
            for _ in 0..<2 {
                let path = "\(folder)/\(name)"
                let seconds = duration / .seconds(1)
                processes.append(
                    try await .contend(client, ensemble.addresses, path: path, seconds: seconds, log: log)
                )
            }
            peers.append(ChaosPeers(name, log, processes))
        }
        return peers
    }

    private static func remains(in service: LockService) async throws -> [String] {
        try await service.list().flatMap { status in
            (status.holders + status.waiters).map { "\(status.name): \($0.holder)" }
        }
    }
}
