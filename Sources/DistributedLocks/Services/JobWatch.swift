import Logging
import Synchronization

/// Reads the note of a job, and reports the periods that have ended without a run.
///
/// The job's loop reads through it. While that loop waits for the lock or the body, ``run()`` reads in its place.
final class JobWatch: Sendable {
    /// The store's time in a note.
    struct Reading {
        let storeTime: UnixTime
        /// Started when the note arrived.
        fileprivate let arrival: JobAlarm

        /// The alarm for a later time of the store.
        func alarm(at time: UnixTime) -> JobAlarm {
            var alarm = arrival
            alarm.delay = time.age(of: storeTime) ?? .zero
            return alarm
        }
    }

    private struct State {
        var missed: MissedPeriods
        var warnings = GapWarnings()
        var lastRead: Reading?
        var readCount = 0
    }

    /// Very short periods are checked several at a time.
    private static let shortestInterval = Duration.milliseconds(100)

    private let lock: DistributedLock
    private let metrics: JobMetrics?
    private let state: Mutex<State>
    private let firstRead = Latch<Void>()

    private var locks: LockService { lock.service }
    private var loop: ServiceLoop { ServiceLoop(lock: lock) }

    init(_ lock: DistributedLock, _ timetable: JobTimetable, metrics: JobMetrics?) {
        self.lock = lock
        self.metrics = metrics
        state = Mutex(State(missed: MissedPeriods(timetable)))
    }

    /// Reads the note at the end of each period that is not settled. Ends by throwing, on cancellation or shutdown.
    func run() async throws {
        try await firstRead.value()
        var pauses = PollInterval(ServiceLoop.pauses, factor: 2)
        while true {
            while let time = nextSleep { try await loop.pause(for: time) }
            do {
                _ = try await readStoreTime()
                pauses.reset()
            } catch {
                // The job's loop or its lease reports the outage. The next note shows what was missed meanwhile.
                try await loop.pause(for: pauses.next())
            }
        }
    }

    /// Records that a period needs no further run.
    func settle(_ period: JobPeriod) {
        state.withLock { $0.missed.settle(period) }
    }

    /// Reads the note, and reports the gap that it shows.
    ///
    /// - Parameter lease: The lease that the caller has just got, which is not to blame for a gap.
    /// - Returns: The time of the store.
    /// - Throws: The errors of the store; `CancellationError`.
    func readStoreTime(under lease: Lease? = nil) async throws -> Reading {
        let readCount = state.withLock { $0.readCount }
        let note = try await locks.untilShutdown { [lock] in try await lock.service.store.note(of: lock.name) }
        let reading = Reading(storeTime: note.storeTime, arrival: JobAlarm(after: .zero, on: locks))
        if let gap = observe(note, reading, askedAfter: readCount) { metrics?.missed(gap.count) }
        firstRead.open(())
        let now = locks.clock.now
        if let gap = state.withLock({ $0.warnings.next(at: now) }) { await warn(of: gap, under: lease) }
        return reading
    }

    private func observe(_ note: LockNote, _ reading: Reading, askedAfter readCount: Int) -> MissedPeriods.Gap? {
        state.withLock { state in
            // A reply that a newer one has overtaken would look like a step of the store's clock.
            if state.readCount != readCount, let last = state.lastRead, note.storeTime < last.storeTime { return nil }
            state.readCount += 1
            state.lastRead = reading
            guard let gap = state.missed.observe(note) else { return nil }
            state.warnings.add(gap)
            return gap
        }
    }

    private var nextSleep: Duration? {
        let (lastRead, nextCheck) = state.withLock { ($0.lastRead, $0.missed.nextCheck) }
        guard let lastRead else { return nil }
        var alarm = lastRead.alarm(at: nextCheck ?? lastRead.storeTime)
        alarm.delay = max(alarm.delay, Self.shortestInterval)
        return alarm.nextSleep
    }

    private func warn(of gap: MissedPeriods.Gap, under lease: Lease?) async {
        var metadata: Logger.Metadata = [
            LockMetadata.name: "\(lock.name)", "lock.period": "\(gap.span)", "lock.count": "\(gap.count)",
        ]
        if lease == nil {
            let status = try? await locks.untilShutdown { [lock] in try await lock.service.claims(on: lock.name) }
            metadata["lock.holder"] = status?.holders.first.map { "\($0.holder)" }
        }
        locks.configuration.logger.warning("A period of a job has ended without a run", metadata: metadata)
    }
}
