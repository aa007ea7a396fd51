import DistributedLocksTesting
import Foundation
import InMemoryLogging
import Logging
import MetricsTestKit
import Testing

@testable import DistributedLocks

/// Servers that share a store, on a manual clock with a date.
struct JobServerScene: Sendable {
    struct Server: Sendable {
        let line: FaultyStore
        let locks: LockService
        let logs: InMemoryLogHandler
        let metrics: TestMetrics

        var lock: DistributedLock { get throws { try locks.lock("job") } }

        var warnings: [InMemoryLogHandler.Entry] { logs.entries.filter { $0.level >= .warning } }

        /// The periods of the warnings about missed runs, each as `START/END`.
        var missedPeriods: [String] {
            let gaps = warnings.filter { $0.message == "A period of a job has ended without a run" }
            return gaps.compactMap { $0.metadata["lock.period"]?.description }
        }

        func count(of label: String, _ dimensions: [(String, String)] = []) throws -> Int64 {
            try metrics.expectCounter(label, [("store", line.label)] + dimensions).totalValue
        }
    }

    let clock: ManualClock
    private let store: MemoryStore
    private let hosts = Recorder<String>()

    init(at date: String = "2027-06-01T00:00:00Z") throws {
        self.init(at: try UnixTime(iso8601: date))
    }

    init(at time: UnixTime) {
        clock = ManualClock(startingAt: time)
        store = MemoryStore(clock: clock.leaseClock)
    }

    /// The time of the store.
    var now: UnixTime { clock.wallClock.now }

    /// The seconds since the scene began.
    var elapsed: Int64 { clock.now.offset.components.seconds }

    /// A server whose wall clock is `lag` seconds behind the store's, and which runs inside `enclosingHolds`.
    func server(_ host: String = "web-1", lag: Int64 = 0, inside enclosingHolds: [OuterHold] = []) -> Server {
        let line = FaultyStore(store).sparingHistories()
        let logs = InMemoryLogHandler()
        let metrics = TestMetrics()
        hosts.add(host)
        let configuration = LockConfiguration.testing(logs) { configuration in
            // With one seed, all servers would draw the same owner IDs.
            configuration.random = RandomSource(SeededGenerator(seed: UInt64(hosts.count)))
            configuration.holder = Holder(host: host)
            configuration.metricsFactory = metrics
            configuration.enclosingHolds = enclosingHolds
            configuration.wallClock = wallClock(lag: lag)
        }
        return Server(line: line, locks: LockService(line, configuration: configuration), logs: logs, metrics: metrics)
    }

    func start(_ job: PeriodicJobService) async throws -> RunningService {
        try await RunningService(job, on: clock)
    }

    func advance(to date: String) async throws {
        try await advance(to: UnixTime(iso8601: date))
    }

    func advance(to time: UnixTime) async throws {
        await clock.advance(by: try #require(time.age(of: now)))
    }

    private func wallClock(lag: Int64) -> WallClock {
        guard lag != 0 else { return clock.wallClock }
        return WallClock { UnixTime(microseconds: now.microseconds - lag * 1_000_000) }
    }
}

extension UnixTime {
    /// From a text with whole seconds, such as `2027-06-01T03:00:00+02:00`.
    init(iso8601 text: String) throws {
        let date = try Date(text, strategy: .iso8601)
        self.init(microseconds: Int64(date.timeIntervalSince1970) * 1_000_000)
    }
}
