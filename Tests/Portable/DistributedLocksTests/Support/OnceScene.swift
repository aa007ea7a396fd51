import DistributedLocksTesting
import Synchronization

@testable import DistributedLocks

/// Clients of one store, each behind a line of its own. The test moves the time of the store, which begins at
/// 2026-11-27 00:00 UTC.
final class OnceScene: Sendable {
    /// One client.
    struct Client: Sendable {
        let line: FaultyStore
        let service: LockService

        var lock: DistributedLock { get throws { try service.lock("nightly") } }
    }

    static let start: Int64 = 1_795_737_600_000_000

    let clock = ManualClock()
    /// By how much the clock of the store has been set, in microseconds.
    private let correction = Mutex<Int64>(0)

    /// The time of the store.
    var now: UnixTime {
        let passed = clock.now.offset / .microseconds(1)
        return UnixTime(microseconds: Self.start + Int64(passed) + correction.withLock { $0 })
    }

    /// Makes clients of one store with leases of 30 s.
    ///
    /// - Parameters:
    ///   - count: How many clients there are.
    ///   - apart: By how much the wall clock of each is ahead of that of the one before it, in seconds.
    ///   - sparesHistories: Whether injected faults leave histories alone.
    /// - Returns: The clients; the first is the process 1 on the host web-1.
    func clients(_ count: Int, apart: Int64 = 0, sparesHistories: Bool = true) -> [Client] {
        let store = MemoryStore(
            clock: clock.leaseClock,
            lifetime: .expiring(.seconds(1) ... .seconds(60)),
            wallClock: WallClock { self.now }
        )
        return (1...count).map { number in
            let line = sparesHistories ? FaultyStore(store).sparingHistories() : FaultyStore(store)
            let configuration = LockConfiguration.testing {
                $0.random = RandomSource(SeededGenerator(seed: UInt64(number)))
                $0.holder = Holder(host: "web-\(number)", processID: Int32(number))
                $0.wallClock = WallClock {
                    UnixTime(microseconds: self.now.microseconds + Int64(number) * apart * 1_000_000)
                }
            }
            return Client(line: line, service: LockService(line, configuration: configuration))
        }
    }

    /// Sets the clock of the store, forward or back.
    func setClock(by seconds: Int64) {
        correction.withLock { $0 += seconds * 1_000_000 }
    }
}

extension OnceResult {
    /// The run that the slot has had already.
    var earlierRun: OnceRun? {
        if case .alreadyDone(let run) = self { run } else { nil }
    }

    /// The hosts of the holders, if the lock is busy.
    var busyHosts: [String?]? {
        if case .busy(let contention) = self { contention.holders.map(\.host) } else { nil }
    }
}
