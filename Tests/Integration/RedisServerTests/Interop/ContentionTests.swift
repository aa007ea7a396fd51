import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10)))
struct ContentionTests {
    /// How long the contests last at most: a client that looks once a second has its first turn by chance.
    private static let longest = waitTimeout
    private static let ours = ["dlock-0", "dlock-1", "dlock-2"]

    @Test func `Clients in contention never hold a lock together, and all get turns`() async throws {
        try await TestRedisServer.with { server in
            try await closing(all: makeClients(2, at: server.port)) { clients in
                // All at the same time, each on a key of its own. python-redis-lock puts `lock:` before every name.
                let contests = try PeerProcess.Program.allCases.map { program in
                    let (key, log, seconds) = ("lock:\(program)", try ContestLog(), Self.longest / .seconds(1))
                    let peers = try (0..<2).map { _ in
                        try PeerProcess.contend(program, port: server.port, key: key, seconds: seconds, log: log)
                    }
                    return (key: key, log: log, peers: peers)
                }
                try await PeerProcess.begin(contests.flatMap { $0.peers })
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for (key, log, peers) in contests {
                        group.addTask { try await contend(for: key, clients, against: peers, log) }
                    }
                    try await group.waitForAll()
                }
            }
        }
    }

    private func contend(for key: String, _ clients: [LockService], against peers: [PeerProcess], _ log: ContestLog)
        async throws
    {
        let locks = try Self.ours.indices.map { try clients[$0 % 2].lock(key, options: LockOptions(ttl: .seconds(5))) }
        func allHadTurns() -> Bool {
            let counts = log.counts
            return counts.count == Self.ours.count + 1 && Self.ours.allSatisfy { counts[$0] ?? 0 > 5 }
        }
        // Ours rest longer than the peers do. As long as one of ours waits, a release hands the lock over without ever
        // freeing the key; a client that only looks at the key now and then would never find it free.
        let length = Duration.seconds(sized(2, soak: 10))...Self.longest
        try await log.run(locks, against: peers, lasting: length, rest: .milliseconds(20), until: allHadTurns)
        print("\(key): \(log.handOvers) changes of hands;", log.counts.sorted { $0.key < $1.key })
        #expect(log.overlaps + log.disorder + log.errors == [], "\(key)")
        #expect(allHadTurns(), "\(key): \(log.counts)")
    }
}
