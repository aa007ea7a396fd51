import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport
@testable import ZooKeeperFake

/// Readers, writers and holders of permits, of this library and of another one.
@Suite(.timeLimit(.minutes(10))) struct ModeContentionTests {
    /// Another library, how its processes hold the lock, and how our tasks do.
    struct Party: Sendable, CustomTestStringConvertible {
        let client: PeerProcess.Client
        let recipe: ZooKeeperRecipe
        /// One process each; see `kazoolock.py`.
        let theirs: [String]
        let ours: [LockMode]

        var testDescription: String { "\(client.rawValue) as \(theirs), recipe=\(recipe.rawValue)" }

        static let all = [
            Party(
                client: .curator,
                recipe: .curatorReadWrite,
                theirs: ["s", "s", "w"],
                ours: [.shared, .shared, .exclusive]
            ),
            Party(client: .kazoo, recipe: .kazoo, theirs: ["s", "s", "w"], ours: [.shared, .shared, .exclusive]),
            Party(
                client: .curator,
                recipe: .curator,
                theirs: ["p2", "p2"],
                ours: [.permit(of: 2), .permit(of: 2), .permit(of: 2)]
            ),
            Party(
                client: .kazoo,
                recipe: .kazooSemaphore,
                theirs: ["p2", "p2"],
                ours: [.permit(of: 2), .permit(of: 2), .exclusive]
            ),
            // Elections: Curator's LeaderLatch, and its LeaderSelector.
            Party(client: .curator, recipe: .curatorLatch, theirs: ["l", "l"], ours: [.exclusive, .exclusive]),
            Party(client: .curator, recipe: .curator, theirs: ["e", "e"], ours: [.exclusive, .exclusive]),
        ]
    }

    private static let longest = waitTimeout

    @Test(arguments: Party.all)
    func `No reader is beside a writer, no permit is held too often, and all clients get turns`(_ party: Party)
        async throws
    {
        let (log, participants) = (try ContestLog(), party.theirs.count + party.ours.count)
        let (addresses, folder) = (try await SharedZooKeeper.server().address, SharedZooKeeper.freshPath())
        // Where several can hold it, they do.
        func hasShared() -> Bool {
            let holds = log.holds.sorted { $0.start < $1.start }
            return party.ours == [.exclusive, .exclusive]
                || zip(holds, holds.dropFirst()).contains { $1.start < $0.end && $0.name != $1.name }
        }
        try await closing(all: OwnClients.connect(party.ours.count, at: addresses, path: folder, recipe: party.recipe))
        { services in
            var peers: [PeerProcess] = []
            for mode in party.theirs {
                let (path, seconds) = ("\(folder)/x", Self.longest / .seconds(1))
                peers.append(
                    try await .contend(party.client, addresses, path: path, seconds: seconds, log: log, mode: mode)
                )
            }
            try await PeerProcess.begin(peers)
            let locks = try zip(services, party.ours).map { try $0.lock("x", in: $1) }
            try await log.run(locks, against: peers, lasting: .seconds(sized(1, soak: 5))...Self.longest) {
                log.hasTurns(10, for: participants) && hasShared()
            }
            #expect(try await services[0].status(of: "x").isIdle)
        }
        let counts = log.turns
        print("\(party.testDescription):", counts.sorted { $0.key < $1.key })
        #expect(log.overlaps == [])
        #expect(log.errors == [])
        #expect(log.hasTurns(10, for: participants), "a client has hardly ever had the lock: \(counts)")
        #expect(hasShared())
    }
}
