import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// The table of docs/stores/zookeeper.md: which locks of other programs a holder of this library keeps out.
@Suite(.timeLimit(.minutes(10))) struct ForeignExclusionTests {
    /// A lock of another program: `x`, `s` and `w` as `kazoolock.py` has them, `p1` for the only permit of a semaphore.
    struct Foreign: Hashable, CustomStringConvertible {
        let client: PeerProcess.Client
        let mode: String

        var description: String { "\(client.rawValue) \(mode)" }

        static let all =
            ["x", "s", "w", "p1"].map { Foreign(client: .curator, mode: $0) }
            + ["x", "s", "w", "p1"].map { Foreign(client: .kazoo, mode: $0) }
            + [Foreign(client: .kazooAwareOfCurator, mode: "x")]
    }

    /// What is kept out.
    private static func excluded(by mode: LockMode, _ recipe: ZooKeeperRecipe) -> Set<Foreign> {
        let curator: [String] =
            switch (mode.kind, recipe) {
            case (.permit, .kazooSemaphore): []
            case (.permit, _): ["p1"]
            case (_, .kazoo), (_, .kazooSemaphore), (_, .curatorLatch): []
            case (.shared, _): ["w"]
            case (.exclusive, .curatorReadWrite): ["s", "w"]
            case (.exclusive, _): ["x"]
            }
        let kazoo: [String] =
            switch (mode.kind, recipe) {
            case (.permit, _), (_, .curator), (_, .curatorReadWrite), (_, .curatorLatch),
                (_, .kazooSemaphore):
                []
            case (.shared, _): ["w"]
            case (.exclusive, _): ["x", "s", "w"]
            }
        let seesCurator = mode == .exclusive && [.curator, .kazoo, .both].contains(recipe)
        return Set(
            curator.map { Foreign(client: .curator, mode: $0) }
                // A semaphore of kazoo takes any node below its own for a permit.
                + (kazoo + ["p1"]).map { Foreign(client: .kazoo, mode: $0) }
                + (seesCurator ? [Foreign(client: .kazooAwareOfCurator, mode: "x")] : [])
        )
    }

    @Test func `A holder of this library keeps out those that the table names, and no others`() async throws {
        let addresses = try await SharedZooKeeper.server().address
        var probes: [PeerProcess.Client: PeerProcess] = [:]
        for client in PeerProcess.Client.allCases { probes[client] = try await .probe(client, addresses) }
        for recipe in ZooKeeperRecipe.allCases {
            let folder = SharedZooKeeper.freshPath()
            try await closing(all: OwnClients.connect(1, at: addresses, path: folder, recipe: recipe)) { services in
                let modes: [LockMode] = [.exclusive, .shared, .permit(of: 1)]
                for mode in modes where recipe.modes.contains(mode.kind) {
                    let name = "\(mode.kind)"
                    let lease = try await services[0].lock(name, in: mode).acquire(timeout: waitTimeout)
                    var refused = try await Self.refused("\(folder)/\(name)", probes)
                    #expect(refused == Self.excluded(by: mode, recipe), "\(recipe), held as \(mode)")
                    if mode != .permit(of: 1), recipe.modes.isSuperset(of: [.exclusive, .shared]) {
                        if mode == .exclusive { try await lease.downgrade() } else { _ = try await lease.tryUpgrade() }
                        #expect(lease.mode != mode)
                        refused = try await Self.refused("\(folder)/\(name)", probes, count: 2)
                        let text = "\(recipe), held as \(mode) before, and as \(lease.mode) now"
                        #expect(refused == Self.excluded(by: lease.mode, recipe), "\(text)")
                    }
                    await lease.release()
                }
            }
        }
        for probe in probes.values {
            probe.send()
            try await probe.finished()
        }
    }

    /// The locks of other programs that cannot be had.
    ///
    /// - Parameters:
    ///   - path: The node of the lock.
    ///   - probes: The other programs.
    ///   - count: How often they have been asked about this lock, this time included.
    /// - Returns: What they were refused.
    /// - Throws: If one of them does not answer.
    private static func refused(
        _ path: String,
        _ probes: [PeerProcess.Client: PeerProcess],
        count: Int = 1
    ) async throws -> Set<Foreign> {
        var refused: Set<Foreign> = []
        for foreign in Foreign.all {
            guard let probe = probes[foreign.client] else { continue }
            let line = "\(foreign.mode) \(path)"
            probe.send(line)
            if try await probe.line(line, count: count) == "refused" { refused.insert(foreign) }
        }
        return refused
    }
}
