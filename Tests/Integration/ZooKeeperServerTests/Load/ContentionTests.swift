import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport
@testable import ZooKeeperFake

@Suite(.timeLimit(.minutes(10))) struct ContentionTests {
    /// How many tasks of ours take part. The last one shares the session of the first.
    private static let ours = 4
    private static let longest = waitTimeout

    /// Lets our tasks contend for one lock with two processes of each other library, until the log has what is looked
    /// for.
    private func contest(
        _ pairing: Pairing,
        at addresses: String,
        lasting shortest: Duration = .zero,
        isFirstBroken: Bool = false,
        until isDone: (ContestLog) -> Bool
    ) async throws -> ContestLog {
        let (log, folder) = (try ContestLog(), SharedZooKeeper.freshPath())
        let services = try await OwnClients.connect(Self.ours - 1, at: addresses, path: folder, recipe: pairing.recipe)
        try await closing(all: services) { _ in
            let (path, seconds) = ("\(folder)/x", Self.longest / .seconds(1))
            var peers: [PeerProcess] = []
            for client in pairing.clients + pairing.clients {
                let isBroken = isFirstBroken && peers.isEmpty
                peers.append(
                    try await .contend(client, addresses, path: path, seconds: seconds, log: log, isBroken: isBroken)
                )
            }
            try await PeerProcess.begin(peers)
            let locks = try (services + services.prefix(1)).map { try $0.lock("x") }
            try await log.run(locks, against: peers, lasting: shortest...Self.longest) { isDone(log) }
        }
        return log
    }

    /// Holders exclude each other, no waiter is overtaken, and all clients have ten turns.
    private func expectFairContest(_ pairing: Pairing, at addresses: String) async throws {
        let participants = Self.ours + 2 * pairing.clients.count
        let log = try await contest(pairing, at: addresses, lasting: .seconds(sized(1, soak: 5))) {
            $0.hasTurns(10, for: participants)
        }
        print("\(pairing.testDescription): \(log.handOvers) changes of hands;", log.turns.sorted { $0.key < $1.key })
        // Clients of two kinds do not exclude each other, only us: kazoo can be made to wait for Curator's nodes, but
        // Curator passes over kazoo's.
        #expect((log.overlaps + log.disorder).filter { pairing.clients.count == 1 || $0.contains("dlock-") } == [])
        #expect(log.errors == [])
        #expect(log.holds.allSatisfy { $0.token != nil })
        #expect(log.hasTurns(10, for: participants), "a client has hardly ever had the lock: \(log.turns)")
    }

    @Test(arguments: Pairing.all)
    func `Clients exclude each other, no waiter is overtaken, and all clients get turns`(_ pairing: Pairing)
        async throws
    {
        try await expectFairContest(pairing, at: SharedZooKeeper.server().address)
    }

    @Test func `Clients on several servers of an ensemble keep to the order as well`() async throws {
        let pairing = Pairing(.kazooAwareOfCurator, .curator, recipe: .curator)
        try await expectFairContest(pairing, at: SharedZooKeeper.ensemble().addresses)
    }

    @Test(arguments: [Pairing(.kazooAwareOfCurator, recipe: .curator), Pairing(.curator, recipe: .both)])
    func `A client that does not take the lock is noticed`(_ pairing: Pairing) async throws {
        // By the file that only one can make, and by the times.
        let signs = ["OVERLAP", "took it while"]
        func isNoticed(_ log: ContestLog) -> Bool {
            let overlaps = log.overlaps
            return signs.allSatisfy { sign in overlaps.contains { $0.contains(sign) } }
        }
        let log = try await contest(
            pairing,
            at: SharedZooKeeper.server().address,
            isFirstBroken: true,
            until: isNoticed
        )
        #expect(isNoticed(log), "\(log.overlaps.prefix(5))")
    }

    @Test(arguments: [Pairing(.kazoo, recipe: .curator), Pairing(.curator, recipe: .kazoo)])
    func `Clients that do not know the names of this recipe do not respect its nodes, and the contest notices it`(
        _ pairing: Pairing
    ) async throws {
        let log = try await contest(pairing, at: SharedZooKeeper.server().address) { !$0.overlaps.isEmpty }
        #expect(!log.overlaps.isEmpty)
    }
}
