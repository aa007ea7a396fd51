import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Programs in different languages contend for one name.
@Suite(.timeLimit(.minutes(10))) struct MixedQueueTests {
    @Test(arguments: TestedStore.allCases)
    func `Deno, Node, Python, a shell and Swift take turns in one queue`(_ store: TestedStore) async throws {
        let arrivals = ["swift", "deno", "node", "python", "asyncio", "shell", "swift"]
        try await ClientScene.with(store) { scene in
            var orders: [[String]] = []
            for _ in 0..<3 {
                let began = ContinuousClock.now
                let turns = try await playRound(in: scene)
                #expect(zip(turns, turns.dropFirst()).allSatisfy { $0.token < $1.token }, "\(turns)")
                #expect(turns.map(\.name).sorted() == arrivals.sorted())
                orders.append(turns.map(\.name))
                // The other stores rightly pass a waiter that stalls: Kubernetes after 3 s.
                let mustKeepOrder = [.folder, .zookeeper].contains(store) || began.duration(to: .now) < .seconds(3)
                if mustKeepOrder || orders.last == arrivals { break }
            }
            #expect(orders.last == arrivals, "\(orders)")
        }
    }

    /// Queues all behind a holder, one after the other, and lets each have its turn.
    private func playRound(in scene: ClientScene) async throws -> [Referee.Turn] {
        let referee = Referee()
        let lock = try scene.service.lock("job")
        let first = try await lock.acquire(timeout: waitTimeout)
        var holders: [ClientHolder] = []
        for client in LanguageClient.allCases {
            let holder = try ClientHolder(client, store: scene.url, name: "job")
            holder.schedule(referee.work(as: client.rawValue))
            holders.append(holder)
            try await scene.waitForWaiters(holders.count, of: "job")
        }
        let work = referee.work(as: "shell").joined(separator: " ")
        let shell = try CommandLineTool(store: scene.url).startShell(
            "exec dlock run --ttl 15m job -- sh -c '\(work) $DLOCK_TOKEN'"
        )
        try await scene.waitForWaiters(holders.count + 1, of: "job")
        let last = try await lock.queue()

        try await referee.workAndRelease(first)
        try await referee.workAndRelease(last.value)
        for holder in holders {
            #expect(try await holder.process.line("left") == "released", "\(holder.client)")
            try await holder.exit()
        }
        #expect(try await shell.finished().exitCode == 0, "\(shell.errors)")
        return try referee.turns()
    }

    /// A short run of the workers that `scripts/chaos` adds.
    @Test func `Clients exclude each other while their children are killed and stopped`() async throws {
        try await TestedStore.folder.withURL { url in
            let peers = try ChaosClients(at: url, "job", for: .seconds(5)).peers
            try await PeerProcess.begin(peers.processes)
            let failures = await peers.failures()
            #expect(failures == [], "\(failures)")
            #expect(peers.log.counts.count == LanguageClient.allCases.count)
            #expect(peers.log.overlaps == [])
            #expect(peers.log.disorder == [])
        }
    }
}

/// Work that fails if two do it at once, by `flock`. It writes down each turn.
private struct Referee {
    struct Turn {
        var name: String
        var token: UInt64
    }

    private let folder = TemporaryFolder()

    init() {
        let script = """
            set -e
            exec >>\(folder.file("turns"))
            flock --nonblock 1
            echo "$1 $2"
            sleep 0.1
            """
        folder.create("work", script)
    }

    /// A command that takes the token as one more argument.
    func work(as name: String) -> [String] { ["sh", folder.file("work"), name] }

    func workAndRelease(_ lease: Lease) async throws {
        try await PeerProcess(work(as: "swift") + ["\(lease.fencingToken.rawValue)"]).finished()
        #expect(await lease.release() == .released)
    }

    func turns() throws -> [Turn] {
        try folder.text("turns").split(separator: "\n").map { line in
            let words = line.split(separator: " ")
            try #require(words.count == 2)
            let token = try #require(UInt64(words[1]))
            return Turn(name: String(words[0]), token: token)
        }
    }
}
