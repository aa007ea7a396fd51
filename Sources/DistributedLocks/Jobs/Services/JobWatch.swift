import Logging
import Synchronization

/// Reads the note of a job. From the notes so far it knows which run may start, and reports those that were missed.
///
/// The job's loop reads through it. While that loop waits for the lock or the body, ``run()`` reads in its place.
final class JobWatch: Sendable {
    /// A note, and when it arrived.
    struct Reading {
        let note: LockNote
        /// Started when the note arrived.
        fileprivate let arrival: JobAlarm

        var storeTime: UnixTime { note.storeTime }

        /// The alarm for a later time of the store.
        func alarm(at time: UnixTime) -> JobAlarm {
            var alarm = arrival
            alarm.delay = time.age(of: storeTime) ?? .zero
            return alarm
        }
    }

    private struct State {
        var admission: JobAdmission
        var missed: MissedPeriods
        var warnings = GapWarnings()
        var lastRead: Reading?
        var readCount = 0
    }

    /// Very short periods are checked several at a time.
    private static let shortestInterval = Duration.milliseconds(100)

    private let lock: DistributedLock
    private let guarantee: OnceGuarantee
    private let metrics: JobMetrics?
    private let state: Mutex<State>
    private let firstRead = Latch<Void>()

    private var locks: LockService { lock.service }
    private var loop: ServiceLoop { ServiceLoop(lock: lock) }

    init(_ lock: DistributedLock, _ timetable: JobTimetable, _ guarantee: OnceGuarantee, metrics: JobMetrics?) {
        self.lock = lock
        self.guarantee = guarantee
        self.metrics = metrics
        state = Mutex(State(admission: JobAdmission(timetable, guarantee), missed: MissedPeriods(timetable)))
    }

    /// Reads the note whenever an open run stops being due. Ends by throwing, on cancellation or shutdown.
    func run() async throws {
        try await firstRead.value()
        var pauses = PollInterval(ServiceLoop.pauses, factor: 2)
        while true {
            while let time = nextSleep { try await loop.pause(for: time) }
            do {
                _ = try await read()
                pauses.reset()
            } catch {
                // The job's loop or its lease reports the outage. The next note shows what was missed meanwhile.
                try await loop.pause(for: pauses.next())
            }
        }
    }

    /// Whether this process may start the run that is due at the time of a note. The note has been read or taken here.
    func verdict(on note: LockNote) -> JobAdmission.Verdict {
        state.withLock { $0.admission.verdict(on: note) }
    }

    /// Whether no note has shown yet what has become of a run.
    func isOpen(_ run: ScheduledRun) -> Bool {
        state.withLock { $0.missed.isOpen(run) }
    }

    /// Records that this process makes no further attempt at a run.
    func close(_ run: ScheduledRun) {
        state.withLock { $0.admission.close(run) }
    }

    /// Records that this process has made a run.
    func settle(_ run: ScheduledRun) {
        state.withLock { state in
            state.admission.close(run)
            state.missed.settle(run)
        }
    }

    /// Reads the note, and reports the gaps that it shows.
    ///
    /// - Throws: The errors of the store; `CancellationError`.
    func read() async throws -> Reading {
        let readCount = state.withLock { $0.readCount }
        var reading = try await readNote()
        var holder: OwnerID?
        if guarantee == .atLeastOnce, showsGap(reading.note) {
            // In this order, a holder that finishes in between has left its mark in the note.
            holder = await readHolder()?.owner
            reading = try await readNote()
        }
        if let gap = observe(reading, holder: holder, askedAfter: readCount) {
            warn(of: gap, holder: await readHolder()?.holder)
        }
        return reading
    }

    /// Reports the gaps in a note that was read under the lock, before a new mark hides them.
    func take(_ note: LockNote) {
        let reading = Reading(note: note, arrival: JobAlarm(after: .zero, on: locks))
        if let gap = observe(reading, holder: nil, askedAfter: nil) { warn(of: gap, holder: nil) }
    }

    private func readNote() async throws -> Reading {
        let note = try await locks.untilShutdown { [lock] in try await lock.service.store.note(of: lock.name) }
        return Reading(note: note, arrival: JobAlarm(after: .zero, on: locks))
    }

    /// `nil` also if the store does not tell.
    private func readHolder() async -> LockStatus.Participant? {
        let status = try? await locks.untilShutdown { [lock] in try await lock.service.claims(on: lock.name) }
        return status?.holders.first
    }

    /// Whether the note shows a missed run, unless a holder of the lock is still making it.
    private func showsGap(_ note: LockNote) -> Bool {
        var missed = state.withLock { $0.missed }
        return !missed.observe(note, holder: nil).isEmpty
    }

    /// Counts the missed runs, and returns the gap to warn about now.
    ///
    /// `readCount` is that from before the request, or `nil` if it is not known.
    private func observe(_ reading: Reading, holder: OwnerID?, askedAfter readCount: Int?) -> MissedPeriods.Gap? {
        let now = locks.clock.now
        let gaps = state.withLock { state -> [MissedPeriods.Gap] in
            state.admission.observe(reading.storeTime)
            // A reply that a newer one has overtaken would look like a step of the store's clock.
            if state.readCount != readCount, let last = state.lastRead, reading.storeTime < last.storeTime { return [] }
            state.readCount += 1
            state.lastRead = reading
            let gaps = state.missed.observe(reading.note, holder: holder)
            for gap in gaps { state.warnings.add(gap) }
            return gaps
        }
        for gap in gaps { metrics?.missed(gap.count) }
        firstRead.open(())
        return state.withLock { $0.warnings.next(at: now) }
    }

    private var nextSleep: Duration? {
        let (lastRead, nextCheck) = state.withLock { ($0.lastRead, $0.missed.nextCheck) }
        guard let lastRead else { return nil }
        var alarm = lastRead.alarm(at: nextCheck ?? lastRead.storeTime)
        alarm.delay = max(alarm.delay, Self.shortestInterval)
        return alarm.nextSleep
    }

    private func warn(of gap: MissedPeriods.Gap, holder: Holder?) {
        var metadata: Logger.Metadata = [
            LockMetadata.name: "\(lock.name)", "lock.period": "\(gap.span)", "lock.count": "\(gap.count)",
        ]
        metadata["lock.holder"] = holder.map { "\($0)" }
        locks.configuration.logger.warning("A period of a job has ended without a run", metadata: metadata)
    }
}
