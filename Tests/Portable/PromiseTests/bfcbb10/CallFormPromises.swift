import DistributedLocks
import DistributedLocksTesting
import Testing

/// Rare forms of calls that compile at bfcbb10 (0.5.0), and that a further overload can make ambiguous. Do not change
/// them.
@Suite struct CallFormPromises {
    private let locks = LockService(MemoryStore(clock: ManualClock().leaseClock))

    private static func count<each Argument>(_ arguments: repeat each Argument) -> Int {
        var count = 0
        for _ in repeat each arguments { count += 1 }
        return count
    }

    @Test func `A function with a parameter pack is the body of once, and gets the lease`() async throws {
        #expect(try await locks.lock("a").once(per: .seconds(60), Self.count) == .ran(1))
        #expect(try await locks.lock("b").once(each: .hour, Self.count) == .ran(1))
    }

    /// Only compiled: initializers as values, without a type.
    func initializers() throws {
        let makeLeader = LeaderService.init
        _ = makeLeader(try locks.election("a"), true) { _ in }
        let makeJob = PeriodicJobService.init(_:per:from:guarantee:_:)
        _ = try makeJob(locks.lock("a"), .seconds(60), UnixTime(microseconds: 0), .atMostOnce) { _ in }
    }
}
