import DistributedLocks
import DistributedLocksTesting
import HistoryChecking
import TestSupport
import Testing

extension Network {
    /// Breaks it in some way, and mends it again. Some faults outlast a lease of a second.
    func breakForAWhile(_ random: inout SeededGenerator) async throws {
        switch Int.random(in: 0..<6, using: &random) {
        case 0, 1: cut()
        case 2: stall()
        case 3: stall(.requests)
        case 4: stall(.replies)
        default: beginOutage()
        }
        let lengths = Int.random(in: 0..<3, using: &random) == 0 ? 200...1_800 : 1...100
        try await Task.sleep(for: .milliseconds(Int.random(in: lengths, using: &random)))
        flow()
        try accept()
    }
}

extension Scene {
    /// Both clients want the lock all the time, while the network breaks. The first needs a lease of about a second.
    ///
    /// Unlike the random workload, this checks the tokens, and that the server has nothing left.
    func contendOnBrokenNetwork(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        let history = LockHistory()
        let locks = [try lock, try otherLock]
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<6 {
                let ownSeed = random.next()
                group.addTask { await Self.participate(locks[number % 2], history, seed: ownSeed) }
            }
            // A slow machine needs more time for as many grants.
            for round in 0..<200 where round < 12 || history.grants <= 5 {
                try await Task.sleep(for: .milliseconds(Int.random(in: 1...200, using: &random)))
                try await network.breakForAWhile(&random)
            }
            group.cancelAll()
        }
        history.finish()
        #expect(history.violations == [], "seed \(seed):\n\(history.timeline)")
        #expect(history.grants > 5, "this run is not worth anything")
        await service.drain()
        try await expectHealthy(after: history.lastToken(of: name))
    }

    private static func participate(_ lock: DistributedLock, _ history: LockHistory, seed: UInt64) async {
        var random = SeededGenerator(seed: seed)
        while !Task.isCancelled {
            let kind = Int.random(in: 0..<4, using: &random)
            let waitLimit = Duration.milliseconds(Int.random(in: 1...1_500, using: &random))
            // Some hold it for longer than a lease.
            let longest = Int.random(in: 0..<10, using: &random) == 0 ? 2_500 : 40
            await history.takeTurn(
                lock,
                waitLimit: kind == 0 ? .zero : waitLimit,
                hold: .milliseconds(Int.random(in: 0...longest, using: &random)),
                cancelledAfter: kind == 3 ? waitLimit / 4 : nil
            )
        }
    }
}
